// Facts on their way from the evaluator to the log. Loop thread only.
//
//   M2  Facts are proposed in the order of their zxids; a batch that the engine refuses is offered again before any
//       later one.
//
// If there are only a few facts, they wait until the ones in progress are applied (gathers()), since each batch costs
// every replica a message, a sync and several wake-ups, however small it is.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "state/txn/batch.h"

namespace conclave::replica {

class Offers {
 public:
  // Up to `per_entry_max` facts share a log entry. Returns the size of this one.
  size_t add(const state::Transaction& fact, size_t per_entry_max = 1) {
    return count(batch_.add(fact, per_entry_max, &fresh_entries_));
  }
  // This one gets a log entry of its own.
  void add_encoded(Bytes fact) {
    batch_.flush(&fresh_entries_);
    count(fresh_entries_.emplace_back(std::move(fact)).size());
  }
  void applied(size_t bytes) {
    CONCLAVE_ASSERT(in_flight_ > 0);
    --in_flight_;
    bytes_in_flight_ -= bytes;
  }
  void clear() {
    ++lives_;
    gather();
    waiting_.clear();
    refused_ = false;
    is_paused_ = false;
    in_flight_ = 0;
    bytes_in_flight_ = 0;
  }

  // Those of this turn wait behind the others now.
  void gather() {
    batch_.flush(&fresh_entries_);
    std::ranges::move(fresh_entries_, std::back_inserter(waiting_));
    fresh_entries_.clear();
    fresh_ = 0;
  }
  bool any_to_offer() const { return !waiting_.empty() && !refused_; }
  // Offers at most `most` entries. `propose` takes them and tells whether the engine has them now.
  template <class Propose>
  void offer(size_t most, Propose propose) {
    const auto end = waiting_.begin() + static_cast<ptrdiff_t>(std::min(waiting_.size(), most));
    std::vector<Blob> later(std::make_move_iterator(end), std::make_move_iterator(waiting_.end()));
    waiting_.erase(end, waiting_.end());
    const std::vector<Blob> offered = waiting_;
    const uint64_t life = lives_;
    if (propose(std::exchange(waiting_, std::move(later))) || life != lives_) return;
    refused_ = true;
    waiting_.insert(waiting_.begin(), offered.begin(), offered.end());
  }
  // The engine refused a batch: until try_again() nothing is offered.
  bool refused() const { return refused_; }
  void try_again() { refused_ = false; }

  // The owner pauses after a very large fact, because writing and sending that needs a turn of its own.
  void set_paused(bool is_paused) { is_paused_ = is_paused; }
  bool is_paused() const { return is_paused_; }

  // Whether what is there should wait for what is under way.
  bool gathers() const { return in_flight_ > fresh_ && fresh_ > 0 && bytes_in_flight_ < kGatheredBytesMax; }
  size_t in_flight() const { return in_flight_; }  // evaluated and not yet applied
  size_t bytes_in_flight() const { return bytes_in_flight_; }

 private:
  // With more than this under way, the next batch is large enough to go at once.
  static constexpr size_t kGatheredBytesMax = 256 << 10;

  size_t count(size_t bytes) {
    ++fresh_;
    bytes_in_flight_ += bytes;
    ++in_flight_;
    return bytes;
  }

  size_t fresh_ = 0;  // facts that were evaluated since gather(); the next two hold them
  std::vector<Blob> fresh_entries_;
  state::BatchWriter batch_;
  std::vector<Blob> waiting_;  // what is to be proposed before that
  bool refused_ = false;
  bool is_paused_ = false;
  uint64_t lives_ = 0;  // cleared so often: what was offered before does not come back
  size_t in_flight_ = 0;
  size_t bytes_in_flight_ = 0;
};

}  // namespace conclave::replica
