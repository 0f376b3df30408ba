#include "frontend/dns/udp_policy.h"

#include <algorithm>
#include <cstdint>
#include <limits>

#include "base/checksum.h"

namespace conclave::frontend::dns {
namespace {

constexpr size_t kPlainBytes = 512;  // RFC 1035 4.2.1
constexpr size_t kLargeBytes = 8'192;

enum class Scope : uint8_t { loopback, site, world };

Scope scope_of_ipv4(BytesView address) {
  const auto first = static_cast<uint8_t>(address[0]);
  const auto second = static_cast<uint8_t>(address[1]);
  if (first == 127) return Scope::loopback;
  const bool is_private = first == 10 || (first == 172 && second >= 16 && second < 32) ||
                          (first == 192 && second == 168) ||                 // RFC 1918
                          (first == 100 && second >= 64 && second < 128) ||  // RFC 6598
                          (first == 169 && second == 254);                   // link-local
  return is_private ? Scope::site : Scope::world;
}

Scope scope_of(const std::string& host) {
  if (const auto ipv4 = parse_ipv4(host)) return scope_of_ipv4(*ipv4);
  const auto address = parse_ipv6(host.substr(0, host.find('%')));
  if (!address) return Scope::world;
  if (address->starts_with(Bytes(10, '\0') + "\xFF\xFF")) return scope_of_ipv4(BytesView(*address).substr(12));
  if (*address == Bytes(15, '\0') + '\1') return Scope::loopback;
  const auto first = static_cast<uint8_t>((*address)[0]);
  const auto second = static_cast<uint8_t>((*address)[1]);
  const bool is_unique_local = first == 0xFC || first == 0xFD;
  const bool is_link_local = first == 0xFE && second >= 0x80 && second < 0xC0;
  return is_unique_local || is_link_local ? Scope::site : Scope::world;
}

}  // namespace

size_t buffer_bytes(const Query& query) {
  return std::max<size_t>(query.udp_size.value_or(0), kPlainBytes);
}

Subset subset_for(const Query& query) {
  if (!query.question || !query.udp_size || query.dnssec_ok) return Subset::marked;
  const bool wants_addresses = query.question->type == Type::a || query.question->type == Type::aaaa;
  const size_t buffer = buffer_bytes(query);
  return wants_addresses && (buffer == kPlainBytes || buffer >= kLargeBytes) ? Subset::unmarked : Subset::marked;
}

UdpBudget::Source UdpBudget::source_of(const std::string& host, size_t query_bytes) {
  const Scope scope = scope_of(host);
  if (scope == Scope::loopback) return {.account = std::nullopt, .query_bytes = query_bytes};
  return {.account = scope == Scope::world ? kPublic : 1 + (xxh3_64(host) % (kAccounts - 1)),
          .query_bytes = query_bytes};
}

size_t UdpBudget::allowance(const Source& source, Instant now) {
  if (!source.account) return std::numeric_limits<size_t>::max();
  Account& account = accounts_.at(*source.account);
  if (now - account.since >= Duration::seconds(1)) account = {.spent = 0, .since = now};
  const size_t left = *source.account == kPublic ? std::min(kPublicBytesPerSecond - account.spent, kPublicBytesMax)
                                                 : kPrivateBytesPerSecond - account.spent;
  return std::max(left, kFreeFactor * source.query_bytes);
}

void UdpBudget::charge(const Source& source, size_t bytes) {
  if (source.account && bytes > kFreeFactor * source.query_bytes) accounts_.at(*source.account).spent += bytes;
}

}  // namespace conclave::frontend::dns
