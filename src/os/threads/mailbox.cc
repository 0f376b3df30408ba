#include "os/threads/mailbox.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <utility>

#include "base/assert.h"

namespace conclave::os::threads {
namespace {

constexpr size_t kSparesMax = 4;
// A turn without time for input still takes this many bytes. Each message counts as at least a sixteenth of them.
constexpr size_t kPortionBytes = 4 << 10;
// A short request can cause much work, so a client's portion also ends after this time.
constexpr Duration kPortionTime = Duration::millis(2);

}  // namespace

Mailbox::Mailbox(Loop& from, Loop& to, env::Priority priority, Receiver& receiver)
    : from_(from), to_(to), priority_(priority), receiver_(receiver), event_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  CONCLAVE_ASSERT(static_cast<bool>(event_));
  to_.watch(event_.get(), EPOLLIN, this);
  to_.set_always_served(this, priority != env::Priority::client);
}

Mailbox::~Mailbox() {
  from_.cancel(timer_);
  from_.forget(this);
  to_.set_always_served(this, false);
  to_.unwatch(event_.get(), this);
}

void Mailbox::send(StreamId stream, Kind kind, uint64_t number) {
  add({.stream = stream, .kind = kind, .number = number});
}

void Mailbox::send_bytes(StreamId stream, Kind kind, BytesView bytes) {
  const size_t position = filling_.bytes.size();
  filling_.bytes.append(bytes);
  add({.stream = stream, .kind = kind, .size = static_cast<uint32_t>(bytes.size()), .number = position});
}

void Mailbox::send_attached(StreamId stream, Kind kind, Attachment attachment) {
  filling_.attachments.push_back(std::move(attachment));
  send(stream, kind, filling_.attachments.size() - 1);
}

void Mailbox::send_lazily(StreamId stream, Kind kind, uint64_t number) {
  filling_.messages.push_back({.stream = stream, .kind = kind, .number = number});
  if (timer_ != 0) return;
  timer_ = from_.schedule(Duration::millis(1), [this] {
    timer_ = 0;
    flush();
  });
}

void Mailbox::add(const Message& message) {
  filling_.messages.push_back(message);
  filling_.weight() < kBatchBytes ? from_.flush_later(this) : flush();
}

void Mailbox::flush() {
  if (filling_.messages.empty()) return;
  if (timer_ != 0) from_.cancel(std::exchange(timer_, 0));
  {
    const std::lock_guard lock(mutex_);
    queued_bytes_ += filling_.weight();
    was_full_ = queued_bytes_ > kQueuedBytes;
    queue_.push_back(std::exchange(filling_, {}));
    if (!spares_.empty()) {
      filling_ = std::move(spares_.back());
      spares_.pop_back();
    }
    if (std::exchange(is_signaled_, true)) return;
  }
  signal();
}

void Mailbox::wait_for_room() {
  if (!std::exchange(was_full_, false)) return;
  std::unique_lock lock(mutex_);
  room_.wait(lock, [this] { return queued_bytes_ <= kQueuedBytes || is_abandoned_; });
}

void Mailbox::abandon() {
  const std::lock_guard lock(mutex_);
  is_abandoned_ = true;
  room_.notify_one();
}

void Mailbox::signal() const {
  eventfd_write(event_.get(), 1);
}

void Mailbox::on_ready(uint32_t /*events*/) {
  eventfd_t signals = 0;
  eventfd_read(event_.get(), &signals);
  size_t work = 0;
  const Clock clock;
  const Instant until = clock.now() + kPortionTime;
  while (next_ < reading_.messages.size() || take_next_batch()) {
    if (work > 0 && may_wait() && clock.now() >= until) return signal();
    if (work >= kPortionBytes) {
      if (!to_.has_time_for_input()) return signal();
      work = 0;
    }
    const Message& message = reading_.messages[next_++];
    receiver_.look_ahead(std::span(reading_.messages).subspan(next_), reading_);
    work += message.kind == Kind::write_large ? kPortionBytes : kPortionBytes / 16 + message.size;
    receiver_.receive(message, reading_);
  }
}

bool Mailbox::take_next_batch() {
  Batch used = std::exchange(reading_, {});
  used.messages.clear();
  used.bytes.clear();
  used.attachments.clear();
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(next_, 0) > 0 && spares_.size() < kSparesMax) spares_.push_back(std::move(used));
    is_signaled_ = !queue_.empty();
    if (queue_.empty()) return false;
    reading_ = std::move(queue_.front());
    queue_.pop_front();
    queued_bytes_ -= reading_.weight();
    if (queued_bytes_ > kQueuedBytes / 2) return true;  // a waiting sender is woken for several batches at once
  }
  room_.notify_one();
  return true;
}

}  // namespace conclave::os::threads
