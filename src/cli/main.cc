// main() of `conclave` and of every conclave-NAME. The programs differ only in their command table (table.h).
#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <fmt/format.h>
#include <poll.h>
#include <string>
#include <string_view>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <unistd.h>
#include <vector>

#include "base/printing/layout.h"
#include "base/version/version.h"
#include "cli/command/parser.h"
#include "cli/manual/completion.h"
#include "cli/manual/describe.h"
#include "cli/manual/help.h"
#include "cli/manual/questions.h"
#include "cli/programs.h"
#include "cli/table.h"
#include "os/process/own_program.h"

namespace conclave::cli {
namespace {

using Words = std::vector<std::string>;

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

const TableRow* find_row(std::string_view name) {
  const auto rows = command_table().rows;
  const auto found = std::ranges::find(rows, name, &TableRow::name);
  return found == rows.end() ? nullptr : &*found;
}

std::string command_name(std::span<const std::string> words) {
  while (json_words(words) > 0) words = words.subspan(json_words(words));
  return words.empty() ? "" : words.front();
}

// Lists all commands. If `wanted` is set, only that command gets its options.
CommandLine declare_program(std::optional<std::string_view> wanted = std::nullopt) {
  CommandLine program{
      .name = "conclave",
      .summary = "Conclave: a coordination service with ZooKeeper's protocol, a lock service and the etcd v3 API"};
  for (const TableRow& row : command_table().rows) {
    CommandLine* command = row.subcommand.empty()
                               ? program.add_subcommand(row.name, row.summary)
                               : program.subcommands.back().add_subcommand(row.subcommand, row.summary);
    if (row.declare != nullptr && wanted.value_or(row.name) == row.name) row.declare(command);
  }
  program.footer =
      "conclave help COMMAND describes a command, with an example. CONCLAVE_SERVERS=HOST,... sets the server addresses "
      "for all commands. Durations and sizes take units, such as 5s or 64MiB.";
  return program;
}

OptionText version_option() {
  return {.names = {"-V", "--version"}, .help = "print the version and exit"};
}

CommandText describe_program(const CommandLine& program, Audience audience = Audience::person) {
  CommandText text = describe(program, audience);
  text.options.push_back(version_option());
  text.options.push_back({.names = {"--json"}, .help = "print JSON; accepted before or after the command name"});
  text.has_page = command_table().only_command.empty();
  for (CommandText& command : text.commands) {
    const TableRow* row = find_row(command.name);
    command.group = row->group;
    command.has_page = row->declare != nullptr;
  }
  return text;
}

int complete(const std::string& line, char** argv) {
  const Words typed = typed_words(line);
  const std::string_view own = command_table().only_command;
  const TableRow* row =
      typed.size() > 2 ? find_row(command_name(std::span(typed).subspan(1, typed.size() - 2))) : nullptr;
  if (own.empty() && row != nullptr && row->declare == nullptr) return become_program(*row, argv);
  const CommandText program = describe_program(declare_program(), Audience::completion);
  const bool by_own_name = !own.empty() && typed.front().ends_with(fmt::format("-{}", own));
  fmt::print("{}", to_string(complete_line(
                       by_own_name ? *std::ranges::find(program.commands, own, &CommandText::name) : program, line)));
  return 0;
}

bool examples_parse(const CommandText& command, const std::string& path) {
  bool good = true;
  if (command.example) {
    Words words = typed_words(path + " " + *command.example);
    std::erase(words, "");
    CommandLine program = declare_program(words.front());
    const Parsed parsed = parse(program, words);
    good = parsed.error.empty();
    fmt::print("{} {}: {}\n", parsed.path, *command.example, good ? "ok" : parsed.error);
  }
  for (const CommandText& below : command.commands) good = examples_parse(below, path + " " + below.name) && good;
  return good;
}

size_t screen_width() {
  winsize size{};
  const bool known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
  return known ? std::max<size_t>(size.ws_col, kScreenWidth / 2) : kScreenWidth;
}

// `conclave get /a` is a common mistake for `conclave shell get /a`.
bool is_shell_command(const std::string& word) {
  const CommandLine program = declare_program("shell");
  const auto& commands = std::ranges::find(program.subcommands, "shell", &CommandLine::name)->subcommands;
  return std::ranges::find(commands, word, &CommandLine::name) != commands.end();
}

int run_command(const std::string& name, const Words& words) {
  CommandLine program = declare_program(name);
  Parsed parsed = parse(program, words);
  invocation().name = parsed.path;
  const bool at_top = parsed.command == &program;
  if (parsed.wants_help) {
    CommandText text = at_top ? describe_program(program) : describe(*parsed.command);
    if (parsed.command->name == command_table().only_command) text.options.push_back(version_option());
    print_text(parsed.error.empty() ? stdout : stderr, help_text(text, parsed.path, screen_width()));
    return parsed.error.empty() ? 0 : kExitUsage;
  }
  if (parsed.error.empty()) return parsed.command->run();
  if (at_top && is_shell_command(name))
    parsed.error = fmt::format("there is no command \"{0}\": did you mean conclave shell {0}?", name);
  return refuse(fmt::format("{}\nRun {} --help for more.", parsed.error, parsed.path));
}

// fmt throws if it cannot write, as after `| head` or on a full disk. That is no reason for a core dump.
void exit_cleanly_if_output_fails() {
  static const std::terminate_handler usual = std::set_terminate([] {
    if (std::ferror(stdout) == 0) return usual();
    if (errno == EPIPE) std::_Exit(128 + SIGPIPE);
    std::perror("conclave: cannot write the output");
    std::_Exit(1);
  });
}

// A reader that closes its pipe early, as `head` does, has lost nothing.
bool has_lost_output() {
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return false;
  pollfd output{.fd = STDOUT_FILENO, .events = 0, .revents = 0};
  return poll(&output, 1, 0) == 0;  // It reports only that either end is closed.
}

// Called as `etcd`, the program is `conclave etcd server`. That command takes etcd's flags without "--" before them.
bool is_called_as_etcd(char** argv) {
  const std::string_view path = argv[0];
  return path == "etcd" || path.ends_with("/etcd");
}

void separate_etcd_flags(Words* words) {
  if (words->size() < 3 || (*words)[0] != "etcd" || (*words)[1] != "server") return;
  const bool asks_for_help = words->size() == 3 && (words->back() == "--help" || words->back() == "-h");
  if (!asks_for_help && std::ranges::count(*words, "--") == 0) words->insert(words->begin() + 2, "--");
}

int run_program(Words words, char** argv) {
  if (is_called_as_etcd(argv)) words.insert(words.begin(), {"etcd", "server"});
  if (words.size() == 2 && words[0] == kCompleteWord) return complete(words[1], argv);
  if (words.size() == 2 && words[0] == kManualWord) return write_manual(describe_program(declare_program()), words[1]);
  if (words.size() == 1 && words[0] == kExamplesWord) return examples_parse(describe(declare_program()), "") ? 0 : 1;

  if (!words.empty() && words[0] == "help") {
    words.erase(words.begin());
    words.emplace_back("--help");
  }
  const std::string own(command_table().only_command);
  if (!own.empty() && command_name(words) != own) words.insert(words.begin(), own);  // as in `conclave-swarm put`
  const size_t first = own.empty() ? 0 : 1;
  if (words == Words{"version"} || (words.size() > first && (words[first] == "--version" || words[first] == "-V"))) {
    fmt::print("conclave{}{} {}\n", own.empty() ? "" : "-", own, build_name());
    return 0;
  }

  const std::string name = command_name(words);
  if (name == "bench" && ask_for_huge_pages()) os::ProgramStart("", argv).exec();
  take_own_name();
  if (const TableRow* row = find_row(name); row != nullptr && row->declare == nullptr)
    return become_program(*row, argv);
  separate_etcd_flags(&words);
  signal(SIGPIPE, SIG_IGN);  // a closed pipe or socket must fail the write, not end the program
  exit_cleanly_if_output_fails();
  return run_command(name, words);
}

}  // namespace
}  // namespace conclave::cli

int main(int argc, char** argv) {
  const int code = conclave::cli::run_program({argv + 1, argv + argc}, argv);
  if (code != 0 || !conclave::cli::has_lost_output()) return code;
  std::fputs("conclave: the command succeeded, but its output could not be written\n", stderr);
  return 1;
}
