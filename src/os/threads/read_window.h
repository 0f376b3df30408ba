// How far a network thread may read one connection ahead of the loop. Only the loop knows whether the connection must
// pause, and its decision takes a round trip. Pure.
//
// A window starts small, and doubles each time the loop confirms that it has handled the input. When memory runs short,
// the loop starts a new epoch, which makes the windows of all connections small again without a message to each.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace conclave::os::threads {

class ReadWindow {
 public:
  static constexpr size_t kSmallBytes = 4 << 10;  // the memory account reserves this for every connection
  static constexpr size_t kFirstBytes = 32 << 10;
  static constexpr size_t kBytesMax = 256 << 10;
  static constexpr uint64_t kNoEpoch = 0;

  bool is_small(uint64_t epoch) const { return epoch != epoch_; }
  bool is_full(uint64_t epoch) const { return unconfirmed_ >= size(epoch); }
  void add(size_t bytes) { unconfirmed_ += bytes; }

  // True: the caller must ask the loop to confirm everything that was read so far.
  bool begin_asking(uint64_t epoch) {
    if (asked_ > 0 || unconfirmed_ < size(epoch) / 2) return false;
    asked_ = unconfirmed_;
    return true;
  }
  // The loop's answer, which is valid during `epoch`. With kNoEpoch the window stays small.
  void grant(uint64_t epoch) {
    unconfirmed_ -= std::exchange(asked_, 0);
    size_ = std::exchange(epoch_, epoch) == epoch ? std::min(2 * size_, kBytesMax) : kFirstBytes;
  }
  // A connection that was paused is likely to be paused again.
  void on_pause() { size_ = kFirstBytes; }

 private:
  size_t size(uint64_t epoch) const { return is_small(epoch) ? kSmallBytes : size_; }

  uint64_t epoch_ = kNoEpoch;
  size_t size_ = kFirstBytes;
  size_t unconfirmed_ = 0;
  size_t asked_ = 0;
};

}  // namespace conclave::os::threads
