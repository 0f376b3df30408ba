// When the lock-delays end that this replica has seen begin (CH-39): the master alone ends them, and a new one lets
// each begin again. Loop thread only.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "env/clock.h"
#include "replica/replica_port.h"

namespace conclave::server {

class LockDelayEnds final : public replica::ReplicaObserver {
 public:
  // Both outlive it.
  LockDelayEnds(const env::Clock& clock, replica::ReplicaPort& replica) : clock_(clock), replica_(replica) {
    replica_.add_observer(this);
  }
  ~LockDelayEnds() override { replica_.remove_observer(this); }
  LockDelayEnds(const LockDelayEnds&) = delete;
  LockDelayEnds& operator=(const LockDelayEnds&) = delete;

  // In milliseconds since 1970. Nothing: it was not seen to begin.
  std::optional<int64_t> of(std::string_view path) const {
    if (const auto found = ends_.find(path); found != ends_.end()) return found->second;
    const state::Lock* const lock = replica_.state().lock(path);
    if (lock == nullptr || !epoch_began_ms_) return std::nullopt;
    const auto lost = std::ranges::find(lock->places(), true, &state::LockPlace::lost);
    return lost == lock->places().end() ? std::nullopt : std::optional(*epoch_began_ms_ + lost->delay_ms);
  }

  // replica::ReplicaObserver
  void on_applied(const state::Applied& applied) override {
    if (std::exchange(epoch_, applied.zxid.epoch()) != applied.zxid.epoch()) {
      forget();
      epoch_began_ms_ = clock_.wall_ms();
    }
    for (const std::string& path : applied.released_locks) erase(path);
    for (const state::LockClaim& lost : applied.lost_locks) note(lost);
  }
  void on_state_replaced() override { forget(); }
  void on_serving_changed(bool) override {}
  void on_mastership(std::optional<Epoch>) override {}

 private:
  static constexpr size_t kBytesMax = 1 << 20, kEntryBytes = 100;

  void note(const state::LockClaim& lost) {
    const state::Lock* const lock = replica_.state().lock(lost.path);
    const state::LockPlace* const place = lock == nullptr ? nullptr : lock->place_of(lost.holder);
    if (place == nullptr) return;
    if (bytes_ > kBytesMax) forget();
    if (ends_.insert_or_assign(lost.path, clock_.wall_ms() + place->delay_ms).second)
      bytes_ += kEntryBytes + lost.path.size();
  }
  void erase(const std::string& path) { bytes_ -= ends_.erase(path) * (kEntryBytes + path.size()); }
  void forget() {
    ends_.clear();
    bytes_ = 0;
    epoch_began_ms_.reset();
  }

  const env::Clock& clock_;
  replica::ReplicaPort& replica_;
  Epoch epoch_;
  std::map<std::string, int64_t, std::less<>> ends_;
  size_t bytes_ = 0;
  std::optional<int64_t> epoch_began_ms_;  // when the other lock-delays began; nothing: some were missed or forgotten
};

}  // namespace conclave::server
