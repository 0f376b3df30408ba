// Connects the code of client/rollout to a real process: events go to standard output, problems to standard error.
// Loop thread only.
#pragma once

#include <string>
#include <string_view>

#include "admin/session/cell_run.h"
#include "client/rollout/context.h"

namespace conclave::cli {

class RolloutTerminal : public rollout::Context {
 public:
  explicit RolloutTerminal(CellRun& run) : Context(run.world().env(), run.service()), run_(run) {}

  // A line with the time. With --json it also has the name of the event, and the version if that is not empty.
  void tell(std::string_view event, std::string_view version, std::string_view text) override;
  void complain(std::string_view text) override;
  std::string describe(std::string_view node, const chubby::CallError& error) const override {
    return Run::text_of(node, error) + run_.hint(error);
  }
  void reached() override { run_.reached(); }
  void finish(rollout::Ending ending) override;
  bool finished() const override { return run_.finished(); }

 protected:
  CellRun& run() const { return run_; }

 private:
  CellRun& run_;
};

}  // namespace conclave::cli
