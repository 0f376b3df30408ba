#include "os/threads/output_queue.h"

#include <algorithm>
#include <utility>

namespace conclave::os::threads {

OutputQueue::OutputQueue(env::Executor& executor, env::Stream& stream, const env::Stream& socket, Task on_empty)
    : stream_(stream),
      socket_(socket),
      is_encrypted_(stream.encrypted()),
      on_empty_(std::move(on_empty)),
      job_(executor, "sending to a client", [this](Budget& budget) { return work(budget); }) {
  job_.wake();
}

// Short writes are joined, because the memory account does not know the overhead of separate ones.
void OutputQueue::add(Bytes bytes) {
  constexpr size_t kJoinedBytesMax = 2 << 10;
  bytes_ += bytes.size();
  if (is_encrypted_) records_.push_back(bytes.size());
  if (!writes_.empty() && writes_.back().size() + bytes.size() <= kJoinedBytesMax) {
    writes_.back().reserve(kJoinedBytesMax);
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
    Bytes piece = is_encrypted_ ? first.substr(written_, std::min(records_.front(), kShareBytes)) : std::move(first);
    if (is_encrypted_) {
      records_.front() -= piece.size();
      if (records_.front() == 0) records_.pop_front();
    }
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
  const bool waits_for_room = written_ == 0 && !is_draining_ && socket_.unsent_bytes() >= 4 * kShareBytes;
  if (waits_for_room) return env::Progress::done;
  budget.spend(write_share());
  if (!writes_.empty()) return env::Progress::more;
  std::exchange(on_empty_, nullptr)();
  return env::Progress::done;
}

}  // namespace conclave::os::threads
