#include "frontend/etcd/calls/pages.h"

#include <fmt/format.h>

#include "base/codec/text.h"

namespace conclave::frontend::etcd {
namespace {

bool has_parameter(std::string_view query, std::string_view wanted) {
  while (!query.empty()) {
    if (take_until('&', &query) == wanted) return true;
  }
  return false;
}

// Liveness probes use both parameters, so that a replica is not restarted for a lost quorum or a full memory.
Page health(const Calls& calls, std::string_view query) {
  const Cell& cell = calls.cell();
  const api::Status status = has_parameter(query, "serializable=true") ? cell.why_unreadable() : cell.why_unavailable();
  const bool is_healthy = status.ok() && (!calls.is_full() || has_parameter(query, "exclude=NOSPACE"));
  return {is_healthy ? 200U : 503U, api::kJsonType, fmt::format(R"({{"health":"{}"}})", is_healthy)};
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
    if (path == "/health" || path == "/readyz") return health(calls, query);
    if (path == "/livez") return {.body = "ok\n"};
    if (const auto& metrics = calls.cell().context().metrics; path == "/metrics" && metrics) {
      return {200, "text/plain; version=0.0.4; charset=utf-8", metrics()};
    }
  }
  return {.status = 404, .body = path.starts_with("/v2") ? "only the v3 API is supported\n" : "Not Found\n"};
}

}  // namespace conclave::frontend::etcd
