#include "frontend/etcd/calls/pages.h"

#include <fmt/format.h>
#include <vector>

#include "base/codec/text.h"

namespace conclave::frontend::etcd {
namespace {

// `wanted` is a name with its value, or a name that may have any value.
bool has_parameter(std::string_view query, std::string_view wanted) {
  while (!query.empty()) {
    std::string_view parameter = take_until('&', &query);
    if (parameter == wanted || take_until('=', &parameter) == wanted) return true;
  }
  return false;
}

// Liveness probes use both parameters, so that a replica is not restarted for a lost quorum or a full memory.
Page health(const Calls& calls, std::string_view query) {
  const Cell& cell = calls.cell();
  // A restart would move a cell in again that has just been rolled back.
  const bool is_live = cell.why_unreadable().ok() || cell.closure() == keys::Closure::rollback;
  const bool is_healthy = (has_parameter(query, "serializable=true") ? is_live : cell.why_unhealthy().ok()) &&
                          (!calls.is_full() || has_parameter(query, "exclude=NOSPACE"));
  return {is_healthy ? 200U : 503U, api::kJsonType, fmt::format(R"({{"health":"{}"}})", is_healthy)};
}

struct ProbeCheck {
  std::string_view name;
  std::string failure = {};  // It is empty if the check has passed.
};

// A full store is ready, because clients must reach it to delete keys. So is an observer, which serves all calls.
std::vector<ProbeCheck> readiness_checks(const Cell& cell, std::string_view query) {
  const bool is_corrupt = cell.context().replica.status().digests.verdict == replica::DigestStatus::Verdict::healing;
  std::vector<ProbeCheck> checks{{"data_corruption", is_corrupt ? "the state differs from that of the majority" : ""},
                                 {"serializable_read", cell.why_unreadable().text},
                                 {"non_learner"}};
  if (!has_parameter(query, "serializable=true")) checks.push_back({"linearizable_read", cell.why_unhealthy().text});
  return checks;
}

// `suffix` is what follows /readyz or /livez in the path: nothing, or a slash and the name of one check.
Page probe_page(std::vector<ProbeCheck> checks, std::string_view suffix, std::string_view query) {
  std::erase_if(checks, [&](const ProbeCheck& check) {
    return suffix.empty() ? has_parameter(query, fmt::format("exclude={}", check.name))
                          : suffix != fmt::format("/{}", check.name);
  });
  if (checks.empty() && !suffix.empty()) return {.status = 404, .body = "Not Found\n"};
  std::string report;
  bool has_failed = false;
  for (const auto& [name, failure] : checks) {
    report += failure.empty() ? fmt::format("[+]{} ok\n", name) : fmt::format("[-]{} failed: {}\n", name, failure);
    has_failed = has_failed || !failure.empty();
  }
  if (has_failed) return {.status = 503, .body = report + "\n"};
  return {.body = has_parameter(query, "verbose") ? report + "ok\n" : "ok\n"};
}

Page identity(const Calls& calls) {
  const CellUid uid = calls.cell().context().replica.status().cell_uid;
  if (uid == CellUid()) return {.status = 503, .body = "this replica has not joined a cell yet\n"};
  return {.body = uid_text(uid) + "\n"};
}

}  // namespace

Page page_at(const Calls& calls, std::string_view method, std::string_view path, std::string_view query) {
  if (api::method_of_json(path)) return {.status = 405, .body = "Method Not Allowed\n"};
  if (method == "GET" || method == "HEAD") {
    if (path == "/version") {
      return {200, api::kJsonType,
              fmt::format(R"({{"etcdserver":"{}","etcdcluster":"{}"}})", kEtcdVersion, kEtcdClusterVersion)};
    }
    if (path == api::kIdentityPath) return identity(calls);
    if (path == "/health") return health(calls, query);
    if (constexpr std::string_view kReady = "/readyz"; path.starts_with(kReady)) {
      return probe_page(readiness_checks(calls.cell(), query), path.substr(kReady.size()), query);
    }
    // A replica is live while its loop responds. A restart would not help one that is still loading its state.
    if (constexpr std::string_view kLive = "/livez"; path.starts_with(kLive)) {
      return probe_page({ProbeCheck{"serializable_read"}}, path.substr(kLive.size()), query);
    }
    if (const auto& metrics = calls.cell().context().metrics; path == "/metrics" && metrics) {
      return {200, "text/plain; version=0.0.4; charset=utf-8", metrics()};
    }
  }
  return {.status = 404, .body = path.starts_with("/v2") ? "only the v3 API is supported\n" : "Not Found\n"};
}

}  // namespace conclave::frontend::etcd
