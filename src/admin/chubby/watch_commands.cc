#include "admin/chubby/watching.h"
#include "admin/session/cell_arguments.h"
#include "cli/command/command_line.h"

namespace conclave::cli {

void declare_events(CommandLine* events) {
  auto* name = events->make<std::string>();
  events->add_option("name", *name, "path of the node, which need not exist yet")->required()->value_name("NODE");
  events->footer =
      "Exit codes: 0 interrupted; 1 the request was refused, or the node was removed; 2 bad arguments; 3 the cell did "
      "not answer, or the session has expired.";
  auto* events_cell = add_cell_arguments(events);
  events_cell->over_cells = true;
  events->example = "/app/config";
  events->run = [=] { return run_with(*events_cell, [&](CellRun& run) { run_events(run, *name); }); };
}

void declare_locks(CommandLine* locks) {
  locks->footer =
      "Exit codes: 0 done; 1 there is a deadlock; 2 bad arguments; 3 the cell did not answer or refused the session.";
  auto* locks_cell = add_cell_arguments(locks);
  locks->run = [=] { return run_with(*locks_cell, run_locks); };
}

void declare_sessions(CommandLine* sessions) {
  sessions->footer = "Exit codes: 0 done; 2 bad arguments; 3 the cell did not answer or refused the session.";
  auto* sessions_cell = add_cell_arguments(sessions);
  sessions->run = [=] { return run_with(*sessions_cell, run_sessions); };
}

}  // namespace conclave::cli
