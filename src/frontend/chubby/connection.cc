#include "frontend/chubby/connection.h"

#include <algorithm>

#include "wire/chubby/relay.h"

namespace conclave::frontend::chubby {
namespace {

constexpr size_t kRefusalBytesMax = 1'000;     // every client takes a refusal
constexpr char kTlsHandshake = 0x16;           // the first byte of whoever speaks TLS
constexpr size_t kBacklogBytesMax = 16 << 10;  // beyond it the connection is not read
constexpr size_t kRelayedBytes = 1 << 10;      // the memory for a client of a proxy

}  // namespace

Connection::Connection(ConnectionHost* host, env::Executor& executor, env::ClientBuffers& buffers, uint64_t number,
                       std::unique_ptr<env::Stream> stream, size_t unsent_bytes_max, Instant opened, Route route)
    : host_(host),
      executor_(executor),
      buffers_(buffers),
      number_(number),
      stream_(std::move(stream)),
      unsent_bytes_max_(unsent_bytes_max),
      opened_(opened),
      route_(route) {
  if (!route.direct()) {
    relayed_memory_.set(kRelayedBytes);
    return;
  }
  auto tracked = buffers.track(std::move(stream_), *this);
  tracked_ = tracked.get();
  stream_ = std::move(tracked);
}

void Connection::relay_to(FrameTaker* taker) {
  taker_ = taker;
  frames_.set_frame_bytes_max(wire::kProxyFrameBytesMax);
}

void Connection::hold_back(bool is_held_back) {
  if (std::exchange(held_back_, is_held_back) == is_held_back || paused_) return;
  is_held_back ? stream_->pause_reading() : stream_->resume_reading();
}

// One answer may be longer than the limit: what counts is what was left unread before it.
void Connection::send(Bytes frame) {
  if (closed_ || finishing_) return;
  if (taker_ == nullptr && stream_->unsent_bytes() > unsent_bytes_max_) {
    return fail("the client is not reading its responses");
  }
  stream_->write(std::move(frame));
}

void Connection::send_pieces(std::span<Bytes> frame) {
  if (!route_.direct()) return ClientLink::send_pieces(frame);  // a proxy takes only whole frames
  send(std::move(frame.front()));
  if (closed_ || finishing_) return;
  for (Bytes& piece : frame.subspan(1)) stream_->write(std::move(piece));
}

// The responses for a client of a proxy wait in the proxy's connection.
bool Connection::lacks_memory_for(size_t bytes) const {
  constexpr size_t kShortBytes = 1 << 10;
  return tracked_ != nullptr ? tracked_->lacks_memory_for(bytes) : bytes > kShortBytes && buffers_.is_flooded();
}

void Connection::finish() {
  if (closed_ || std::exchange(finishing_, true)) return;
  stream_->close_after_writes();
}

void Connection::fail(std::string_view reason) {
  if (closed_) return;
  host_->log_failure(*this, reason);
  close(reason);
}

void Connection::close(std::string_view reason) {
  if (std::exchange(closed_, true)) return;
  if (!finishing_) why_closed_ = reason;
  host_->gone(this);
}

void Connection::on_data(BytesView bytes) {
  if (closed_ || finishing_) return;
  const bool speaks_tls = !greeted_ && bytes.starts_with(kTlsHandshake);
  const auto feed = [&](Budget& budget) {
    const auto read = frames_.feed(bytes, [&](BytesView frame) { return on_frame(frame, budget); });
    if (!read) on_fault(read.error(), speaks_tls);
    return budget.is_spent();
  };
  if (Budget unlimited = Budget::unlimited(); !route_.direct()) {
    feed(unlimited);  // it is charged to the connection of its proxy
  } else if (executor_.jobs().within_turn(feed) && backlog_ == nullptr) {
    backlog_ = std::make_unique<env::Job>(
        executor_, "reading lock service requests", [this](Budget& budget) { return go_on_reading(budget); },
        env::Lane::events);
    backlog_->wake();
  }
  if (backlog_ == nullptr || closed_ || frames_.pending_bytes() <= kBacklogBytesMax) return;
  if (!std::exchange(paused_, true)) stream_->pause_reading();
}

env::Progress Connection::go_on_reading(Budget& budget) {
  if (closed_ || finishing_) return env::Progress::done;
  const auto read = frames_.resume([&](BytesView frame) { return on_frame(frame, budget); });
  if (!read) on_fault(read.error(), /*speaks_tls=*/false);
  tracked_->recount();
  if (budget.is_spent()) return env::Progress::more;
  if (std::exchange(paused_, false) && !held_back_) stream_->resume_reading();
  backlog_.reset();
  return env::Progress::done;
}

// Returns whether to continue with the next frame.
bool Connection::on_frame(BytesView frame, Budget& budget) {
  budget.spend(3 * cost::kUpdate + frame.size() * cost::kByte);
  if (taker_ != nullptr) {
    if (const auto taken = taker_->take(frame); !taken) fail(taken.error().message);
  } else if (auto message = wire::decode_client_message(frame); !message) {
    fail(message.error().message);
  } else if (session_ != SessionId() && !message->has_hello()) {
    host_->on_message(this, std::move(*message));
  } else if (!message->has_hello() || std::exchange(greeted_, true)) {
    fail("protocol error: the client must send Hello first and wait for the response");
  } else {
    stream_->keep();
    const uint64_t takes = message->hello().frame_bytes_max();
    learns_members_ = message->hello().learns_members();
    chose_lease_ = message->hello().lease_ms() != 0;
    plain_ = !stream_->encrypted();
    const size_t most = wire::kServerFrameBytesMax - (route_.direct() ? 0 : wire::kEnvelopeBytesMax);
    if (takes != 0) frame_bytes_max_ = std::clamp<uint64_t>(takes, kRefusalBytesMax, most);
    host_->on_hello(this, message->hello());
  }
  return !closed_ && !finishing_ && !budget.is_spent();
}

void Connection::on_fault(const FrameFault& fault, bool speaks_tls) {
  fail(speaks_tls ? "the client uses TLS, but tls.lock_service does not enable TLS on this port"
                  : fault.message() + ": not a Chubby client?");
}

void Connection::on_closed(const Error& reason) {
  close(reason.message);
}

}  // namespace conclave::frontend::chubby
