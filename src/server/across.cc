// Times and sizes of one section that depend on those of another.
#include <algorithm>
#include <fmt/format.h>
#include <string_view>

#include "base/codec/text.h"
#include "server/configuration.h"
#include "server/literal_names.h"
#include "settings/ranges.h"
#include "state/service/acl/acl_rules.h"
#include "wire/peer/frame.h"

namespace conclave::server {
namespace {

using settings::kMiB;

// The part of a message between replicas that the request of one client may take, and many small ones.
constexpr size_t kRequestBytesMax = wire::peer::kFrameBytesMax - (size_t{4} << 20);
constexpr size_t kMessageBytesMax = wire::peer::kFrameBytesMax / 2;

// Larger values were always accepted, and never worked.
void limit(std::string_view setting, size_t* value, size_t max, settings::Report& report) {
  if (*value <= max) return;
  report.warn(setting,
              fmt::format("the value {} exceeds the size limit for messages between replicas; using {} bytes instead",
                          *value, max));
  *value = max;
}

// Every five minutes, Kubernetes compacts up to the revision that it saw the time before.
constexpr Duration kKubernetesHistory = Duration::seconds(660);

// A journal file holds four of the longest requests; a smaller size is raised to that.
void make_room_in_journal(size_t request_bytes_max, size_t* segment_bytes, settings::Report& report) {
  const size_t needed = (4 * request_bytes_max + kMiB - 1) / kMiB * kMiB;
  if (*segment_bytes >= needed) return;
  if (report.given("storage.segment_bytes")) {
    report.warn("storage.segment_bytes", fmt::format("a journal file size of {} MiB is too small to hold four requests "
                                                     "of the maximum size ({} bytes); using {} MiB instead",
                                                     *segment_bytes / kMiB, request_bytes_max, needed / kMiB));
  }
  *segment_bytes = needed;
}

// A change of master takes a few election time-outs.
void compare_with_elections(const Configuration& c, settings::Report& report) {
  const int64_t election_ms = c.replica.options.consensus.election_timeout_max.ms();
  const int64_t timeout_ms = c.clients.options.session_timeout_min_ms, lease_ms = c.locks.options.lease.ms();
  if (timeout_ms < 2 * election_ms) {
    report.warn(report.given_of({"sessions.timeout_min_ms", "sessions.tick_ms", "consensus.election_timeout_max_ms"}),
                fmt::format("a session timeout of {} ms is too short: sessions may expire during a master failover "
                            "(use at least {} ms)",
                            timeout_ms, 2 * election_ms));
  }
  const bool has_lock_service =
      std::ranges::any_of(c.cell.members, [](const auto& member) { return member.chubby_address.has_value(); });
  if (has_lock_service && lease_ms < 4 * election_ms) {
    report.warn(
        report.given_of({"chubby.lease_ms", "consensus.election_timeout_max_ms"}),
        fmt::format(
            "a session lease of {} ms is too short: sessions may expire during a master failover (use at least {} ms)",
            lease_ms, 4 * election_ms));
  }
}

// Buffers whose size is not given take no more than a share of the memory.
void fit_buffers(Configuration& c, const settings::Report& report) {
  const auto fit = [&](std::string_view setting, size_t* value, size_t parts, size_t min = kMiB) {
    if (!report.given(setting)) *value = c.memory.share(parts, min, *value);
  };
  replica::Options& replica = c.replica.options;
  frontend::zookeeper::Limits& clients = c.clients.options.limits;
  fit("storage.log_bytes_in_memory", &replica.log_bytes_in_memory, 32);
  fit("replica.transaction_bytes_in_flight_max", &replica.transaction_bytes_in_flight_max, 64);
  fit("consensus.bytes_in_flight_max", &replica.consensus.bytes_in_flight_max, 32);
  fit("clients.outstanding_bytes_max", &clients.outstanding_bytes_in_all_max, 64);
  fit("clients.watch_bytes_max", &clients.watches.bytes_max, 8);
  fit("clients.long_answers_bytes_max", &clients.long_answers_bytes_max, 16);
  fit("audit.queue_bytes_max", &c.audit.queue_bytes_max, 32);
  frontend::etcd::Limits& etcd = c.etcd.options.limits;
  if (!report.given("etcd.history_bytes") && c.memory.bytes != 0) {
    replica.history.bytes_max = c.memory.bytes / 8;
    replica.history.age_wanted = kKubernetesHistory;
  }
  fit("etcd.answer_bytes_max", &etcd.answer_bytes_max, 32, 4 * kMiB);
  fit("etcd.unsent_bytes_max", &etcd.unsent_bytes_max, 8, 8 * kMiB);
  etcd.watch_bytes_max = c.memory.share(16, kMiB, etcd.watch_bytes_max);
  etcd.request_bytes_max = c.memory.share(64, 2 * kMiB, etcd.request_bytes_max);
  constexpr size_t kCallBytes = 256 << 10, kCallsMin = 16;
  fit("chubby.calls_per_session_max", &c.locks.options.limits.calls_max, 32 * kCallBytes, kCallsMin);
  if (c.memory.tree_bytes_max != 0) replica.evaluator.state_bytes_max = c.memory.tree_bytes_max;
}

bool names_proxies(std::string_view entry) {
  const std::string_view scheme = take_until(':', &entry);
  return (scheme == "ip" || scheme == "x509") && state::valid_acl_id(scheme, entry);
}

void check_subject(std::string_view setting, std::string_view subject, settings::Report& report) {
  if (const std::string_view doubt = doubt_about_user("x509", subject); !doubt.empty()) {
    report.warn(setting, fmt::format("the subject '{}' probably matches no certificate; {}", subject, doubt));
  }
}

void check_proxies(const Configuration& c, settings::Report& report) {
  for (const std::string& entry : c.locks.options.proxies) {
    if (!names_proxies(entry)) {
      report.error("chubby.proxies", fmt::format("the trusted proxy entry '{}' must be x509:SUBJECT, ip:ADDRESS or "
                                                 "ip:ADDRESS/BITS; host names and ports are not allowed",
                                                 entry));
    } else if (entry.starts_with("x509:") && c.tls.lock_service == "none") {
      report.warn("chubby.proxies",
                  fmt::format("the trusted proxy entry '{}' has no effect when tls.lock_service is none", entry));
    } else if (entry.starts_with("x509:")) {
      check_subject("chubby.proxies", entry.substr(entry.find(':') + 1), report);
    }
  }
}

}  // namespace

void check_across(Configuration& c, settings::Report& report) {
  compare_with_elections(c, report);
  check_proxies(c, report);
  check_subject("login.super_subject", c.login.super_subject, report);
  fit_buffers(c, report);
  c.etcd.options.peers_use_tls = c.peer_tls.connect;
  if (c.etcd.options.certificate_users && c.etcd.port != 0 && (!c.etcd.tls || c.tls.client_certificates == "none")) {
    report.error("etcd.certificate_users",
                 "users from certificates need etcd.tls = true, and tls.client_certificates set to need or want");
  }
  if (c.tls.lock_service != "none" && !c.locks.enabled) {
    report.warn("tls.lock_service", "this setting has no effect when chubby.enabled is false");
  }
  if (!c.tls.only && c.tls.port != 0 && c.tls.port == c.clients.port && c.tls.address == c.clients.address) {
    report.error("tls.port", fmt::format("{} is already the port for clients without TLS", c.tls.port));
  }
  if (c.etcd.port != 0 && c.etcd.port == c.clients.port) {
    report.error("etcd.port", fmt::format("{} is already the port for ZooKeeper clients", c.etcd.port));
  }
  if (const uint64_t bytes = c.replica.options.disk_bytes; bytes != 0 && bytes < uint64_t{32} << 20) {
    report.error("storage.disk_bytes",
                 fmt::format("{} bytes are too few: give at least 32MiB, or 0 for no limit", bytes));
  }
  if (const auto& history = c.replica.options.history;
      history.age_max != Duration() && history.age_max < history.age_min) {
    report.warn(
        report.given_of({"etcd.history_ms", "etcd.history_min_ms"}),
        fmt::format(
            "old revisions are kept for {} ms, because etcd.history_min_ms takes precedence over etcd.history_ms",
            history.age_min.ms()));
  }
  if (c.replica.options.evaluator.skip_acl) report.warn("tree.skip_acl", "access control lists are not enforced");

  size_t& request_bytes_max = c.clients.options.limits.frame_bytes_max;
  const bool has_peers =
      std::ranges::any_of(c.cell.members, [](const auto& member) { return !member.peer_addresses.empty(); });
  if (has_peers) limit("clients.frame_bytes_max", &request_bytes_max, kRequestBytesMax, report);
  const size_t etcd_bytes_max = report.given("etcd.request_bytes_max") ? c.etcd.options.limits.request_sizes.write : 0;
  make_room_in_journal(std::max(request_bytes_max, etcd_bytes_max), &c.replica.options.journal_segment_bytes, report);
  limit("consensus.message_bytes_max", &c.replica.options.consensus.message_bytes_max, kMessageBytesMax, report);
}

}  // namespace conclave::server
