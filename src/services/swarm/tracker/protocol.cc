#include "services/swarm/tracker/protocol.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/codec/text.h"

namespace conclave::tracker {
namespace {

constexpr size_t kSiteBytesMax = 63;
constexpr size_t kPeerIdBytes = 20;
constexpr size_t kV4Bytes = 4;
constexpr size_t kV6Bytes = 16;
constexpr size_t kPortBytes = 2;

Bytes bencoded(BytesView bytes) {
  return fmt::format("{}:{}", bytes.size(), bytes);
}

std::unexpected<Error> malformed(std::string why) {
  return fail(ErrorKind::invalid_argument, std::move(why));
}

}  // namespace

Result<> check_site(std::string_view site) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
  if (site.size() <= kSiteBytesMax && site.find_first_not_of(kAllowed) == std::string_view::npos) return {};
  return malformed(fmt::format("a site name may have up to {} characters, which must be letters, digits, '-' or '_'",
                               kSiteBytesMax));
}

Result<Announce> read_announce(const std::map<std::string, std::string>& query, BytesView from) {
  const auto value = [&](const char* name) {
    const auto found = query.find(name);
    return found == query.end() ? std::string_view() : std::string_view(found->second);
  };
  if (value("info_hash").size() != kInfoHashBytes) return malformed("info_hash must be 20 bytes long");
  const auto port = parse_number<uint16_t>(value("port"), 1);
  if (!port) return malformed("the announce parameter `port` is not a number from 1 to 65535");
  const auto left = parse_number<uint64_t>(value("left"));
  if (!left) return malformed("the announce parameter `left` is not a number");
  if (auto good = check_site(value("site")); !good) return std::unexpected(std::move(good.error()));
  if (from.size() != kV4Bytes && from.size() != kV6Bytes) return malformed("cannot determine the peer's IP address");
  const Bytes address(from);

  Announce announce{.info_hash = Bytes(value("info_hash")),
                    .endpoint = address + static_cast<char>(*port >> 8) + static_cast<char>(*port & 0xff),
                    .peer_id = Bytes(value("peer_id").substr(0, kPeerIdBytes)),
                    .site = std::string(value("site")),
                    .complete = *left == 0,
                    .stopped = value("event") == "stopped",
                    .wanted = parse_number<size_t>(value("numwant")).value_or(kPeersMax)};
  if (announce.site.empty()) announce.site = "/" + address.substr(0, address.size() == kV4Bytes ? 3 : kV6Bytes / 2);
  std::ranges::transform(value("site"), announce.site.begin(),
                         [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; });
  return announce;
}

Bytes write_answer(const Answer& answer) {
  Bytes v4, v6;
  for (const Endpoint& peer : answer.peers) (peer.size() == kV4Bytes + kPortBytes ? v4 : v6) += peer;
  return fmt::format("d8:completei{}e10:incompletei{}e8:intervali{}e12:min intervali1e5:peers{}{}e",
                     answer.counts.complete, answer.counts.fetching, answer.interval.ms() / 1000, bencoded(v4),
                     v6.empty() ? "" : "6:peers6" + bencoded(v6));
}

Bytes write_scrape(BytesView info_hash, const Counts& counts) {
  return fmt::format("d5:filesd{}d8:completei{}e10:downloadedi0e10:incompletei{}eeee", bencoded(info_hash),
                     counts.complete, counts.fetching);
}

Bytes write_failure(std::string_view why) {
  return fmt::format("d14:failure reason{}e", bencoded(why));
}

}  // namespace conclave::tracker
