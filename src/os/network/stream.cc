#include "os/network/stream.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/uio.h>
#include <utility>

#include "base/assert.h"
#include "os/error.h"

namespace conclave::os {
namespace {

constexpr size_t kJoinBelow = 4 << 10;      // smaller writes are copied behind their predecessor
constexpr size_t kJoinedMax = 16 << 10;     // until it is this long
constexpr size_t kCopiedRestMax = 2 << 20;  // of a buffer that is partly sent
constexpr size_t kPartsMax = 64;            // of one sendmsg
// What the kernel keeps for a client beyond the bytes in flight. By default it takes megabytes, which count against a
// container's limit and make a slow reader look stalled.
constexpr int kClientUnsentBytes = 512 << 10;
constexpr int kReadsPerTurnMax = 4;  // full buffers; then others get their turn
// One read of a client. Even of the shortest requests, so many bytes take only a few milliseconds.
constexpr size_t kClientReadBytes = 32 << 10;
constexpr size_t kSentTogetherBytesMax = 64 << 10;  // a longer send is made alone, so that the loop can stop after it

}  // namespace

Error closed_by_peer() {
  return Error{ErrorKind::closed, "closed by the other side"};
}

TcpStream::TcpStream(Loop& loop, Fd fd, env::Address peer) : loop_(loop), fd_(std::move(fd)), peer_(std::move(peer)) {}

TcpStream::~TcpStream() {
  *alive_ = false;
  keep();
  loop_.forget(this);
  if (linger_ != 0) loop_.cancel(linger_);
  if (watched_) loop_.unwatch(fd_.get(), this);
  if (priority_ == env::Priority::peer) loop_.set_always_served(this, false);
}

void TcpStream::enter(std::shared_ptr<Newcomers> newcomers) {
  newcomer_.enter(std::move(newcomers), peer_.host, this);
}

void TcpStream::keep() {
  newcomer_.leave();
}

void TcpStream::set_priority(env::Priority priority) {
  priority_ = priority;
  if (priority == env::Priority::client) {
    setsockopt(fd_.get(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kClientUnsentBytes, sizeof(kClientUnsentBytes));
  }
  loop_.set_always_served(this, priority == env::Priority::peer && watched_);
}

void TcpStream::make_room() {
  loop_.post([this, alive = alive_] {
    if (*alive && newcomer_.is_entered()) close(closed_for_room());  // unless it has spoken since
  });
}

void TcpStream::set_handler(env::StreamHandler* handler) {
  handler_ = handler;
  update_watch();
  if (state_ != State::closed || handler_ == nullptr || !lost_) return;
  loop_.post([this, alive = alive_] {  // it broke before anyone listened
    if (*alive && lost_) handler_->on_closed(*std::exchange(lost_, std::nullopt));
  });
}

void TcpStream::write(Bytes bytes) {
  if (state_ != State::open || data_ended_ || bytes.empty()) return;
  unsent_ += bytes.size();
  // Joining must not move what is large already: only into spare room, or behind something small.
  const bool joins =
      bytes.size() < kJoinBelow && !queue_.empty() &&
      (queue_.back().size() < kJoinedMax || queue_.back().capacity() - queue_.back().size() >= bytes.size());
  if (joins) {
    Bytes& last = queue_.back();
    if (last.capacity() - last.size() < bytes.size()) last.reserve(kJoinedMax + kJoinBelow);  // grows once
    last += bytes;
  } else {
    queue_.push_back(std::move(bytes));
  }
  if (!blocked_) loop_.flush_later(this, may_wait());
}

void TcpStream::pause_reading() {
  paused_ = true;
  update_watch();
}

void TcpStream::resume_reading() {
  if (std::exchange(paused_, false)) newcomer_.renew(peer_.host, this);
  update_watch();
}

void TcpStream::end_data() {
  if (state_ != State::open || std::exchange(data_ended_, true)) return;
  loop_.flush_later(this, may_wait());
}

void TcpStream::close_after_writes() {
  if (state_ != State::open) return;
  state_ = State::closing;
  data_ended_ = true;
  linger();
  update_watch();
  loop_.flush_later(this, may_wait());  // sends the FIN too, in a turn of its own
}

// A slow reader gets its whole answer; one that does not read at all is given up.
void TcpStream::linger() {
  unsent_before_ = unsent_;
  linger_ = loop_.schedule(kLinger, [this] {
    linger_ = 0;
    if (unsent_ > 0 && unsent_ < unsent_before_) return linger();
    close(Error{ErrorKind::closed,
                "this process closed the connection and timed out waiting for the other side to close it too"});
  });
}

bool TcpStream::reads() const {
  return handler_ != nullptr && !fin_received_ && (!paused_ || state_ == State::closing);
}

// One description of what the stream waits for, so that no path forgets a part of it.
void TcpStream::update_watch() {
  std::optional<uint32_t> wanted;
  if (state_ != State::closed && handler_ != nullptr) {
    wanted = (reads() ? uint32_t{EPOLLIN} : 0u) | (blocked_ ? uint32_t{EPOLLOUT} : 0u);
  } else if (state_ != State::closed && blocked_) {
    wanted = EPOLLOUT;
  }
  if (wanted == watched_) return;
  if (!wanted) {
    loop_.unwatch(fd_.get(), this);
  } else if (watched_) {
    loop_.rewatch(fd_.get(), *wanted, this);
  } else if (auto watched = loop_.try_watch(fd_.get(), *wanted, this); !watched) {
    return loop_.post([this, alive = alive_, reason = std::move(watched.error())] {
      if (*alive) close(reason);
    });
  }
  watched_ = wanted;
  if (!kept_.empty()) loop_.set_has_input(this, watched_ && reads());
  if (priority_ == env::Priority::peer) loop_.set_always_served(this, watched_.has_value());
}

void TcpStream::on_ready(uint32_t events) {
  const auto alive = alive_;
  if ((events & EPOLLOUT) != 0 && blocked_) {
    send_queued();
    if (!*alive || state_ == State::closed) return;
  }
  if (reads() && (events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) {
    read_some();
  } else if ((events & (EPOLLHUP | EPOLLERR)) != 0) {
    // Not reading, but the connection is gone in both directions: this is reported in any case, or the loop would spin.
    int code = 0;
    socklen_t size = sizeof(code);
    getsockopt(fd_.get(), SOL_SOCKET, SO_ERROR, &code, &size);
    broke(code != 0 ? errno_error(code, "connection to", to_string(peer_)) : closed_by_peer());
  }
}

void TcpStream::read_now() {
  const auto alive = alive_;
  if (!kept_.empty() && state_ == State::open && reads()) read_some();  // It handles only those bytes.
  if (!*alive) return;
  if (state_ == State::open && reads()) read_some();
}

void TcpStream::read_some() {
  if (!kept_.empty()) {
    loop_.set_has_input(this, false);
    const Bytes kept = std::exchange(kept_, {});
    return on_received(std::ssize(kept), kept.data());
  }
  const size_t full = may_wait() ? kClientReadBytes : Loop::kReadBufferBytes;
  for (size_t read = 0; read < kReadsPerTurnMax * Loop::kReadBufferBytes; read += full) {
    if (read > 0 && priority_ != env::Priority::normal && !loop_.has_time_for_input()) return;
    const bool little = state_ == State::open && handler_ != nullptr && handler_->wants_little();
    const size_t room = little ? Loop::kSmallBytes : full;
    const ssize_t n = recv(fd_.get(), loop_.read_buffer(), room, 0);
    if (!took_in(n < 0 ? -errno : n, loop_.read_buffer(), room)) return;
  }
}

int TcpStream::receives_from(uint32_t events) const {
  const bool only_reads = events == EPOLLIN && state_ == State::open && !paused_ && handler_ != nullptr;
  return only_reads && receives_little_ && kept_.empty() ? fd_.get() : -1;
}

void TcpStream::on_received(ssize_t n, const char* bytes) {
  if (took_in(n, bytes, Loop::kSmallBytes) && (!may_wait() || loop_.has_time_for_input())) read_some();
}

void TcpStream::keep_received(BytesView bytes) {
  CONCLAVE_ASSERT(kept_.empty());
  kept_ = bytes;
  loop_.set_has_input(this, reads());
}

// `n` as SocketCalls has it. True: there may be more to read.
bool TcpStream::took_in(ssize_t n, const char* bytes, size_t room) {
  if (n == -EINTR) return true;
  if (n == -EAGAIN || n == -EWOULDBLOCK) return false;
  if (n < 0) return broke(errno_error(static_cast<int>(-n), "read from", to_string(peer_))), false;
  if (n == 0) return on_fin(), false;
  const auto size = static_cast<size_t>(n);
  receives_little_ = size < Loop::kSmallBytes;
  const auto alive = alive_;
  if (state_ == State::open) handler_->on_data(BytesView(bytes, size));
  if (!*alive || state_ == State::closed) return false;
  return size == room && (!paused_ || state_ != State::open);
}

// May destroy *this.
void TcpStream::on_fin() {
  fin_received_ = true;
  const auto alive = alive_;
  const bool answer_due = state_ == State::open && handler_->on_data_end();
  if (!*alive || state_ == State::closed) return;
  if (state_ == State::closing ? queue_empty() : !answer_due) return broke(closed_by_peer());
  update_watch();
}

void TcpStream::flush() {
  if (state_ != State::closed && !blocked_) send_queued();
}

bool TcpStream::describe(Sending* sending) {
  if (state_ != State::open || blocked_ || queue_empty() || queue_.size() - head_ > sending->parts.size()) return false;
  if (may_wait() && unsent_ > kSentTogetherBytesMax) return false;
  sending->fd = fd_.get();
  sending->bytes = gather(sending->parts, &sending->message);
  return true;
}

void TcpStream::on_sent(const Sending& sending, ssize_t n) {
  if (!sent(n, sending.bytes)) return;
  if (!blocked_ && !queue_empty()) return loop_.flush_later(this, may_wait());  // it was interrupted
  finish_sending();
}

void TcpStream::send_queued() {
  blocked_ = false;
  while (!queue_empty() && !blocked_) {
    std::array<iovec, kPartsMax> parts;
    msghdr message{};
    const size_t wanted = gather(parts, &message);
    const ssize_t n = sendmsg(fd_.get(), &message, MSG_NOSIGNAL);
    if (!sent(n < 0 ? -errno : n, wanted)) return;
  }
  finish_sending();
}

// The first parts of the queue, as many as there is room for; how many bytes they are.
size_t TcpStream::gather(std::span<iovec> parts, msghdr* message) {
  size_t count = 0, bytes = 0;
  for (size_t i = head_; i < queue_.size() && count < parts.size(); ++i, ++count) {
    const size_t skip = count == 0 ? front_sent_ : 0;
    parts[count] = {.iov_base = queue_[i].data() + skip, .iov_len = queue_[i].size() - skip};
    bytes += parts[count].iov_len;
  }
  *message = {};
  message->msg_iov = parts.data();
  message->msg_iovlen = count;
  return bytes;
}

// `n` of `wanted` bytes left the queue, or minus errno. False: the connection broke, and *this may be gone.
bool TcpStream::sent(ssize_t n, size_t wanted) {
  if (n == -EINTR) return true;
  if (n == -EAGAIN || n == -EWOULDBLOCK || n == -ENOBUFS) {
    blocked_ = true;
    return true;
  }
  if (n < 0) return broke(errno_error(static_cast<int>(-n), "write to", to_string(peer_))), false;
  size_t taken = static_cast<size_t>(n);
  unsent_ -= taken;
  if (send_observer_ != nullptr) send_observer_->on_bytes_sent();
  blocked_ = taken < wanted;  // a socket that took only a part is full: no need to ask it again
  while (taken > 0) {
    const size_t left = queue_[head_].size() - front_sent_;
    if (taken < left) {
      front_sent_ += taken;
      // The memory account knows only the unsent bytes, so a short rest must not keep a large buffer alive.
      const size_t rest = left - taken;
      if (may_wait() && rest <= kCopiedRestMax && queue_[head_].capacity() > 2 * rest + 2 * kJoinedMax) {
        queue_[head_].substr(std::exchange(front_sent_, 0)).swap(queue_[head_]);
      }
      break;
    }
    taken -= left;
    front_sent_ = 0;
    pop_front();
  }
  return true;
}

void TcpStream::pop_front() {
  Bytes().swap(queue_[head_++]);  // an assignment would keep the memory
  if (head_ < queue_.size() && head_ < kPartsMax) return;
  queue_.erase(queue_.begin(), queue_.begin() + static_cast<ptrdiff_t>(head_));
  head_ = 0;
}

// The kernel reports a socket as writable only when a third of its buffer is free. Without these attempts,
// unsent_bytes() could not tell a slow reader from one that has stopped.
void TcpStream::retry_later() {
  if (std::exchange(retries_, true)) return;
  loop_.schedule(Duration::seconds(1), [this, alive = alive_] {
    if (!*alive) return;
    retries_ = false;
    if (blocked_) send_queued();
  });
}

// May destroy *this.
void TcpStream::finish_sending() {
  if (blocked_) retry_later();
  if (queue_empty() && state_ == State::closing && fin_received_) return broke(closed_by_peer());
  if (queue_empty() && data_ended_ && !fin_sent_) {
    fin_sent_ = true;
    shutdown(fd_.get(), SHUT_WR);  // fails only if the connection is gone, which reading will tell
  }
  update_watch();
}

void TcpStream::broke(Error reason) {
  if (state_ == State::closing && reason.kind == ErrorKind::closed) reason.message = "closed here";
  close(reason);
}

// May destroy *this.
void TcpStream::close(const Error& reason) {
  if (state_ == State::closed) return;
  state_ = State::closed;
  keep();
  blocked_ = false;
  queue_.clear();
  head_ = 0;
  unsent_ = 0;
  update_watch();
  loop_.forget(this);
  if (linger_ != 0) loop_.cancel(std::exchange(linger_, 0));
  fd_.reset();
  if (handler_ == nullptr) {
    lost_ = reason;
  } else {
    handler_->on_closed(reason);
  }
}

}  // namespace conclave::os
