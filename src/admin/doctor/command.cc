#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <thread>

#include "admin/member/find_master.h"
#include "admin/session/named_servers.h"
#include "base/printing/layout.h"
#include "base/printing/printable.h"
#include "cli/command/command_line.h"
#include "cli/command/output.h"
#include "cli/options/addresses.h"
#include "cli/options/common_options.h"
#include "cli/options/tls_files.h"
#include "health/findings.h"
#include "health/roll.h"

namespace conclave::cli {
namespace {

using health::Finding;

constexpr int kExitWarning = 1, kExitCritical = 3;

struct DoctorArguments {
  std::string servers;
  std::vector<std::string> auth;
  TlsFiles tls;
  Duration timeout = Duration::seconds(2);
};

// It looks twice, because a master of an older release does not report which followers are behind.
Result<CellReport> observe(const MemberOptions& options) {
  auto before = ask_cell(options);
  const ReplicaReport* const master = before ? before->master() : nullptr;
  if (master == nullptr || !master->status.lists_followers || master->status.members.size() == 1) return before;
  std::this_thread::sleep_for(std::chrono::seconds(1));
  auto cell = ask_cell(options);
  if (cell) measure_lag(*before, &*cell);
  return cell;
}

void print(const std::vector<Finding>& findings, size_t replicas) {
  if (invocation().json) {
    std::vector<JsonObject> objects(findings.size());
    std::ranges::transform(findings, objects.begin(), [](const Finding& finding) { return json_of(finding); });
    return print_json_result(JsonObject().number("replicas_checked", replicas).objects("findings", objects));
  }
  for (const Finding& finding : findings) {
    print_text(stdout, wrapped(fmt::format("{:8}  {}\n    fix:  {}\n\n", finding.severity(), printable(finding.problem),
                                           finding.fix),
                               kScreenWidth));
  }
  const auto counted = [](size_t count, std::string_view noun) {
    return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
  };
  print_text(stdout, fmt::format("checked {}: {}\n", counted(replicas, "replica"),
                                 findings.empty() ? "nothing is wrong" : counted(findings.size(), "finding")));
}

int run(const DoctorArguments& arguments) {
  const auto servers = zookeeper_servers(arguments.servers, arguments.tls);
  if (!servers) return refuse(servers.error());
  const auto tls = read_tls(arguments.tls);
  if (!tls) return refuse(tls.error());
  if (auto good = check_auth(arguments.auth); !good) return refuse(good.error());
  const auto seen = observe({*servers, *tls, arguments.auth, arguments.timeout});
  if (!seen) return refuse(seen.error(), kExitCritical);
  const std::vector<Finding> findings =
      diagnose(*seen, std::chrono::system_clock::to_time_t(std::chrono::system_clock::now()));
  print(findings, static_cast<size_t>(std::ranges::count_if(seen->replicas, &ReplicaReport::works)));
  return findings.empty() ? 0 : findings.front().is_critical ? kExitCritical : kExitWarning;
}

}  // namespace

void declare_doctor(CommandLine* command) {
  auto* arguments = command->make<DoctorArguments>();
  add_servers_option(command, &arguments->servers, "ZooKeeper clients", kZooKeeperPort);
  command->add_option("--timeout", arguments->timeout, "time to wait for each server's reply (default 2s)")
      ->unit(settings::kMilliseconds)
      ->range(1, 600'000);
  add_auth_option(command, &arguments->auth, "credentials of the super user, if the servers do not permit mntr");
  add_tls_options(command, &arguments->tls);
  add_json_option(command);
  command->footer =
      "Exit codes: 0 nothing is wrong; 1 warnings; 2 bad arguments; 3 a critical finding, or no replica answers.";
  command->example = "--servers 10.0.0.1";
  command->run = [=] { return run(*arguments); };
}

}  // namespace conclave::cli
