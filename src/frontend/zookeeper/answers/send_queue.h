// The long answers of one connection and the output between them, in order. Loop thread only.
#pragma once

#include <deque>
#include <memory>
#include <utility>

#include "base/time.h"
#include "frontend/zookeeper/answers/long_answer.h"

namespace conclave::frontend::zookeeper {

class SendQueue {
 public:
  void add(Bytes before, std::unique_ptr<LongAnswer> answer) {
    bytes_ += kPartBytes + before.size();
    parts_.push_back({std::move(before), std::move(answer)});
  }

  // As LongAnswer::write().
  LongAnswer::Left write(size_t size, Budget& budget, Bytes* out) {
    for (; !parts_.empty(); parts_.pop_front(), bytes_ -= kPartBytes) {
      Part& part = parts_.front();
      if (out->size() >= size) return LongAnswer::Left::some;
      bytes_ -= part.before.size();
      out->append(part.before);
      Bytes().swap(part.before);
      if (const auto left = part.answer->write(size, budget, out); left != LongAnswer::Left::nothing) return left;
    }
    return LongAnswer::Left::nothing;
  }

  // Its memory, with that of the answers as it was last counted.
  size_t bytes() const { return bytes_ + answer_bytes_; }
  void recount(Instant now, Budget& budget) {
    if (now < counted_at_ + Duration::millis(50)) return;
    counted_at_ = now;
    answer_bytes_ = 0;
    for (const Part& part : parts_) answer_bytes_ += part.answer->count_bytes(budget);
  }

 private:
  static constexpr size_t kPartBytes = 400;  // with an answer and its frozen node

  struct Part {
    Bytes before;
    std::unique_ptr<LongAnswer> answer;
  };
  std::deque<Part> parts_;
  size_t bytes_ = 0;
  size_t answer_bytes_ = 0;
  Instant counted_at_{INT64_MIN};
};

}  // namespace conclave::frontend::zookeeper
