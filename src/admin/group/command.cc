#include <string>

#include "admin/group/group.h"
#include "admin/session/cell_arguments.h"
#include "cli/command/command_line.h"

namespace conclave::cli {
namespace {

constexpr char kGroupCodes[] =
    "Exit codes: 0 done; 1 the request was refused, or a group is missing or invalid; 2 bad arguments; 3 the cell did "
    "not answer or refused the session.";

}  // namespace

void declare_group(CommandLine* group) {
  const auto add = [group](const std::string& name, const std::string& what) {
    CommandLine* command = group->add_subcommand(name, what);
    command->footer = kGroupCodes;
    return command;
  };

  CommandLine* list = add("list", "list the groups, and how many members each has");
  list->run = [=, cell = add_cell_arguments(list)] { return run_with(*cell, run_group_list); };

  CommandLine* show = add("show", "show the members of a group, with their addresses");
  auto* shown = show->make<std::string>();
  show->add_option("name", *shown, "name of the group, or its path /groups/NAME")->required()->value_name("NAME");
  show->example = "prices";
  show->run = [=, cell = add_cell_arguments(show)] {
    return run_with(*cell, [&](CellRun& run) { run_group_show(run, *shown); });
  };

  CommandLine* forget = add("forget", "reset a group whose members are permanently lost, discarding their state");
  auto* options = forget->make<ForgetGroupOptions>();
  forget->add_option("name", options->name, "name of the group, or its path /groups/NAME")
      ->required()
      ->value_name("NAME");
  forget->add_flag("--yes", options->yes, "do not ask for confirmation");
  forget->add_flag("--force,-f", options->force, "reset the group even if a member still answers or has a session");
  forget->example = "prices";
  forget->run = [=, cell = add_cell_arguments(forget)] {
    CellOptions found;
    const int code = cell_options(*cell, &found);
    return code != 0 ? code : forget_group(found, *options);
  };
}

}  // namespace conclave::cli
