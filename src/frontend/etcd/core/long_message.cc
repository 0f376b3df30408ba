#include "frontend/etcd/core/long_message.h"

#include "base/assert.h"
#include "base/probe.h"

namespace conclave::frontend::etcd {

void LongMessage::measure(Budget& budget) {
  for (; next_list_ < lists_.size(); ++next_list_) {
    if (!lists_[next_list_](budget, *this)) return;
    size_ += gaps_[next_list_].bytes = std::exchange(list_bytes_, 0);
  }
  frame_ = encode_(gaps_);
  size_ += frame_.size();
  next_list_ = 0;
  is_measuring_ = false;
}

void LongMessage::append_frame_until(size_t offset, Budget& budget) {
  budget.spend((offset - frame_sent_) * cost::kByte);
  part_.append(frame_, frame_sent_, offset - frame_sent_);
  frame_sent_ = offset;
}

std::expected<env::Progress, keys::Code> LongMessage::step(Budget& budget) {
  if (is_measuring_) measure(budget);
  if (size_ > call_.message_bytes_max()) return std::unexpected(keys::Code::answer_too_large);
  if (is_measuring_) return env::Progress::more;
  if (call_.is_blocked()) return env::Progress::blocked;

  for (; next_list_ < lists_.size(); ++next_list_, list_bytes_ = 0) {
    const api::Gap& gap = gaps_[next_list_];
    append_frame_until(gap.offset, budget);
    const bool has_ended = gap.bytes == 0 || lists_[next_list_](budget, *this);
    if (list_bytes_ == gap.bytes) continue;
    CONCLAVE_ASSERT(!has_ended && list_bytes_ < gap.bytes);
    break;
  }
  if (next_list_ == lists_.size()) append_frame_until(frame_.size(), budget);
  if (part_.empty()) return env::Progress::more;
  const bool is_first = sent_ == 0;
  if (!is_first) CONCLAVE_PROBE("etcd.message-in-parts");
  sent_ += part_.size();
  call_.send_part({std::exchange(part_, {}), is_first, size_ - sent_});
  return env::done_if(sent_ == size_);
}

}  // namespace conclave::frontend::etcd
