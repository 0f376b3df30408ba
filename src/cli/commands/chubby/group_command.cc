#include <memory>
#include <string>

#include "cli/commands/cell_arguments.h"
#include "cli/commands/commands.h"
#include "cli/group/group.h"

namespace conclave::cli {
namespace {

constexpr char kGroupCodes[] =
    "NAME is that of the group, or of its file, /groups/NAME. Exit codes: 0 done; 1 refused, or not found; 2 bad "
    "arguments; 3 the cell did not answer.";

}  // namespace

void add_group_command(CLI::App& app, int* exit_code) {
  CLI::App* group = app.add_subcommand("group", "process groups: list, show, forget one whose members are all lost");
  group->require_subcommand(1);
  const auto add = [group](const std::string& name, const std::string& what) {
    CLI::App* command = group->add_subcommand(name, what);
    command->footer(kGroupCodes);
    return command;
  };
  const auto add_cell = [](CLI::App* command) {
    auto cell = add_cell_arguments(command);
    cell->command = "group " + command->get_name();
    return cell;
  };

  CLI::App* list = add("list", "list the groups, and how many members each has");
  list->callback([exit_code, cell = add_cell(list)] { *exit_code = run_with(*cell, run_group_list); });

  CLI::App* show = add("show", "the members of a group, with their addresses");
  const auto shown = std::make_shared<std::string>();
  show->add_option("name", *shown, "of the group")->required()->type_name("NAME");
  show->callback(
      [=, cell = add_cell(show)] { *exit_code = run_with(*cell, [&](CellRun& run) { run_group_show(run, *shown); }); });

  CLI::App* forget = add("forget", "let a group begin anew, without the state of members that are gone for good");
  const auto options = std::make_shared<ForgetGroupOptions>();
  forget->add_option("name", options->name, "of the group")->required()->type_name("NAME");
  forget->add_flag("--yes", options->yes, "do not ask for confirmation");
  forget->add_flag("--force,-f", options->force, "even if a member still answers at its address, or has a session");
  forget->callback([=, cell = add_cell(forget)] {
    CellOptions found;
    *exit_code = cell_options(*cell, &found);
    if (*exit_code == 0) *exit_code = forget_group(found, *options);
  });
}

}  // namespace conclave::cli
