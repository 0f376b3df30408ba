// The follower, as `conclave-swarm follow` and the simulator run it: reads the target, carries out what
// client/rollout/core/follower.h decides, and reports the result. Loop thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "client/rollout/contents/holdings.h"
#include "client/rollout/contents/manifests.h"
#include "client/rollout/context.h"
#include "client/rollout/core/follower.h"
#include "client/rollout/report_file.h"
#include "client/rollout/seeds.h"
#include "client/rollout/watched.h"

namespace conclave::rollout {

// The user's command while it runs. Destroying it kills it.
class Command {
 public:
  // `content` is a path. `on_exit` is called from the loop with the exit code, and may destroy the command.
  using Start = std::function<Result<std::unique_ptr<Command>>(const std::string& version, const std::string& content,
                                                               std::function<void(int)> on_exit)>;

  virtual ~Command() = default;
  // Asks it to exit, and kills it after `timeout`.
  virtual void end(Duration timeout) = 0;
};

class Follower {
 public:
  struct Options {
    std::string directory;
    std::string machine;
    size_t keep = 1;
    Command::Start start_command = nullptr;  // null: there is no command
    Manifests::Parse parse_manifest = nullptr;
  };

  Follower(Context& context, Options options);

  // Errors: those of Holdings::open.
  Result<> begin(Holdings::Parts parts);
  // Stops the command, withdraws the report and ends the process. A second call ends it at once.
  void leave();

 private:
  const Store& store() const { return holdings_->store(); }
  void on_target();
  void update();
  Manifests::ByVersion available_manifests();
  void save_manifests();
  Machine machine() const;
  void link(const std::string& id);
  void run_command();
  void on_exit(const std::string& version, int code);
  void retry_later(const std::string& why);
  // Empty: the linked content is not known.
  std::string linked_version(const Machine& machine) const;
  Report report(const Machine& machine) const;
  void withdraw();

  Context& context_;
  const Options options_;
  WatchedFile file_;
  Seeds seeds_;
  Manifests manifests_;
  ReportFile report_file_;
  Target target_;
  std::string revision_;            // of the file that target_ is from
  Manifests::ByVersion saved_;      // on the disk
  Manifests::ByVersion available_;  // of the versions that target_ names
  std::unique_ptr<Holdings> holdings_;
  std::unique_ptr<Command> command_;  // null: none runs
  std::string command_error_;         // of its last run since the link moved
  bool stopping_ = false;             // it has been told to end
  bool leaving_ = false;
  Instant retry_at_;
  Duration pause_;
};

}  // namespace conclave::rollout
