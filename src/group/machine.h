// The machine on which a member runs. An address alone does not identify it: every machine has 127.0.0.1, and two
// containers may both be 172.17.0.2. So the upper bits of a MemberId are a hash of the member's network namespace. If
// they are equal, two processes mean the same thing by an address. Members of older releases have random bits there,
// so different bits prove nothing. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "group/identity.h"

namespace conclave::group {

inline constexpr uint64_t kMachineBits = ~uint64_t{0} << 40;

// `machine`: os::network_namespace_id().
constexpr MemberId make_member_id(uint64_t machine, uint64_t random) {
  return MemberId((machine & kMachineBits) | (random & ~kMachineBits));
}
constexpr bool on_same_machine(MemberId a, MemberId b) {
  return ((a.value ^ b.value) & kMachineBits) == 0;
}

// Whether HOST:PORT can be reached from its own machine only.
constexpr bool is_loopback_address(std::string_view address) {
  return address.starts_with("127.") || address.starts_with("[::1]:") || address.starts_with("localhost:");
}

}  // namespace conclave::group
