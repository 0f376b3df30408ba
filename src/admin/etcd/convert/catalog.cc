#include "admin/etcd/convert/catalog.h"

#include <algorithm>

#include "base/codec/text.h"

namespace conclave::cli::etcd_convert {
namespace {

constexpr std::string_view kClientTls = "cert-file key-file trusted-ca-file client-cert-auth client-crl-file auto-tls";
constexpr std::string_view kPeerTls =
    "peer-cert-file peer-key-file peer-trusted-ca-file peer-client-cert-auth peer-crl-file peer-auto-tls";

constexpr KnownSetting kCatalog[] = {
    {"name data-dir config-file initial-cluster initial-cluster-state initial-advertise-peer-urls listen-peer-urls "
     "listen-client-urls advertise-client-urls listen-metrics-urls heartbeat-interval election-timeout snapshot-count "
     "quota-backend-bytes max-request-bytes max-txn-ops auto-compaction-mode auto-compaction-retention "
     "watch-progress-notify-interval enable-lease-checkpoint enable-lease-checkpoint-persist feature-gates auth-token "
     "auth-token-ttl bcrypt-cost max-learners enable-grpc-gateway log-level log-output log-outputs debug proxy",
     "another setting takes precedence"},
    {kClientTls, "no client URL begins with https://, so clients connect without TLS, as they did with etcd"},
    {kPeerTls, "the replicas connect to each other without TLS"},
    {"cipher-suites tls-min-version tls-max-version", "no client URL begins with https://"},
    {"client-cert-allowed-hostname client-cert-allowed-cn",
     "the cell accepts every client certificate that the CA has signed", true},
    {"peer-cert-allowed-cn peer-cert-allowed-hostname",
     "the cell accepts every certificate of the peer CA that is valid for a member's host", true},
    {"peer-client-cert-file peer-client-key-file",
     "a replica uses peer-cert-file in both directions, so it must allow client and server authentication", true},
    {"host-whitelist", "the cell does not check the Host header against a list", true},
    {"listen-client-http-urls", "the cell serves JSON and /metrics on the same port as gRPC", true},
    {"peer-skip-client-san-verification", "a replica's certificate must be valid for its host in the member list"},
    {"client-cert-file client-key-file", "a replica makes no connections to its own client port"},
    {"self-signed-cert-validity", "the cell does not generate certificates"},
    {"cors", "the etcd port refuses all cross-origin requests"},
    {"initial-cluster-token", "the name of the cell is derived from the member list"},
    {"wal-dir", "to keep the journal on that disk, set replica.journal_directory to a new directory there"},
    {"force-new-cluster", "use `conclave site recover` after the loss of a quorum"},
    {"unsafe-no-fsync", "the cell always syncs its journal"},
    {"enable-v2 enable-v2v3 v2-deprecation proxy-dial-timeout proxy-failure-wait proxy-read-timeout "
     "proxy-refresh-interval proxy-write-timeout",
     "the cell has no v2 API"},
    {"discovery discovery-cacert discovery-cert discovery-config discovery-dial-timeout discovery-endpoints "
     "discovery-fallback discovery-insecure-skip-tls-verify discovery-insecure-transport discovery-keepalive-time "
     "discovery-keepalive-timeout discovery-key discovery-password discovery-proxy discovery-request-timeout "
     "discovery-srv discovery-srv-name discovery-token discovery-user",
     "the cell starts from a fixed member list"},
    {"backend-batch-interval backend-batch-limit backend-bbolt-freelist-type bootstrap-defrag-threshold-megabytes "
     "compaction-batch-limit compaction-sleep-interval max-snapshots max-wals memory-mlock snapshot-catchup-entries "
     "snapshot-catch-up-entries stop-grpc-service-on-defrag txn-mode-write-with-shared-buffer",
     "it tunes etcd's storage engine"},
    {"initial-corrupt-check corrupt-check-time compact-hash-check-enabled compact-hash-check-time",
     "replicas compare and verify their data continuously"},
    {"initial-election-tick-advance pre-vote strict-reconfig-check downgrade-check-time "
     "next-cluster-version-compatible",
     "the cell has its own rules for elections, membership changes and upgrades"},
    {"grpc-keepalive-interval grpc-keepalive-min-time grpc-keepalive-timeout max-concurrent-streams raft-read-timeout "
     "raft-write-timeout socket-options socket-reuse-address socket-reuse-port",
     "the cell has no such setting for its connections"},
    {"logger log-format log-package-levels enable-log-rotation log-rotation-config-json warning-apply-duration "
     "warning-unary-request-duration",
     "the cell has no such setting for its log"},
    {"metrics", "the cell always publishes all its metrics"},
    {"enable-pprof enable-distributed-tracing distributed-tracing-address distributed-tracing-instance-id "
     "distributed-tracing-sampling-rate distributed-tracing-service-name",
     "the cell has no profiling or tracing endpoint"},
    {"version unsupported-arch", "it concerns only the etcd program"},
};

bool lists(std::string_view names, std::string_view name) {
  while (!names.empty()) {
    if (take_until(' ', &names) == name) return true;
  }
  return false;
}

}  // namespace

std::string current_name(std::string_view name) {
  constexpr std::string_view kPrefix = "experimental-";
  return std::string(name.starts_with(kPrefix) ? name.substr(kPrefix.size()) : name);
}

const KnownSetting* find_setting(std::string_view name) {
  const auto* const found =
      std::ranges::find_if(kCatalog, [&](const KnownSetting& one) { return lists(one.names, name); });
  return found == std::end(kCatalog) ? nullptr : found;
}

bool is_switch(std::string_view name) {
  return lists(
      "auto-tls client-cert-auth compact-hash-check-enabled debug discovery-insecure-skip-tls-verify "
      "discovery-insecure-transport enable-distributed-tracing enable-grpc-gateway enable-lease-checkpoint "
      "enable-lease-checkpoint-persist enable-log-rotation enable-pprof enable-v2 force-new-cluster "
      "initial-corrupt-check initial-election-tick-advance memory-mlock next-cluster-version-compatible peer-auto-tls "
      "peer-client-cert-auth peer-skip-client-san-verification pre-vote socket-reuse-address socket-reuse-port "
      "stop-grpc-service-on-defrag strict-reconfig-check txn-mode-write-with-shared-buffer unsafe-no-fsync",
      name);
}

bool is_flag_only(std::string_view name) {
  return lists(kClientTls, name) || lists(kPeerTls, name);
}

}  // namespace conclave::cli::etcd_convert
