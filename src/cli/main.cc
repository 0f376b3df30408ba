// The program `conclave`. What it can do is in commands/ and programs/; docs/tools.md is the manual.
#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstdlib>
#include <fmt/format.h>
#include <signal.h>
#include <string>
#include <string_view>
#include <sys/prctl.h>
#include <unistd.h>
#include <vector>

#include "base/version/version.h"
#include "cli/commands/commands.h"
#include "cli/commands/first_words.h"
#include "cli/manual/completion.h"
#include "cli/manual/describe.h"
#include "cli/manual/help.h"
#include "cli/manual/questions.h"
#include "cli/programs/programs.h"
#include "os/process/own_program.h"

namespace {

using namespace conclave::cli;

// A page fault costs microseconds, on virtual machines several, and the load generator should not wait for them. The
// allocator (mimalloc) reads what it is to do before main(). So the process begins once more, as itself with the same
// arguments, unless the environment says something about huge pages already; it is the same process to everybody else.
// If that cannot be done it goes on without. Returns whether the environment asks for them only now.
bool ask_for_huge_pages() {
  static constexpr const char* kHugePages = "MIMALLOC_LARGE_OS_PAGES";
  return std::getenv(kHugePages) == nullptr && setenv(kHugePages, "1", 0) == 0;
}

// ps, pgrep and top show a process that was started through /proc/self/exe, as above and by `conclave dev`, as "exe".
void take_own_name() {
  char name[16] = {};
  prctl(PR_GET_NAME, name);
  if (std::string_view(name) == "exe") prctl(PR_SET_NAME, program_invocation_short_name);
}

int answer(const CLI::App& app, char** argv) {
  CommandText program = describe(app);
  for (CommandText& command : program.commands) {
    command.has_page = !is_program_command(command.name);
    // CLI11 does not know them, and the man page has them from the help.
    if (command.name != "shell" || argv[1] != kCompleteWord) continue;
    command.commands = describe_shell_commands();
    command.arguments = {{.names = {"servers"}}};
  }
  return answer_question(program, argv);
}

}  // namespace

int main(int argc, char** argv) {
  take_plain_words(argc, argv);
  const std::string_view name = argc > 1 ? argv[1] : "";
  if (name == "bench" && ask_for_huge_pages()) conclave::os::ProgramStart("", argv).exec();
  take_own_name();
  if (is_program_command(name)) return become_program(name, argc, argv);
  const bool asked = is_question(argc, argv);
  if (asked && name == kCompleteWord) {
    const std::vector<std::string> words = typed_words(argv[2]);
    if (words.size() > 2 && is_program_command(words[1])) return become_program(words[1], argc, argv);
  }
  if (asked && name == kManualWord && !run_built_in_programs(argc, argv)) return 1;
  // A peer or a pipe that goes away is an error of the write, not the end of the program.
  signal(SIGPIPE, SIG_IGN);

  // What follows `--` of a command that runs another one is not ours to understand.
  std::vector<std::string> behind;
  for (int i = 2; (name == "lock" || name == "elect") && i < argc; ++i) {
    if (std::string_view(argv[i]) != "--") continue;
    behind.assign(argv + i + 1, argv + argc);
    argc = i;
  }

  CLI::App app(
      "Conclave: a coordination service with ZooKeeper's protocol and a lock service, on Multi-Paxos, Raft or Zab",
      "conclave");
  app.set_version_flag("--version,-V", "conclave " + conclave::build_name());
  app.require_subcommand(1);
  app.footer("conclave help COMMAND describes a command. CONCLAVE_SERVERS=HOST,... sets the replicas for all of them.");
  prepare_help(app);
  int exit_code = 0;
  add_server_command(app, &exit_code);
  add_dev_command(app, &exit_code);
  add_shell_command(app, &exit_code);
  add_status_command(app, &exit_code);
  add_why_command(app, &exit_code);
  add_member_command(app, &exit_code);
  add_backup_command(app, &exit_code);
  add_recover_command(app, &exit_code);
  add_migrate_command(app, &exit_code);
  add_subtree_commands(app, &exit_code);
  add_journal_command(app, &exit_code);
  add_snapshot_command(app, &exit_code);
  add_chubby_file_commands(app, &exit_code);
  add_chubby_lock_commands(app, behind, &exit_code);
  add_chubby_watch_commands(app, &exit_code);
  add_group_command(app, &exit_code);
  add_dns_command(app, &exit_code);
  add_agent_commands(app, &exit_code);
  add_user_command(app, &exit_code);
  add_completion_command(app, &exit_code);
  for (const ProgramCommand& command : kProgramCommands) app.add_subcommand(command.name, command.what);
  if (asked) return answer(app, argv);
  if (const auto refused = refuse_unknown_command(app, argc, argv)) return *refused;
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : kExitUsage;
  }
  return exit_code;
}
