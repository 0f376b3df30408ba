// Requests to a tracker over HTTP, and its answers: BEP 3, with the compact lists of BEP 23 and BEP 7, and the scrape
// of BEP 48. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "services/swarm/tracker/tracker.h"

namespace conclave::tracker {

inline constexpr size_t kInfoHashBytes = 20;

// Letters, digits, - and _.
Result<> check_site(std::string_view site);

// `query`: decoded. `from`: the 4 or 16 bytes of the address that the request came from. A peer is listed under that
// address and no other, so a request cannot direct a swarm at another machine. Its site is the parameter `site`, or
// else its network: the first 24 bits of an IPv4 address, the first 64 of an IPv6 one.
Result<Announce> read_announce(const std::map<std::string, std::string>& query, BytesView from);

Bytes write_answer(const Answer& answer);
Bytes write_scrape(BytesView info_hash, const Counts& counts);
Bytes write_failure(std::string_view why);

}  // namespace conclave::tracker
