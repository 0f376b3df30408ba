// The latest messages of the order, up to a number of bytes: who complains about a gap gets them from here (RM-02).
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "group/message.h"

namespace conclave::group::feed {

// Of contents, in a datagram and in a frame of a stream, if there are several messages in it.
inline constexpr size_t kDatagramBytes = 1000;
inline constexpr size_t kFrameBytes = size_t{64} << 10;

class History {
 public:
  // Empty, but for that the next one is behind position `last`.
  History(uint64_t last, size_t bytes_max) : bytes_max_(bytes_max), last_(last) {}

  void add(Settled message) {
    bytes_ += message.content.size() + kOverheadBytes;
    messages_.push_back(std::move(message));
    ++last_;
    while (bytes_ > bytes_max_ && messages_.size() > 1) {
      bytes_ -= messages_.front().content.size() + kOverheadBytes;
      messages_.pop_front();
    }
  }
  uint64_t last() const { return last_; }
  uint64_t first() const { return last_ - messages_.size() + 1; }
  bool has(uint64_t position) const { return position >= first() && position <= last_; }
  // Those from `first` to `last` that are here: one, and more up to so many bytes.
  Stretch stretch(uint64_t first, uint64_t last, size_t bytes_max) const;
  // REQUIRES: has(position).
  const Settled& at(uint64_t position) const { return messages_[position - first()]; }

 private:
  static constexpr size_t kOverheadBytes = 64;  // what each costs besides its content

  size_t bytes_max_;
  uint64_t last_;
  std::deque<Settled> messages_;
  size_t bytes_ = 0;
};

}  // namespace conclave::group::feed
