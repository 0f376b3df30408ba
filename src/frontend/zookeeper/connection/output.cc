#include "frontend/zookeeper/connection/output.h"

#include <utility>

#include "base/assert.h"
#include "base/probe.h"
#include "security/tenants/tenancy.h"

namespace conclave::frontend::zookeeper {
namespace {

constexpr size_t kPieceBytes = 64 << 10;  // After this much of a long answer, other connections have their turn.
constexpr size_t kReservedBytesMax = 32 << 10;

}  // namespace

void Output::check_memory() {
  unsent_max_ = hub_.settings.limits.unsent_bytes_pause;
  lacks_memory_ = hub_.buffers.is_flooded();
  if (lacks_memory_) unsent_max_ = std::min(unsent_max_, kShortBytes);
}

bool Output::check_overrun() {
  const Limits& limits = hub_.settings.limits;
  const size_t unsent = unsent_bytes();
  if (unsent <= limits.unsent_bytes_pause) events_unread_ = 0;
  return std::min(events_unread_, unsent) > limits.unsent_bytes_max;
}

void Output::add_long_answer(std::unique_ptr<LongAnswer> rest) {
  if (long_ == nullptr) {
    const size_t size = unsent_max_ - std::min(unsent_max_, stream_.unsent_bytes());
    const auto left = hub_.jobs.within_turn([&](Budget& budget) { return rest->write(size, budget, &buffer_); });
    if (left == LongAnswer::Left::nothing) return;
    CONCLAVE_PROBE("zookeeper.answer-in-pieces");
    long_ = std::make_unique<SendQueue>();
    read_at_ = hub_.clock.now();
  }
  long_->add(std::exchange(buffer_, {}), std::move(rest));
  stream_.recount();
}

void Output::flush(bool may_send) {
  CONCLAVE_ASSERT(state_ == State::open && !(may_send && has_long_answer()));
  usual_bytes_ = std::min(buffer_.size(), kReservedBytesMax);
  may_send ? give(std::exchange(buffer_, {})) : stream_.recount();
}

void Output::give(Bytes bytes) {
  CONCLAVE_ASSERT(state_ != State::closed);
  hub_.statistics.sent_bytes += bytes.size();
  given_bytes_ += bytes.size();
  if (client_.tenancy != nullptr) client_.tenancy->sent(bytes.size(), hub_.clock.now());
  if (!stream_.encrypted()) return stream_.write(std::move(bytes));
  // Within TLS each frame is written by itself, as ZooKeeper does. Clients in C and Python read one when their socket
  // has something, and do not ask whether more came with it: that would wait for the next ping.
  for (BytesView rest = bytes; !rest.empty();) {
    const size_t size = frame_ends_.next(rest);
    stream_.write(Bytes(rest.substr(0, size)));
    rest.remove_prefix(size);
  }
}

bool Output::note_reading(Budget& budget) {
  const uint64_t left = given_bytes_ - stream_.unsent_bytes();
  if (left == left_bytes_ && left != given_bytes_) return false;
  if (std::exchange(left_bytes_, left) != left) budget.spend(cost::kStep);  // This makes the next poll come soon.
  read_at_ = hub_.clock.now();
  return true;
}

void Output::recount(Budget& budget) {
  long_->recount(hub_.clock.now(), budget);
  stream_.recount();
}

LongAnswer::Left Output::send_piece(Budget& budget) {
  CONCLAVE_ASSERT(has_long_answer() && !is_stream_full());
  Bytes piece;
  const auto left = long_->write(std::min(unsent_max_ - stream_.unsent_bytes(), kPieceBytes), budget, &piece);
  if (left == LongAnswer::Left::lost) return left;
  left == LongAnswer::Left::nothing ? long_.reset() : long_->recount(hub_.clock.now(), budget);
  if (!piece.empty()) give(std::move(piece));
  if (long_ == nullptr && state_ == State::draining) {
    give(std::exchange(buffer_, {}));
    state_ = State::closed;
    stream_.close_after_writes();
  }
  return left;
}

void Output::close_after_writes() {
  CONCLAVE_ASSERT(state_ == State::open);
  state_ = has_long_answer() ? State::draining : State::closed;
  if (state_ == State::closed) stream_.close_after_writes();  // The stream has a timeout of its own for that.
}

void Output::discard() {
  state_ = State::closed;
  long_.reset();
}

}  // namespace conclave::frontend::zookeeper
