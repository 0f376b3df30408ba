// Runs the user's command under locks that have been acquired, and only for as long as they are certain to be held.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "admin/chubby/job/held_command.h"
#include "admin/session/cell_run.h"

namespace conclave::cli {

// What becomes of the command while the session is in jeopardy: the lock may have been lost, or not.
enum class InJeopardy { go_on, pause, stop };

inline constexpr Duration kCleanUpTime = Duration::seconds(5);

struct HoldOptions {
  std::vector<std::string> names;  // of the files that are locked; not empty
  InJeopardy in_jeopardy = InJeopardy::pause;
  // From TERM to KILL, when the lock is lost, and for processes that outlive a stopped command. Without it, a job is
  // killed before another one can get its lock.
  std::optional<Duration> kill_after;
  Duration lock_delay;
  bool is_service = false;  // While it waits, it ignores the signals that are meant for its job, such as SIGHUP.
};

struct HeldLock {
  std::string name;
  chubby::Acquired acquired;
};

class Holder final : private JobListener {
 public:
  // `give_up` is called when the job has ended with the locks held. The session ends after the calls that it makes.
  Holder(CellRun& run, HoldOptions options, Supervisor supervisor, std::function<void()> give_up);

  void start(const std::vector<HeldLock>& locks);
  // Both stop the job. REQUIRES: started().
  void removed(const std::string& name);
  void evicted(const std::string& name);
  // Ends the run with this code, before the job has started.
  void stop(int code);

  bool started() const { return started_; }
  bool over() const { return over_; }
  // All names, for messages.
  std::string names() const;

 private:
  Instant now() const { return run_.world().env().clock.now(); }
  Instant safe_until() const;
  void follow_lease();
  void lose_session(const std::string& why);
  void lost(const std::string& name, const std::string& why, Instant kill_at);
  Instant kill_time(Instant successor_from) const;
  void on_session(chubby::SessionEvent event);
  void on_signal(int number);
  // JobListener
  void on_paused(bool is_paused) override;
  void on_abandoned() override;
  void on_warning(const std::string& text) override { run_.complain(text); }
  void on_exit(int code) override;

  CellRun& run_;
  HoldOptions options_;
  const std::function<void()> give_up_;
  HeldCommand command_;
  chubby::Timer lease_timer_;
  Instant deadline_{0};  // that the job has
  bool started_ = false;
  bool paused_ = false;
  bool lost_ = false;
  bool over_ = false;
};

}  // namespace conclave::cli
