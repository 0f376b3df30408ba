#include "server/shared_settings.h"

#include <string_view>

#include "base/assert.h"

namespace conclave::server {
namespace {

constexpr std::string_view kSharedSettings[] = {
    "backup.interval_ms",
    "backup.keep",
    "cell.reconfig",
    "chubby.enabled",
    "chubby.lease_ms",
    "chubby.lease_min_ms",
    "chubby.lease_max_ms",
    "chubby.lease_sessions",
    "chubby.offer_ms",
    "chubby.unopened_grace_ms",
    "clients.frame_bytes_max",
    "clients.quota_error",
    "clients.zookeeper_release",
    "consensus.clock_drift_ppm",
    "consensus.election_timeout_min_ms",
    "consensus.election_timeout_max_ms",
    "consensus.learning",
    "consensus.leases",
    "etcd.certificate_users",
    "etcd.history_ms",
    "etcd.history_min_ms",
    "etcd.keep_alive_needs_login",
    "etcd.lease_checkpoint_ms",
    "etcd.request_bytes_max",
    "etcd.token_ms",
    "etcd.txn_operations_max",
    "login.remove_host",
    "login.remove_realm",
    "login.required",
    "sessions.local",
    "sessions.local_upgrade",
    "sessions.tick_ms",
    "sessions.timeout_min_ms",
    "sessions.timeout_max_ms",
    "tree.enforce_quota",
    "tree.extended_types",
    "tree.multi_ops_max",
    "tree.path_bytes_max",
    "tree.path_depth_max",
    "tree.skip_acl",
};

}  // namespace

std::vector<std::pair<std::string, std::string>> changed_shared_settings(Configuration configuration) {
  Configuration unchanged;
  const settings::Table actual = table_of(configuration), defaults = table_of(unchanged);
  std::vector<std::pair<std::string, std::string>> changed;
  for (const std::string_view name : kSharedSettings) {
    CONCLAVE_ASSERT(actual.find(name) != nullptr);
    std::string value = value_text(*actual.find(name));
    if (value != value_text(*defaults.find(name))) changed.emplace_back(name, std::move(value));
  }
  return changed;
}

}  // namespace conclave::server
