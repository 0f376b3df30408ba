#include <fmt/format.h>
#include <string>
#include <utility>

#include "admin/maintenance/change.h"
#include "admin/member/arguments.h"
#include "base/server_number.h"
#include "cli/command/command_line.h"

namespace conclave::cli {
namespace {

using state::CellChange;
using state::RepairPolicy;

constexpr char kAuthExample[] = "--auth digest:super:PASSWORD";

struct MaintenanceArguments : ConnectionArguments {
  Duration replace_after{0}, stable_for{0};
  Duration pause = Duration::seconds(3600);
  int64_t id = 0;
  std::string mark;
  bool yes = false;
};

std::pair<CommandLine*, MaintenanceArguments*> add_part(CommandLine* parent, const char* name, const char* help) {
  CommandLine* part = parent->add_subcommand(name, help);
  auto* arguments = part->make<MaintenanceArguments>();
  add_connection_options(part, arguments, Duration::seconds(30), "30s");
  part->example = kAuthExample;
  return {part, arguments};
}

void add_time(CommandLine* command, std::string_view name, Duration& target, std::string_view help) {
  command->add_option(name, target, help)->range(RepairPolicy::kTimeMin.ms(), RepairPolicy::kTimeMax.ms());
}

int run(const MaintenanceArguments& arguments, const CellChange& change, const std::string& done) {
  const auto options = read_options(arguments);
  if (!options) return refuse(options.error());
  const auto changed = change_cell(*options, change, change.marks.empty() ? std::nullopt : std::optional(arguments.id));
  if (!changed) return exit_status(changed);
  if (!invocation().json) print_note("{}\n", done);
  print_json_result(JsonObject().text("done", done));
  return 0;
}

void add_enable(CommandLine* repair) {
  const auto [command, arguments] = add_part(repair, "enable", "let the master repair the membership");
  add_time(command, "--replace-after", arguments->replace_after,
           "downtime after which a spare replaces a non-witness voter (initially 5m)");
  add_time(command, "--stable-for", arguments->stable_for,
           "time for which a replica must be healthy before it gets a vote (initially 10s)");
  command->run = [arguments] {
    const auto if_given = [](Duration time) { return time == Duration{0} ? std::nullopt : std::optional(time); };
    return run(*arguments,
               {.enabled = true,
                .replace_after = if_given(arguments->replace_after),
                .stable_for = if_given(arguments->stable_for)},
               "automatic repair is enabled");
  };
}

void add_mark(CommandLine* repair) {
  const auto [command, arguments] = add_part(repair, "mark", "mark an observer as a spare or as a learner");
  command->add_option("id", arguments->id, "ID of the observer")->required()->value_name("ID");
  command
      ->add_option("mark", arguments->mark,
                   "automatic repair replaces lost voters with spares and promotes healthy learners")
      ->required()
      ->choices({"spare", "learner", "none"});
  command->example = fmt::format("4 spare {}", kAuthExample);
  command->run = [arguments] {
    const state::Mark mark = arguments->mark == "spare"     ? state::Mark::spare
                             : arguments->mark == "learner" ? state::Mark::learner
                                                            : state::Mark::none;
    return run(*arguments, {.marks = {{replica_id_of(arguments->id), mark}}},
               fmt::format("replica {} is {}", arguments->id,
                           mark == state::Mark::none ? "an ordinary observer" : "a " + arguments->mark));
  };
}

}  // namespace

void declare_repair(CommandLine* command) {
  command->footer =
      "docs/operate/repair.md explains automatic repair. `conclave why repair` shows what it has done. Exit codes: 0 "
      "done; 1 failed; 2 bad arguments.";
  add_enable(command);
  const auto [disable, of_disable] = add_part(command, "disable", "turn automatic repair off");
  disable->run = [arguments = of_disable] {
    return run(*arguments, {.enabled = false}, "automatic repair is disabled");
  };

  const auto [pause, of_pause] = add_part(command, "pause", "suspend automatic repair during maintenance");
  add_time(pause, "--for", of_pause->pause, "resume after this time (default 1h)");
  pause->run = [arguments = of_pause] {
    return run(*arguments, {.pause = arguments->pause},
               "automatic repair is paused for " + state::duration_text(arguments->pause));
  };
  const auto [resume, of_resume] = add_part(command, "resume", "end a pause of automatic repair");
  resume->run = [arguments = of_resume] {
    return run(*arguments, {.pause = Duration{0}}, "automatic repair has resumed");
  };
  add_mark(command);
}

void declare_upgrade(CommandLine* command) {
  command->footer = "docs/operate/upgrades.md explains upgrades. Exit codes: 0 done; 1 failed; 2 bad arguments.";
  const auto [finalize, arguments] =
      add_part(command, "finalize", "enable this release's data format, which makes a rollback impossible");
  finalize->add_flag("--yes", arguments->yes, "do not ask for confirmation");
  finalize->run = [arguments] {
    if (!arguments->yes) print_note("A finalized cell cannot be rolled back to an earlier release. Finalize? [y/N] ");
    if (!arguments->yes && !answered_yes()) return refuse("nothing was changed", kExitFailed);
    return run(*arguments, {.format = kNewestDataFormat, .finalizes = true}, "the cell is finalized");
  };
}

}  // namespace conclave::cli
