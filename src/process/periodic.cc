#include "process/periodic.h"

#include "base/log.h"

namespace conclave::process {
namespace {

class Rounds {
 public:
  Rounds(Process& process, Duration interval, const std::function<Round()>& work)
      : process_(process), interval_(interval), work_(work) {}

  std::optional<int> run() {
    process_.on_stop([this] {
      stopping_ = true;
      if (!working_) process_.finish();
    });
    process_.on_readiness([this] { return last_.problem; });
    process_.on_metrics([this] {
      return std::vector{counter("rounds", rounds_, "Completed runs of the periodic task"),
                         counter("rounds_failed", failed_, "Failed runs of the periodic task"),
                         gauge("last_success_timestamp_seconds", last_success_s_,
                               "Unix time at which the periodic task last finished successfully")};
    });
    begin_round();
    process_.run();
    return last_.exit_code;
  }

 private:
  void begin_round() {
    if (stopping_) return;
    working_ = true;
    process_.world().env().journal_worker.submit([this] { current_ = work_(); }, [this] { end_round(); });
  }

  void end_round() {
    working_ = false;
    if (!current_.problem.empty() && current_.problem != last_.problem)
      log::error("process", "a run of the periodic task failed", {{"reason", current_.problem}});
    last_ = current_;
    ++rounds_;
    if (last_.problem.empty()) {
      last_success_s_ = static_cast<uint64_t>(process_.world().env().clock.wall_ms() / 1'000);
    } else {
      ++failed_;
    }
    if (stopping_ || last_.exit_code) return process_.finish();
    process_.world().loop().schedule(interval_, [this] { begin_round(); });
  }

  Process& process_;
  const Duration interval_;
  const std::function<Round()>& work_;
  Round current_;  // belongs to the worker while working_ is true
  Round last_{.problem = "the periodic task has not finished its first run"};
  uint64_t rounds_ = 0, failed_ = 0, last_success_s_ = 0;
  bool working_ = false, stopping_ = false;
};

}  // namespace

std::optional<int> run_periodically(Process& process, Duration interval, const std::function<Round()>& work) {
  return Rounds(process, interval, work).run();
}

}  // namespace conclave::process
