#include "env/clients/client_buffers.h"

#include <algorithm>
#include <utility>

#include "base/log.h"

namespace conclave::env {

ClientBuffers::ClientBuffers(const Clock& clock, Executor& executor, const ClientLimits& limits)
    : clock_(clock),
      executor_(executor),
      limits_(limits),
      connections_(executor.memory(), Use::connections),
      responses_(executor.memory(), Use::responses),
      intake_(clock, executor, limits_),
      recount_(executor, "measuring client buffer memory", [this](Budget& budget) { return recount(budget); }),
      review_(executor, "disconnecting stalled clients", [this](Budget& budget) { return review(budget); }) {}

// Half of the room, so that one front end cannot leave the others and the log without any.
size_t ClientBuffers::unsent_bytes_max() const {
  const size_t always = std::min<size_t>(4 << 20, executor_.memory().buffers_max() / 4);
  return std::min(limits_.unsent_bytes_max, std::max(responses_.room() / 2, always));
}

bool ClientBuffers::is_flooded() {
  if (bytes() <= flood_bytes()) return false;
  if (left_to_count_ == 0 && clock_.now() >= counted_at_ + Duration::millis(1)) recount_.wake();
  return true;
}

void ClientBuffers::note(ClientStream& stream, bool has_progressed) {
  const bool holds = stream.held_ + stream.unsent_ > 0 || stream.is_admitted_;
  if (stream.place_ && (has_progressed || !holds) && next_ == *stream.place_) ++next_;
  if (!holds) {
    if (stream.place_) holding_.erase(*std::exchange(stream.place_, std::nullopt));
    return;
  }
  if (!stream.place_ || has_progressed) {
    stream.last_progress_ = clock_.now();
    if (!stream.place_) stream.place_ = holding_.insert(holding_.end(), &stream);
    holding_.splice(holding_.end(), holding_, *stream.place_);
  }
  if (timer_ == 0) review_later();
}

// Small amounts are not worth a timer.
void ClientBuffers::review_later() {
  const size_t little = std::min({size_t{1} << 20, unsent_bytes_max() / 2, request_bytes_max() / 4});
  if (bytes() + in_flight() <= little) return;
  timer_ = executor_.schedule(Duration::millis(100), [this] {
    timer_ = 0;
    review_.wake();
    review_later();
  });
}

Progress ClientBuffers::recount(Budget& budget) {
  if (left_to_count_ == 0) {
    left_to_count_ = holding_.size();
    next_ = holding_.begin();
  }
  for (; left_to_count_ > 0 && next_ != holding_.end(); --left_to_count_, budget.spend(cost::kItem)) {
    if (budget.is_spent()) return Progress::more;
    (*next_++)->update(0);
  }
  left_to_count_ = 0;
  counted_at_ = clock_.now();
  return Progress::done;
}

Progress ClientBuffers::review(Budget& budget) {
  if (!is_relieving_ && (recount(budget) == Progress::more || bytes() <= flood_bytes())) {
    return done_if(left_to_count_ == 0);
  }
  const Instant now = clock_.now();
  for (is_relieving_ = true; !holding_.empty(); budget.spend(10 * cost::kUpdate)) {
    if (budget.is_spent()) return Progress::more;
    ClientStream& oldest = *holding_.front();
    const Duration stalled = now - oldest.last_progress_;
    if (stalled == Duration{0} || bytes() <= unsent_bytes_max() / (stalled > limits_.stall_timeout ? 2 : 1)) break;
    disconnect(oldest, stalled);
  }
  is_relieving_ = false;
  return Progress::done;
}

void ClientBuffers::disconnect(ClientStream& stream, Duration stalled) {
  if (const Instant now = clock_.now(); now >= quiet_until_) {
    quiet_until_ = now + Duration::seconds(1);
    log::warning("memory", "client buffer memory is running out: closed the connection that has been stalled longest",
                 {{"client", to_string(stream.peer())},
                  {"bytes", stream.held_ + stream.unsent_},
                  {"stalled_ms", stalled.ms()},
                  {"limit", unsent_bytes_max()}});
  }
  stream.on_closed(
      {ErrorKind::limit,
       "the connection was closed because the client has stalled and the server is short of buffer memory"});
}

}  // namespace conclave::env
