#include "os/threads/output_queue.h"

#include <utility>

namespace conclave::os::threads {

OutputQueue::OutputQueue(env::Executor& executor, env::Stream& stream, Task on_empty)
    : stream_(stream),
      on_empty_(std::move(on_empty)),
      job_(executor, "sending to a client", [this](Budget& budget) { return work(budget); }) {
  job_.wake();
}

// With TLS, each write must remain a record of its own.
void OutputQueue::add(Bytes bytes) {
  constexpr size_t kJoinedBytesMax = 2 << 10;
  bytes_ += bytes.size();
  if (!stream_.encrypted() && !writes_.empty() && writes_.back().size() + bytes.size() <= kJoinedBytesMax) {
    writes_.back() += bytes;
  } else {
    writes_.push_back(std::move(bytes));
  }
}

void OutputQueue::drain() {
  is_draining_ = true;
  job_.wake();
}

size_t OutputQueue::write_share() {
  size_t spent = 0;
  while (!writes_.empty() && spent < kShareBytes * cost::kByte) {
    Bytes& first = writes_.front();
    const size_t size = first.size();
    const bool is_split = written_ > 0 || (stream_.encrypted() && size > kShareBytes);
    Bytes piece = is_split ? first.substr(written_, kShareBytes) : std::move(first);
    written_ += piece.size();
    bytes_ -= piece.size();
    spent += cost::kUpdate + piece.size() * cost::kByte;
    stream_.write(std::move(piece));
    if (written_ < size) continue;
    written_ = 0;
    writes_.pop_front();
  }
  return spent;
}

// It never waits within a write, whose whole buffer would stay in memory while only the rest counts as unsent.
env::Progress OutputQueue::work(Budget& budget) {
  const bool waits_for_room = written_ == 0 && !is_draining_ && stream_.unsent_bytes() >= 4 * kShareBytes;
  if (waits_for_room) return env::Progress::done;
  budget.spend(write_share());
  if (!writes_.empty()) return env::Progress::more;
  std::exchange(on_empty_, nullptr)();
  return env::Progress::done;
}

}  // namespace conclave::os::threads
