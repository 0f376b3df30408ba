// The addresses and networks of `ip` entries in access lists, parsed as ZooKeeper does. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

namespace conclave::state {

struct IpAddress {
  std::array<uint8_t, 16> bytes{};
  int32_t bits = 0;  // 32 or 128
  friend bool operator==(const IpAddress&, const IpAddress&) = default;
};

struct IpRange {
  IpAddress address;  // zero after the prefix
  int32_t prefix_bits = 0;

  static IpRange around(IpAddress address, int32_t prefix_bits);
  friend bool operator==(const IpRange&, const IpRange&) = default;
  template <class Hash>
  friend Hash AbslHashValue(Hash hash, const IpRange& range) {  // NOLINT(readability-identifier-naming)
    return Hash::combine(std::move(hash), range.address.bytes, range.address.bits, range.prefix_bits);
  }
};

std::optional<IpAddress> parse_ip(std::string_view text);
std::optional<IpRange> parse_ip_range(std::string_view text);
// An IPv4 range matches no IPv6 address, and the reverse.
bool ip_matches(std::string_view who, std::string_view range_text);

}  // namespace conclave::state
