#include "sim/lab/runs.h"

#include <utility>

namespace conclave::cli::lab {

Runs::Runs(Simulate simulate) : simulate_(std::move(simulate)) {
  for (size_t i = 0; i < kAtOnce; ++i) {
    threads_.emplace_back([this](const std::stop_token& stop) { work(stop); });
  }
}

Runs::~Runs() {
  for (std::jthread& each : threads_) each.request_stop();
  threads_.clear();
}

std::optional<uint64_t> Runs::begin(Job job) {
  const std::lock_guard lock(mutex_);
  if (waiting_.size() >= kWaitingMax) return std::nullopt;
  waiting_.emplace_back(++last_, std::move(job));
  runs_[last_] = nullptr;
  changed_.notify_one();
  return last_;
}

Runs::Found Runs::find(uint64_t run) const {
  const std::lock_guard lock(mutex_);
  const auto found = runs_.find(run);
  if (found == runs_.end()) return {};
  return {.known = true, .outcome = found->second};
}

void Runs::work(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (changed_.wait(lock, stop, [this] { return !waiting_.empty(); }) && !stop.stop_requested()) {
    const auto [run, job] = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    Outcome outcome = simulate_(job, stop);
    lock.lock();
    keep(run, std::move(outcome));
  }
}

void Runs::keep(uint64_t run, Outcome outcome) {
  kept_bytes_ += outcome.recording.size();
  runs_[run] = std::make_shared<const Outcome>(std::move(outcome));
  finished_.push_back(run);
  while (finished_.size() > kKeptMax || (finished_.size() > 1 && kept_bytes_ > kKeptBytesMax)) {
    const auto oldest = runs_.find(finished_.front());
    kept_bytes_ -= oldest->second->recording.size();
    runs_.erase(oldest);
    finished_.pop_front();
  }
}

}  // namespace conclave::cli::lab
