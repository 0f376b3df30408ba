// The records of the healthy services: an agent answers them over HTTP, a name server reads them (`conclave dns
// --registry`). Both sides stand here, since they may be of different releases.
//
//   web A 10.0.0.1                        a name, relative to the zone, and a record as in a file of `conclave dns`
//   web SRV 0 10 8080 m1.member
//
// A text that begins with kZoneIncomplete may lack services, so a name server must not deny a name that is missing from
// it. An agent that has not joined the registry yet sends such a text with the status 503, which earlier name servers
// treat as a failure.
//
// To wait for a change, the name server says in its question which text it has. Agents before that know no such
// question and answer at once, with the text that they have now. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"

namespace conclave::registry {

struct MemberRow;
struct ServiceRow;

inline constexpr char kZonePath[] = "/v1/zone";
inline constexpr char kZoneType[] = "text/dns";
inline constexpr std::string_view kZoneIncomplete = "; incomplete\n";
inline constexpr unsigned kZoneNotJoined = 503;

// Where nobody is healthy, instances count whose machine is only suspected.
std::string write_zone(const std::vector<MemberRow>& members, const std::vector<ServiceRow>& services);

struct ZoneRecord {
  std::string_view name;
  std::string_view record;
};
// In the order of the text, which has to outlive them. A name may have several.
std::vector<ZoneRecord> read_zone(std::string_view text);

// Tells a text from others: what `known` is in a question.
std::string zone_mark(std::string_view text);
// Asks for the next text that is not `known`; after `wait` for the one that there is.
std::string zone_question(std::string_view known, Duration wait);

}  // namespace conclave::registry
