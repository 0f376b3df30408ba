#include "admin/rollout/commands.h"

#include <csignal>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "admin/rollout/state_text.h"
#include "admin/rollout/terminal.h"
#include "client/rollout/nodes.h"
#include "client/rollout/reports.h"

namespace conclave::cli {
namespace {

using chubby::Outcome;
using rollout::Ending;

class RolloutRun final : public RolloutTerminal {
 public:
  RolloutRun(CellRun& cell, const std::string& directory)
      : RolloutTerminal(cell), path_(rollout::node_in(directory, rollout::kTargetName)), reports_(*this, directory) {}

  void control(rollout::ControlOptions options) {
    is_rollback_ = options.back;
    run().world().on_signal({SIGINT, SIGTERM}, [this](int) { control_->interrupt(); });
    control_ = rollout::Control::start(*this, std::move(options));
  }

  // Prints the state, and ends the run.
  void show(Ending ending) {
    service().open(path_, {}, [this, ending](const Outcome<chubby::Opened>& opened) {
      if (!opened) return run().fail(path_, opened.error());
      service().get_contents(opened->handle, [this, ending](const Outcome<chubby::Contents>& there) {
        if (!there) return run().fail(path_, there.error());
        const auto target = rollout::parse_target(there->contents);
        if (target) return show_with_reports(*target, ending);
        complain(fmt::format("{}: {}", path_, target.error().message));
        RolloutTerminal::finish(Ending::failed);
      });
    });
  }

  // The standard output of --back is the state alone, because programs parse it.
  void tell(std::string_view event, std::string_view version, std::string_view text) override {
    if (!is_rollback_) return RolloutTerminal::tell(event, version, text);
    if (event == "unconfirmed" || event == "waiting") complain(text);
    has_result_ = event == "unconfirmed" || event == "gone_back";
  }

  void finish(Ending ending) override {
    if (std::exchange(has_result_, false)) return show(ending);
    RolloutTerminal::finish(ending);
  }

 private:
  void show_with_reports(const rollout::Target& target, Ending ending) {
    reports_.read([this, target, ending](const Outcome<std::vector<rollout::Report>>& reports) {
      if (!reports) return run().fail(reports_.name(), reports.error());
      run().print(run().json() ? state_json(target, *reports) : state_text(target, *reports));
      RolloutTerminal::finish(ending);
    });
  }

  const std::string path_;
  rollout::Reports reports_;
  bool is_rollback_ = false;
  bool has_result_ = false;  // of the rollback
  std::unique_ptr<rollout::Control> control_;
};

}  // namespace

std::shared_ptr<void> start_rollout(CellRun& run, rollout::ControlOptions options) {
  auto command = std::make_shared<RolloutRun>(run, options.directory);
  command->control(std::move(options));
  return command;
}

std::shared_ptr<void> show_rollout(CellRun& run, const std::string& directory) {
  auto command = std::make_shared<RolloutRun>(run, directory);
  command->show(Ending::done);
  return command;
}

}  // namespace conclave::cli
