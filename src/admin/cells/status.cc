#include "admin/cells/status.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>

#include "admin/member/find_master.h"
#include "admin/session/ask.h"
#include "base/codec/text.h"
#include "base/printing/json.h"
#include "base/printing/layout.h"
#include "cli/command/print_text.h"
#include "health/problems.h"

namespace conclave::cli {
namespace {

using Reports = std::map<std::string, CellReport>;  // by cell

// The cells whose master is on each host.
std::map<std::string, std::vector<std::string>> masters_by_host(const Reports& reports) {
  std::map<std::string, std::vector<std::string>> masters;
  for (const auto& [name, report] : reports) {
    for (const ReplicaReport& replica : report.replicas) {
      std::vector<std::string>& led = masters[replica.address.host];
      if (replica.leads()) led.push_back(name);
    }
  }
  return masters;
}

std::string cells_text(const Reports& reports) {
  std::vector<std::vector<std::string>> rows = {{"CELL", "MASTER", "SERVING", "ZXID", "NODES", "SESSIONS"}};
  std::string problems;
  for (const auto& [name, report] : reports) {
    const auto leaders = report.leaders();
    const ReplicaReport* const master = leaders.size() == 1 ? leaders.front() : nullptr;
    const auto figure = [master](std::string_view key) {
      return std::string(master != nullptr ? master->figure(key) : "-");
    };
    rows.push_back({name, master != nullptr ? env::to_string(master->address) : "-",
                    fmt::format("{} of {}", std::ranges::count_if(report.replicas, &ReplicaReport::serves),
                                report.replicas.size()),
                    figure("zxid"), figure("znode_count"), figure("global_sessions")});
    for (const ReplicaReport& replica : report.replicas) {
      if (!replica.works())
        problems += fmt::format("{}: {}: {}\n", name, env::to_string(replica.address), replica.problem());
    }
    for (const health::Problem& problem : problems_of(report))
      problems += fmt::format("{}: {}\n", name, summary_of(problem));
    if (!report.healthy()) problems += fmt::format("{}: {}\n", name, report.verdict());
  }
  std::string text = columns_text(rows) + problems;
  for (const auto& [host, led] : masters_by_host(reports)) {
    if (!led.empty()) text += fmt::format("{} is master of {}\n", host, fmt::join(led, ", "));
  }
  return text;
}

std::string cells_json(const Reports& reports, bool healthy) {
  std::vector<std::string> cells, hosts;
  for (const auto& [name, report] : reports) {
    cells.push_back(fmt::format("{}: {}", json_string(name), trimmed(json_text(report), "\n")));
  }
  for (auto& [host, led] : masters_by_host(reports)) {
    for (std::string& name : led) name = json_string(name);
    hosts.push_back(fmt::format("{}: [{}]", json_string(host), fmt::join(led, ", ")));
  }
  return fmt::format("{{\"healthy\": {}, \"masters\": {{{}}}, \"cells\": {{{}}}}}\n", healthy, fmt::join(hosts, ", "),
                     fmt::join(cells, ", "));
}

}  // namespace

int run_cells_status(const std::vector<LocalCell>& cells, const TlsContext& tls, Duration timeout, bool json) {
  std::vector<env::Address> addresses;
  for (const LocalCell& cell : cells) addresses.insert(addresses.end(), cell.replicas.begin(), cell.replicas.end());
  const auto all = ask_replicas(addresses, tls, timeout);
  if (!all) {
    print_error("conclave cells status: {}\n", all.error().message);
    return 1;
  }
  Reports reports;
  auto next = all->replicas.begin();
  for (const LocalCell& cell : cells) {
    CellReport& report = reports[cell.name];
    for (size_t i = 0; i < cell.replicas.size(); ++i) report.replicas.push_back(*next++);
    find_master({.tls = tls, .timeout = timeout}, &report);
  }
  const bool healthy = std::ranges::all_of(reports, [](const auto& one) { return one.second.healthy(); });
  print_text(stdout, json ? cells_json(reports, healthy) : cells_text(reports));
  return healthy ? 0 : 1;
}

}  // namespace conclave::cli
