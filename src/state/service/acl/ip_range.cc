#include "state/service/acl/ip_range.h"

#include <algorithm>

#include "base/codec/text.h"

namespace conclave::state {
namespace {

// Java's Integer.parseInt: an optional sign and at least one digit.
std::optional<int32_t> parse_int(std::string_view text) {
  if (text.starts_with('+')) {
    text.remove_prefix(1);
    if (text.starts_with('-')) return std::nullopt;
  }
  return parse_number<int32_t>(text);
}

std::optional<IpAddress> parse_ipv4(std::string_view text) {
  IpAddress address{.bits = 32};
  for (size_t part = 0; part < 4; ++part) {
    const size_t dot = text.find('.');
    if ((dot == std::string_view::npos) != (part == 3)) return std::nullopt;
    const auto value = parse_int(text.substr(0, dot));
    if (!value || *value < 0 || *value > 255) return std::nullopt;
    address.bytes[part] = static_cast<uint8_t>(*value);
    text.remove_prefix(part == 3 ? text.size() : dot + 1);
  }
  return address;
}

// Parses groups of up to four hexadecimal digits, separated by colons. Returns how many bytes of `out` they fill.
std::optional<size_t> parse_ipv6_groups(std::string_view text, std::array<uint8_t, 16>* out) {
  if (text.ends_with(':')) return std::nullopt;
  size_t size = 0;
  while (!text.empty()) {
    const std::string_view group = take_until(':', &text);
    const auto value = parse_hex<uint16_t>(group);
    if (!value || group.size() > 4 || size == out->size()) return std::nullopt;
    (*out)[size++] = static_cast<uint8_t>(*value >> 8);
    (*out)[size++] = static_cast<uint8_t>(*value);
  }
  return size;
}

// Like ZooKeeper, this accepts neither a zone nor an IPv4 address at the end.
std::optional<IpAddress> parse_ipv6(std::string_view text) {
  IpAddress address{.bits = 128};
  const size_t gap = text.find("::");
  const auto head = parse_ipv6_groups(text.substr(0, gap), &address.bytes);
  if (gap == std::string_view::npos) return head == address.bytes.size() ? std::optional(address) : std::nullopt;
  std::array<uint8_t, 16> rest{};
  const auto tail = parse_ipv6_groups(text.substr(gap + 2), &rest);
  if (!head || !tail || *head + *tail >= address.bytes.size()) return std::nullopt;
  for (size_t i = 0; i < *tail; ++i) address.bytes[address.bytes.size() - *tail + i] = rest[i];
  return address;
}

}  // namespace

std::optional<IpAddress> parse_ip(std::string_view text) {
  return text.contains(':') ? parse_ipv6(text) : parse_ipv4(text);
}

std::optional<IpRange> parse_ip_range(std::string_view text) {
  const size_t slash = text.find('/');
  const auto address = parse_ip(text.substr(0, slash));
  if (!address) return std::nullopt;
  const auto bits = slash == std::string_view::npos ? address->bits : parse_int(text.substr(slash + 1));
  if (!bits || *bits < 0 || *bits > address->bits) return std::nullopt;
  return IpRange::around(*address, *bits);
}

IpRange IpRange::around(IpAddress address, int32_t prefix_bits) {
  int32_t left = prefix_bits;
  for (uint8_t& byte : address.bytes) {
    byte &= static_cast<uint8_t>(0xff00 >> std::clamp(left, 0, 8));
    left -= 8;
  }
  return {address, prefix_bits};
}

bool ip_matches(std::string_view who, std::string_view range_text) {
  const auto range = parse_ip_range(range_text);
  const auto address = parse_ip(who);
  return range && address && IpRange::around(*address, range->prefix_bits) == *range;
}

}  // namespace conclave::state
