// The runs that the page has begun: two at once, others wait their turn. A finished one is kept for a while, so that
// whoever asks for it twice gets it. Safe from any thread.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>
#include <vector>

#include "sim/lab/job.h"

namespace conclave::cli::lab {

class Runs {
 public:
  static constexpr size_t kAtOnce = 2;
  static constexpr size_t kWaitingMax = 16;
  static constexpr size_t kKeptMax = 16;  // and so many bytes of them, but for the last one:
  static constexpr size_t kKeptBytesMax = 128 << 20;

  using Simulate = std::function<Outcome(const Job&, const std::stop_token&)>;
  explicit Runs(Simulate simulate);
  ~Runs();  // stops those that are under way
  Runs(const Runs&) = delete;
  Runs& operator=(const Runs&) = delete;

  // Its number; nothing: too many wait already.
  std::optional<uint64_t> begin(Job job);

  struct Found {
    bool known = false;                      // not one that was never begun, or is not kept any more
    std::shared_ptr<const Outcome> outcome;  // null: not yet
  };
  Found find(uint64_t run) const;

 private:
  void work(const std::stop_token& stop);
  void keep(uint64_t run, Outcome outcome);

  const Simulate simulate_;
  mutable std::mutex mutex_;  // guards what is below, but for the threads
  std::condition_variable_any changed_;
  uint64_t last_ = 0;
  std::deque<std::pair<uint64_t, Job>> waiting_;
  std::map<uint64_t, std::shared_ptr<const Outcome>> runs_;  // null: it waits, or is under way
  std::deque<uint64_t> finished_;                            // the oldest first
  size_t kept_bytes_ = 0;
  std::vector<std::jthread> threads_;
};

}  // namespace conclave::cli::lab
