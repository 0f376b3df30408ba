#include "frontend/etcd/calls/long_answers.h"

#include <utility>

namespace conclave::frontend::etcd {
namespace {

constexpr size_t kJobBytes = 1024;
constexpr size_t kSmallScratchBytes = 16 << 10;  // is not worth waiting for

void end_call(Call& call, api::Status status, const LongAnswer& answer) {
  if (!status.ok()) status.text += answer.note;
  call.finish(status);
}

}  // namespace

struct LongAnswers::Running {
  CallPtr call;
  LongAnswer answer;
  env::Job job;
  Instant last_progress;
  bool is_admitted = false;
  bool is_prepared = false;
};

LongAnswers::LongAnswers(Cell& cell) : cell_(cell), memory_(cell.context().executor.memory(), env::Use::responses) {}
LongAnswers::~LongAnswers() = default;

void LongAnswers::send(CallPtr call, LongAnswer answer) {
  if (answer.note.empty() && !has_room_for(*call)) return call->finish(api::Trouble::too_many_requests);
  call->has_outcome = true;
  constexpr size_t kCostOfExtent = 25 * cost::kUpdate;  // The keys were counted to find the scratch space.
  if (answer.scratch_bytes > 0) cell_.context().executor.jobs().charge(kCostOfExtent);
  if (answer.scratch_bytes <= kSmallScratchBytes) answer.bytes += std::exchange(answer.scratch_bytes, 0);
  bytes_ += answer.bytes += kJobBytes;
  const uint64_t number = ++last_number_;
  const std::string_view name = answer.name;
  const auto step = [this, number](Budget& budget) { return this->step(number, budget); };
  auto& running = running_[number];
  running.reset(new Running{
      std::move(call), std::move(answer), {cell_.context().executor, name, step}, cell_.context().clock.now()});
  running->is_admitted = running->answer.scratch_bytes == 0;
  running->job.wake();
  if (!running->is_admitted) waiting_.insert(number);
  admit();
}

void LongAnswers::work(CallPtr call, std::string_view name, keys::Pin pin, size_t bytes,
                       std::move_only_function<bool(Budget&)> step) {
  send(std::move(call), {.name = name, .pin = std::move(pin), .bytes = bytes, .prepare = std::move(step)});
}

void LongAnswers::admit() {
  for (; !waiting_.empty(); waiting_.erase(waiting_.begin())) {
    Running& next = *running_.at(*waiting_.begin());
    if (scratch_bytes_ > 0 && scratch_bytes_ + next.answer.scratch_bytes > bytes_max()) break;
    scratch_bytes_ += next.answer.scratch_bytes;
    next.is_admitted = true;
    next.last_progress = cell_.context().clock.now();
    next.job.wake();
  }
  memory_.set(bytes_ + scratch_bytes_);
}

env::Progress LongAnswers::step(uint64_t number, Budget& budget) {
  Running& running = *running_.at(number);
  if (LongAnswer& answer = running.answer; answer.grown_bytes) {
    bytes_ -= std::exchange(answer.bytes, kJobBytes + answer.grown_bytes());
    bytes_ += answer.bytes;
  }
  const auto progress = advance(running, budget);
  if (progress && *progress != env::Progress::done) return *progress;
  if (running.answer.message || running.answer.send_next || !progress)
    end_call(*running.call, progress ? api::Status() : progress.error(), running.answer);
  // Freeing the answer takes time too, and many calls can end together when their client leaves.
  budget.spend(running.is_admitted ? (running.answer.bytes + running.answer.scratch_bytes) / 4 : 0);
  bytes_ -= running.answer.bytes;
  if (running.is_admitted) scratch_bytes_ -= running.answer.scratch_bytes;
  waiting_.erase(number);
  running_.erase(number);
  admit();
  return env::Progress::done;
}

std::expected<env::Progress, api::Status> LongAnswers::advance(Running& running, Budget& budget) {
  LongAnswer& answer = running.answer;
  if (!running.call->is_open()) return env::Progress::done;
  if (!cell_.may_keep(answer.pin, *running.call)) return std::unexpected(status_of(api::Trouble::timed_out));
  if (!running.is_admitted) return env::Progress::blocked;
  const Instant now = cell_.context().clock.now();
  if (!running.is_prepared) {
    const auto prepared = answer.prepare(budget);
    if (!prepared) return std::unexpected(api::status_of(prepared.error()));
    if (!*prepared) return env::Progress::more;
    running.is_prepared = true;
    running.last_progress = now;
  }
  if (!answer.message && !answer.send_next) return env::Progress::done;
  const auto progress = answer.message               ? answer.message->step(budget)
                        : running.call->is_blocked() ? env::Progress::blocked
                                                     : env::done_if(answer.send_next(budget));
  if (!progress) return std::unexpected(api::status_of(progress.error()));
  if (*progress != env::Progress::blocked || !running.call->is_blocked(0)) running.last_progress = now;
  const bool is_in_the_way = (answer.scratch_bytes > 0 && !waiting_.empty()) || bytes_ > bytes_max() / 2;
  if (is_in_the_way && now - running.last_progress > cell_.settings().limits.stall_timeout) {
    cell_.note_slow_reader(*running.call);
    return std::unexpected(status_of(api::Trouble::timed_out));
  }
  return *progress;
}

}  // namespace conclave::frontend::etcd
