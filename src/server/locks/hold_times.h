// Remembers since when each lock has been held. The replicated state does not store that time, so a replica knows it
// only for the acquisitions that it has applied since it started. Loop thread only.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "replica/replica_port.h"

namespace conclave::server {

class LockHoldTimes final : public replica::ReplicaObserver {
 public:
  // The replica outlives this object.
  explicit LockHoldTimes(replica::ReplicaPort& replica) : replica_(replica) { replica_.add_observer(this); }
  ~LockHoldTimes() override { replica_.remove_observer(this); }
  LockHoldTimes(const LockHoldTimes&) = delete;
  LockHoldTimes& operator=(const LockHoldTimes&) = delete;

  // Returns when the lock last changed from free to held, in milliseconds since 1970 on the master's clock.
  std::optional<int64_t> held_since(std::string_view path) const {
    const auto found = since_ms_.find(path);
    return found == since_ms_.end() ? std::nullopt : std::optional(found->second);
  }

  // replica::ReplicaObserver
  void on_applied(const state::Applied& applied) override {
    for (const std::string& path : applied.released_locks) update(path, applied.zxid);
    for (const state::LockClaim& lost : applied.lost_locks) update(lost.path, applied.zxid);
    for (const state::LockClaim& removed : applied.removed_locks) update(removed.path, applied.zxid);
    for (const std::string& path : applied.acquired_locks) update(path, applied.zxid);
  }
  void on_state_replaced() override {
    since_ms_.clear();
    bytes_ = 0;
  }
  void on_serving_changed(bool) override {}

 private:
  // At this limit, further locks get no time, so the locks that have been held longest keep theirs.
  static constexpr size_t kBytesMax = 1 << 20, kEntryBytes = 100;

  void update(const std::string& path, Zxid zxid) {
    const state::Lock* const lock = replica_.state().lock(path);
    const bool is_held = lock != nullptr && lock->is_held();
    if (is_held && lock->generation() != zxid) return;  // Only the holders of a shared lock have changed.
    const size_t bytes = kEntryBytes + path.size();
    bytes_ -= since_ms_.erase(path) * bytes;
    if (!is_held || bytes_ + bytes > kBytesMax) return;
    since_ms_.emplace(path, replica_.state().last_time_ms());
    bytes_ += bytes;
  }

  replica::ReplicaPort& replica_;
  std::map<std::string, int64_t, std::less<>> since_ms_;
  size_t bytes_ = 0;
};

}  // namespace conclave::server
