#include <charconv>
#include <fmt/ranges.h>
#include <memory>

#include "base/printing/printable.h"
#include "cli/commands/commands.h"
#include "cli/commands/common_options.h"
#include "cli/commands/named_servers.h"
#include "cli/commands/tls_files.h"
#include "cli/member/find_master.h"
#include "cli/status/ask.h"
#include "cli/status/builds.h"
#include "cli/status/report.h"
#include "cli/terminal/print_text.h"
#include "cli/why/ask.h"

namespace conclave::cli {
namespace {

struct StatusArguments {
  std::string servers;
  std::vector<std::string> named;  // the same, without the option
  TlsFiles tls;
  int64_t timeout_ms = 2'000;
  bool json = false;
  bool wide = false;
};

int refuse(const Error& error, int exit_code) {
  print_error("conclave status: {}\n", error.message);
  return exit_code;
}

int run(const StatusArguments& arguments) {
  const auto servers = arguments.named.empty() ? zookeeper_servers(arguments.servers, arguments.tls)
                                               : parse_servers(fmt::format("{}", fmt::join(arguments.named, ",")));
  if (!servers) return refuse(servers.error(), kExitUsage);
  const auto tls = read_tls(arguments.tls);
  if (!tls) return refuse(tls.error(), kExitUsage);
  const Duration timeout = Duration::millis(arguments.timeout_ms);
  auto cell = ask_replicas(*servers, *tls, timeout);
  if (!cell) return refuse(cell.error(), 1);
  find_master(*tls, timeout, &*cell);
  print_text(stdout, arguments.json ? json_text(*cell) : table_text(*cell, arguments.wide));
  if (!arguments.json) print_text(stdout, builds_text(*cell));
  return cell->healthy() ? 0 : 1;
}

constexpr int kUnknown = 1;
constexpr int kNoAnswer = 3;

struct WhyArguments {
  std::string servers;
  TlsFiles tls;
  int64_t timeout_ms = 2'000;
  bool json = false;
  std::string name;  // of the session or the lock
};

int refuse_why(std::string_view why) {
  print_error("conclave why: {}\n", why);
  return kExitUsage;
}

int explain(const WhyArguments& arguments, std::string subject) {
  const auto servers = zookeeper_servers(arguments.servers, arguments.tls);
  if (!servers) return refuse_why(servers.error().message);
  const auto tls = read_tls(arguments.tls);
  if (!tls) return refuse_why(tls.error().message);
  auto answers = ask_past(*servers, arguments.name, *tls, Duration::millis(arguments.timeout_ms));
  if (!answers) return refuse_why(answers.error().message);
  const PastReport report{.subject = std::move(subject), .answers = *std::move(answers)};
  print_text(stdout, arguments.json ? past_json(report) : past_text(report));
  return !report.answered() ? kNoAnswer : report.known() ? 0 : kUnknown;
}

int run_session(const WhyArguments& arguments) {
  std::string_view digits = arguments.name;
  if (digits.starts_with("0x")) digits.remove_prefix(2);
  uint64_t id = 0;
  const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), id, 16);
  if (read.ec != std::errc() || read.ptr != digits.data() + digits.size()) {
    return refuse_why(
        fmt::format("\"{}\" is no session: write its id as 0x1000a3c5 (conclave sessions lists those of the "
                    "lock service; clients of ZooKeeper log theirs)",
                    printable(arguments.name)));
  }
  return explain(arguments, fmt::format("session 0x{:x}", id));
}

int run_lock(WhyArguments arguments) {
  // /ls/CELL/path is the same node, as in other commands of the lock service.
  if (arguments.name.starts_with("/ls/")) {
    const size_t path = arguments.name.find('/', 4);
    if (path != std::string::npos) arguments.name.erase(0, path);
  }
  if (!arguments.name.starts_with('/')) return refuse_why("a lock is a node: write its path, as /nightly");
  return explain(arguments, "the lock " + arguments.name);
}

std::pair<CLI::App*, std::shared_ptr<WhyArguments>> add_part(CLI::App* parent, const char* name, const char* help) {
  CLI::App* part = parent->add_subcommand(name, help);
  const auto arguments = std::make_shared<WhyArguments>();
  add_servers_option(part, &arguments->servers, "clients of ZooKeeper", kZooKeeperPort);
  part->add_option("--timeout", arguments->timeout_ms, "time to wait for each answer, in ms (default 2000)")
      ->check(CLI::Range(1, 600'000));
  add_tls_options(part, &arguments->tls);
  add_json_option(part, &arguments->json);
  return {part, arguments};
}

}  // namespace

void add_status_command(CLI::App& app, int* exit_code) {
  CLI::App* command = app.add_subcommand("status", "show the master and the state of each replica");
  const auto arguments = std::make_shared<StatusArguments>();
  add_servers_option(command, &arguments->servers, "clients of ZooKeeper", kZooKeeperPort);
  command->add_option("replicas", arguments->named, "the same, separated by spaces or commas")
      ->option_text("HOST[:PORT] ...");
  command->add_option("--timeout", arguments->timeout_ms, "time to wait for each answer, in ms (default 2000)")
      ->check(CLI::Range(1, 600'000));
  command->add_flag("--wide,-w", arguments->wide, "all columns, even if they do not fit the screen");
  add_tls_options(command, &arguments->tls);
  add_json_option(command, &arguments->json);
  command->footer("Exit codes: 0 there is one master and a quorum; 1 there is not; 2 bad arguments.");
  command->callback([arguments, exit_code] { *exit_code = run(*arguments); });
}

void add_why_command(CLI::App& app, int* exit_code) {
  CLI::App* command = app.add_subcommand("why", "explain why the master changed, a session ended or a lock was lost");
  command->require_subcommand(1);
  command->footer("Exit codes: 0 done; 1 nothing is known of it; 2 bad arguments; 3 no server could tell.");

  const auto [master, master_arguments] = add_part(command, "master", "the last changes of the master");
  master->callback([arguments = master_arguments, exit_code] { *exit_code = explain(*arguments, "a master"); });

  const auto [session, session_arguments] = add_part(command, "session", "the end of a session");
  session->add_option("id", session_arguments->name, "its id in hexadecimal")->required()->type_name("ID");
  session->callback([arguments = session_arguments, exit_code] { *exit_code = run_session(*arguments); });

  const auto [lock, lock_arguments] = add_part(command, "lock", "how a lock changed hands");
  lock->add_option("path", lock_arguments->name, "of its node")->required()->type_name("PATH");
  lock->callback([arguments = lock_arguments, exit_code] { *exit_code = run_lock(*arguments); });
}

}  // namespace conclave::cli
