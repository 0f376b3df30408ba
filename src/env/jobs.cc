#include "env/jobs.h"

#include <utility>

namespace conclave::env {

struct Job::State {
  std::string_view name;
  Step step;
  Lane lane;
  bool is_queued = false;
  TimerId poll = 0;
  Duration pause{0};  // before the last poll
};

Job::Job(Executor& executor, std::string_view name, Step step, Lane lane)
    : jobs_(executor.jobs()), state_(std::make_shared<State>(State{name, std::move(step), lane})) {}

void Job::wake() {
  jobs_.enqueue(state_);
}

void Job::run_now() {
  Jobs& jobs = jobs_;
  const std::shared_ptr<State> state = state_;  // the step may destroy *this
  jobs.settle(state, jobs.within_turn(std::ref(state->step)), /*has_worked=*/true);
}

void Jobs::enqueue(const State& job) {
  if (std::exchange(job->is_queued, true)) return;
  queues_[std::to_underlying(job->lane)].push_back(job);
  post_turn();
}

void Jobs::settle(const State& job, Progress progress, bool has_worked) {
  if (job->poll != 0) executor_.cancel(std::exchange(job->poll, 0));
  if (has_worked) job->pause = {};
  if (progress == Progress::more) enqueue(job);
  if (progress != Progress::blocked) return;
  job->pause = std::min(Duration::micros(job->pause.us * 5 / 4 + 1000), Duration::millis(100));
  job->poll = executor_.schedule(job->pause, [this, weak = std::weak_ptr(job)] {
    if (const State alive = weak.lock()) enqueue(alive);
  });
}

void Jobs::post_turn() {
  if (std::exchange(is_posted_, true)) return;
  executor_.post([this] {
    is_posted_ = false;
    for (size_t lane = 0; lane < kSlices.size(); ++lane) run(static_cast<Lane>(lane));
  });
}

void Jobs::run(Lane lane) {
  auto& queue = queues_[std::to_underlying(lane)];
  for (; !queue.empty() && left_in(lane) > 0; spent_[std::to_underlying(lane)] += cost::kUpdate) {
    const State job = queue.front().lock();
    queue.pop_front();
    if (job == nullptr) continue;
    job->is_queued = false;
    const Activity activity(executor_, job->name);
    const int64_t before = left_in(lane);
    const Progress progress = within_lane(lane, std::ref(job->step));
    settle(job, progress, left_in(lane) != before);
  }
  if (!queue.empty()) post_turn();
}

}  // namespace conclave::env
