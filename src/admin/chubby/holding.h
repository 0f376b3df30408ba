// The commands that hold a lock while a command of the user runs: lock and elect.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "admin/chubby/held_command.h"
#include "admin/session/cell_run.h"

namespace conclave::cli {

// What becomes of the command while the session is in jeopardy: the lock may have been lost, or not.
enum class InJeopardy { go_on, pause, stop };

struct HoldOptions {
  std::vector<std::string> names;    // of the files that are locked; not empty
  std::vector<std::string> command;  // not empty
  bool parents = false;              // makes the directories that are missing above the files
  int64_t lock_delay_ms = 0;
  InJeopardy in_jeopardy = InJeopardy::go_on;
  Duration kill_after = Duration::seconds(5);  // from TERM to KILL, when the lock is lost
};

struct LockOptions {
  HoldOptions hold;
  bool shared = false;
  bool attempt = false;              // only if it is free now
  std::optional<Duration> patience;  // until it is got, the cell included
};

// Keeps the user's command in step with the locks that it is to run under.
class Holder {
 public:
  Holder(CellRun& run, HoldOptions options);

  // `give_up` is called when the command has ended with the lock held; the session ends behind what it asks for.
  void give_up_by(std::function<void()> give_up) { give_up_ = std::move(give_up); }
  // Makes the parents, if that is wanted; then `go`.
  void prepare(std::move_only_function<void()> go);
  // The locks are ours: their names and sequencers, in one order.
  void got(const std::vector<std::string>& names, const std::vector<std::string>& sequencers);
  // One is not any more, or may not be.
  void lost(const std::string& name, const std::string& why);
  // Could not be got.
  void failed(const std::string& name, const chubby::CallError& error);
  // Of all, for people.
  std::string names() const;
  bool over() const { return over_; }
  // The command runs under the lock.
  bool holds() const { return command_ != nullptr && !lost_ && !over_; }
  // Ends the run with this code, before there was a lock.
  void stop(int code);

 private:
  void make_next_parents(size_t next, std::move_only_function<void()> go);
  void on_session(chubby::SessionEvent event);
  void on_signal(int number);
  void on_exit(int code);

  CellRun& run_;
  HoldOptions options_;
  std::function<void()> give_up_;
  std::unique_ptr<HeldCommand> command_;
  bool paused_ = false;
  bool lost_ = false;
  bool over_ = false;
};

// Takes the locks one after the other, in the order of everybody who takes several. REQUIRES: the objects live until
// the run is over.
class LockCommand {
 public:
  LockCommand(CellRun& run, const LockOptions& options);

 private:
  void open_next();
  void acquire(const chubby::LockName& lock);

  CellRun& run_;
  LockOptions options_;
  Holder holder_;
  std::vector<chubby::LockName> locks_;
  std::vector<chubby::HandleId> handles_;  // of the first of them
  std::vector<std::string> sequencers_;    // of those that we have
};

}  // namespace conclave::cli
