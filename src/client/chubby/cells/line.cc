#include "client/chubby/cells/line.h"

#include <utility>
#include <vector>

#include "base/plant.h"

namespace conclave::chubby {

void Line::add(Call call) {
  if (call.kind == Kind::urgent) return start(std::move(call));
  waiting_.push_back(std::move(call));
  advance();
}

void Line::advance() {
  while (!waiting_.empty() && open_() && !must_wait(waiting_.front())) {
    Call call = std::move(waiting_.front());
    waiting_.pop_front();
    start(std::move(call));
  }
}

bool Line::must_wait(const Call& call) const {
  if (call.kind == Kind::read || unanswered_.empty() || CONCLAVE_PLANT(turns_without_waiting)) return false;
  return call.cell == nullptr || unanswered_.size() > 1 || !unanswered_.contains(call.cell);
}

void Line::start(Call call) {
  if (call.kind != Kind::wait) ++unanswered_[call.cell];
  const auto turn = std::make_shared<Turn>(alive_.guard([this, id = call.id] { finish(id); }));
  auto begin = std::exchange(call.start, nullptr);
  const CallId id = call.id;
  started_.emplace(id, Started{.call = std::move(call), .turn = turn});
  begin(turn);
}

void Line::finish(CallId id) {
  const auto started = started_.extract(id);
  const Call& call = started.mapped().call;
  if (call.kind != Kind::wait && --unanswered_[call.cell] == 0) unanswered_.erase(call.cell);
  if (waiting()) executor_.post(alive_.guard([this] { advance(); }));
}

void Line::answered(CallId id) {
  if (const auto started = started_.find(id); started != started_.end()) started->second.call.fail = nullptr;
}

size_t Line::give_up(const Which& which, const CallError& why) {
  std::vector<TurnPtr> cancelled;
  size_t count = 0;
  for (auto& [id, started] : started_) {
    if (!started.call.fail || !which(started.call)) continue;
    ++count;
    std::exchange(started.call.fail, nullptr)(why);
    TurnPtr turn = started.turn.lock();
    if (turn == nullptr || turn->service_ == nullptr) continue;
    // O2: a cancelled change would be answered before its outcome is known. Without a session it was not sent yet.
    const bool harmless = started.call.kind == Kind::read || started.call.kind == Kind::wait ||
                          turn->service_->session_state() == SessionState::opening;
    if (harmless) cancelled.push_back(std::move(turn));
  }
  for (const TurnPtr& turn : cancelled) turn->service_->cancel(turn->step_);
  return count + drop(which, why);
}

size_t Line::drop(const Which& which, const CallError& why) {
  size_t count = 0;
  for (Call& call : std::exchange(waiting_, {})) {
    if (which(call)) {
      ++count;
      call.fail(why);
    } else {
      waiting_.push_back(std::move(call));
    }
  }
  if (count != 0 && waiting()) executor_.post(alive_.guard([this] { advance(); }));
  return count;
}

}  // namespace conclave::chubby
