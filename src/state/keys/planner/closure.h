// Why the keyspace is closed to clients. The reason is stored as the announcement of the member 0, which no replica is,
// so that earlier releases can read it. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace conclave::keys {

enum class Closure : uint8_t {
  none,
  import,    // Only the importing command may use the keys.
  rollback,  // The keys never change again, because etcd continues with them.
};

inline constexpr uint8_t kClosureMember = 0;
inline constexpr std::string_view kClosedForImport = "import";
inline constexpr std::string_view kClosedForRollback = "rollback ";  // The details follow.

constexpr Closure closure_in(std::string_view announced) {
  if (announced.starts_with(kClosedForRollback)) return Closure::rollback;
  return announced == kClosedForImport ? Closure::import : Closure::none;
}

inline Closure closure_of(const std::map<uint8_t, std::string>& announcements) {
  const bool is_closed = !announcements.empty() && announcements.begin()->first == kClosureMember;
  return is_closed ? closure_in(announcements.begin()->second) : Closure::none;
}

}  // namespace conclave::keys
