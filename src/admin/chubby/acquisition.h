// `conclave lock` and `conclave elect` up to the start of the job: they acquire the locks one after the other, in the
// order that all clients use.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "admin/chubby/holding.h"
#include "admin/chubby/once_per.h"

namespace conclave::cli {

struct LockOptions {
  HoldOptions hold;
  bool parents = false;  // makes the directories that are missing above the files
  bool shared = false;
  bool attempt = false;              // only if it is free now
  std::optional<Duration> patience;  // until it is got, the cell included
  // Each of these needs exactly one exclusive lock.
  std::string identity;  // of a candidate in an election; empty: this is no election
  Duration once_per;     // 0: the job always runs
};

// REQUIRES: lives until the run is over.
class Acquisition {
 public:
  Acquisition(CellRun& run, const LockOptions& options, Supervisor supervisor);

 private:
  // Returns a completion that calls `then` with the result, or handles the error.
  template <class T, class Then>
  chubby::Completion<T> step(const std::string& name, Then then);
  void make_next_parents(size_t next);
  void open_next();
  void acquire();
  void start_job();
  void on_event(const std::string& name, const chubby::Event& event);
  void report_primary();
  void read_cell_clock();
  // Returns the schedule if the job is due. Otherwise it ends the run.
  std::optional<OncePer> schedule_if_due(const chubby::Contents& contents);
  void failed(const std::string& name, const chubby::CallError& error);
  void start_again(const std::string& name, std::string_view why, Duration delay);
  void close_handles();
  Instant now() const { return run_.world().env().clock.now(); }

  CellRun& run_;
  const LockOptions options_;
  Holder holder_;
  std::vector<chubby::LockName> locks_;
  std::vector<chubby::HandleId> handles_;  // of the first of them
  std::vector<HeldLock> held_;
  uint64_t round_ = 0;                 // counts the calls of start_again()
  std::optional<int64_t> invoked_ms_;  // the cell's time when this command first reached it
  Instant invoked_at_{0};              // the same moment on our clock
  chubby::Timer report_timer_{run_.executor()};
  std::string primary_;  // as last reported
};

}  // namespace conclave::cli
