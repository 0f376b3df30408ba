#include "os/threads/socket_end.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace conclave::os::threads {

SocketEnd::SocketEnd(Loop& loop, Mailbox& to_loop, const std::atomic<uint64_t>& epoch, StreamId id, Opening opening)
    : loop_(loop), to_loop_(to_loop), epoch_(epoch), id_(id) {
  auto socket = std::make_unique<TcpStream>(loop, std::move(opening.socket), std::move(opening.peer));
  socket->set_priority(env::Priority::client);
  socket->observe_sending(this);
  socket_ = socket.get();
  stream_ = std::move(socket);
  for (auto& layer : opening.layers) stream_ = layer(loop, std::move(stream_));
}

void SocketEnd::receive(const Message& message, Batch& batch) {
  if (socket_ == nullptr) return;
  switch (message.kind) {
    case Kind::start:
      return stream_->set_handler(this);
    case Kind::write:
      return write(Bytes(batch.bytes_of(message)));
    case Kind::write_large:
      return write(batch.take<Bytes>(message));
    case Kind::pause:
      is_paused_ = true;
      window_.on_pause();
      return settle_reading();
    case Kind::resume:
      is_paused_ = false;
      return settle_reading();
    case Kind::grant:
      window_.grant(message.number);
      return settle_reading();
    case Kind::end_data:
      ends_data_ = true;
      return end_output();
    case Kind::close:
      closes_ = true;
      return end_output();
    case Kind::poll:
      socket_->read_now();
      return to_loop_.send(id_, Kind::polled);
    case Kind::release:
      return send_last_output();
    default:
      CONCLAVE_ASSERT(false);
  }
}

void SocketEnd::write(Bytes bytes) {
  unreported_ += bytes.size();
  if (output_ == nullptr) {
    if (socket_->unsent_bytes() + bytes.size() <= OutputQueue::kShareBytes) return stream_->write(std::move(bytes));
    output_ = std::make_unique<OutputQueue>(loop_, *stream_, *socket_, [this] {
      output_.reset();
      end_output();
    });
  }
  output_->add(std::move(bytes));
}

// The loop may have written several turns before it destroyed the stream, and expects those bytes to have left, as far
// as the socket takes them.
void SocketEnd::send_last_output() {
  constexpr int kSharesMax = 32;
  socket_->flush();
  for (int i = 0; i < kSharesMax && output_ != nullptr && socket_->unsent_bytes() == 0; ++i) {
    output_->write_share();
    socket_->flush();
  }
}

void SocketEnd::end_output() {
  if (output_ != nullptr) return output_->drain();
  if (ends_data_) stream_->end_data();
  if (closes_) stream_->close_after_writes();
}

// The report precedes whatever the client sends after it has read these bytes.
void SocketEnd::on_bytes_sent() {
  constexpr size_t kUrgentBytes = 32 << 10;  // the loop may be waiting to write more
  if (output_ != nullptr) output_->on_sent();
  const size_t unsent = stream_->unsent_bytes() + (output_ != nullptr ? output_->bytes() : 0);
  const size_t sent = unreported_ - std::min(unreported_, unsent);
  if (sent == 0) return;
  unreported_ -= sent;
  sent < kUrgentBytes ? to_loop_.send_lazily(id_, Kind::sent, sent) : to_loop_.send(id_, Kind::sent, sent);
}

void SocketEnd::on_data(BytesView bytes) {
  if (!std::exchange(has_read_, true) && stream_->encrypted()) {
    to_loop_.send_bytes(id_, Kind::encrypted, stream_->certified_subject());
  }
  if (unreported_ > 0) on_bytes_sent();  // a layer may have dropped output that the client no longer wants
  to_loop_.send_bytes(id_, Kind::data, bytes);
  window_.add(bytes.size());
  settle_reading();
  to_loop_.wait_for_room();
}

void SocketEnd::settle_reading() {
  const uint64_t epoch = epoch_.load(std::memory_order_relaxed);
  if (window_.begin_asking(epoch)) to_loop_.send(id_, Kind::ask);
  const bool reads = !is_paused_ && !window_.is_full(epoch);
  if (std::exchange(is_reading_, reads) != reads) reads ? stream_->resume_reading() : stream_->pause_reading();
}

// The handler on the loop decides whether the connection stays open.
bool SocketEnd::on_data_end() {
  to_loop_.send(id_, Kind::data_end);
  return true;
}

void SocketEnd::on_closed(const Error& reason) {
  socket_ = nullptr;
  output_.reset();
  to_loop_.send_attached(id_, Kind::closed, reason);
}

}  // namespace conclave::os::threads
