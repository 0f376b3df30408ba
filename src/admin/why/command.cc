#include <charconv>
#include <fmt/ranges.h>

#include "admin/session/named_servers.h"
#include "admin/why/ask.h"
#include "base/printing/printable.h"
#include "cli/command/command_line.h"
#include "cli/command/print_text.h"
#include "cli/options/addresses.h"
#include "cli/options/common_options.h"
#include "cli/options/tls_files.h"

namespace conclave::cli {
namespace {

constexpr int kUnknown = 1;
constexpr int kNoAnswer = 3;

struct WhyArguments {
  std::string servers;
  TlsFiles tls;
  int64_t timeout_ms = 2'000;
  bool json = false;
  std::string name;  // of the session or the lock
};

int explain(const WhyArguments& arguments, std::string subject) {
  const auto servers = zookeeper_servers(arguments.servers, arguments.tls);
  if (!servers) return refuse(servers.error());
  const auto tls = read_tls(arguments.tls);
  if (!tls) return refuse(tls.error());
  auto answers = ask_past(*servers, arguments.name, *tls, Duration::millis(arguments.timeout_ms));
  if (!answers) return refuse(answers.error());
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
    return refuse(
        fmt::format("\"{}\" is not a session ID: expected a hexadecimal number such as 0x1000a3c5 (conclave sessions "
                    "lists the sessions of the lock service; ZooKeeper clients log their session IDs)",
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
  if (!arguments.name.starts_with('/')) return refuse("the lock's path must begin with a slash, such as /nightly");
  return explain(arguments, "the lock " + arguments.name);
}

std::pair<CommandLine*, WhyArguments*> add_question(CommandLine* parent, const char* name, const char* help) {
  CommandLine* part = parent->add_subcommand(name, help);
  auto* arguments = part->make<WhyArguments>();
  add_servers_option(part, &arguments->servers, "ZooKeeper clients", kZooKeeperPort);
  part->add_option("--timeout", arguments->timeout_ms, "time to wait for each server's reply (default 2s)")
      ->unit(settings::kMilliseconds)
      ->range(1, 600'000);
  add_tls_options(part, &arguments->tls);
  add_json_option(part, &arguments->json);
  return {part, arguments};
}

}  // namespace

void declare_why(CommandLine* command) {
  command->footer = "Exit codes: 0 done; 1 no matching events; 2 bad arguments; 3 no server could answer.";

  const auto [master, master_arguments] = add_question(command, "master", "explain the recent changes of master");
  master->run = [=, arguments = master_arguments] { return explain(*arguments, "a master"); };

  const auto [repair, repair_arguments] =
      add_question(command, "repair", "explain the recent actions of automatic repair");
  repair_arguments->name = "repair";
  repair->run = [=, arguments = repair_arguments] { return explain(*arguments, "automatic repair"); };

  const auto [session, session_arguments] = add_question(command, "session", "explain why a session ended");
  session->add_option("id", session_arguments->name, "session ID in hexadecimal")->required()->value_name("ID");
  session->example = "0x1000a3c5";
  session->run = [=, arguments = session_arguments] { return run_session(*arguments); };

  const auto [lock, lock_arguments] = add_question(command, "lock", "explain why a lock's holder changed");
  lock->add_option("path", lock_arguments->name, "path of the lock file in the cell")->required()->value_name("PATH");
  lock->example = "/jobs/nightly";
  lock->run = [=, arguments = lock_arguments] { return run_lock(*arguments); };
}

}  // namespace conclave::cli
