#include "server/etcd/settings.h"

#include <algorithm>
#include <fmt/format.h>

#include "env/address.h"
#include "security/login/bcrypt.h"
#include "settings/ranges.h"
#include "settings/spelling/scalars.h"
#include "wire/http/server.h"

namespace conclave::server {
namespace {

// Scheme, host and port, which is all that clients can use.
bool is_member_url(std::string_view url) {
  const size_t host_at = url.starts_with("http://") ? 7 : url.starts_with("https://") ? 8 : url.size();
  const std::string_view place = url.substr(host_at);
  const size_t colon = place.rfind(':');
  const bool has_port = colon != place.npos && colon > 0 && colon + 1 < place.size() &&
                        place.find_first_not_of("0123456789", colon + 1) == place.npos;
  return has_port &&
         std::ranges::none_of(place, [](char c) { return c <= ' ' || c > '~' || c == '/' || c == ',' || c == '@'; });
}

}  // namespace

std::vector<settings::Setting> etcd_section(EtcdSettings& s, replica::Options& replica) {
  using namespace settings;
  constexpr int64_t kBytesMax = int64_t{1} << 50;
  frontend::etcd::Limits& limits = s.options.limits;
  replica::HistoryOptions& history = replica.history;
  return {
      {"etcd.port", "", &s.port, "port",
       "Port of the etcd v3 API, for gRPC and JSON (0 disables the API). Once the etcd "
       "API has been enabled, Conclave releases without that API cannot read the cell's data.",
       0, kPortMax},
      {"etcd.address", "", &s.address, "host",
       "Listen address of the etcd API, or several separated by commas (empty means every interface). Until "
       "authentication is enabled, anyone who reaches such an address can read and write all keys."},
      {"etcd.url", "", &s.options.url, "URL",
       "Client URL to advertise in the member list; if empty, the URL is built from `port` and either `address` or "
       "this member's host. If you run `conclave etcd grpc`, advertise that program's URL."},
      {"etcd.tls", "", &s.tls, "", "Accept only TLS connections, with the client settings of section `tls`."},
      {"etcd.metrics_urls", "", &s.metrics_urls, "URLs",
       "Further listeners that serve only the health checks and `/metrics`, like etcd's `--listen-metrics-urls`. An "
       "https:// URL needs `etcd.tls`."},
      {"etcd.await_import", "", &s.options.awaits_import, "",
       "Refuse clients with a retryable error, and fail the health checks, until `conclave etcd import` has run. It "
       "has no effect once the cell has had keys."},
      {"etcd.member_changes", "", &s.options.allows_member_changes, "",
       "Allow etcd's calls to add, promote, update and remove members. As in etcd, they need the role `root`, or "
       "nothing while authentication is disabled."},
      {"etcd.learners_max", "", &s.options.learners_max, "members",
       "Number of observers from which etcd's call to add a learner is refused, like etcd's `--max-learners`.", 1, 254},
      {"etcd.bcrypt_cost", "", &s.options.bcrypt_cost, "",
       "Hash new passwords with bcrypt at this cost (at least 4), so that etcd can check them. Snapshots then keep "
       "authentication enabled. 0 means scrypt.",
       0, login::kBcryptCostMax},
      {"etcd.certificate_users", "", &s.options.certificate_users, "",
       "Log a client without a token in as the etcd user that the common name (CN) of its certificate names. This does "
       "not apply to clients of `conclave etcd grpc` or of a proxy that sends a PROXY protocol header."},
      {"etcd.keep_alive_needs_login", "", &s.options.keep_alive_needs_login, "",
       "Refuse lease keep-alives without a valid login while authentication is enabled. Clients must then log in again "
       "after a refused keep-alive, which Patroni 4.0.7 and earlier do not do."},
      {"etcd.history_ms", "", &history.age_max, "ms",
       "Age at which the master compacts old versions of keys (0 means compaction by size only).", 0, 3650 * kDay},
      {"etcd.history_bytes", "", &history.bytes_max, "bytes",
       "Size of old key versions above which the master compacts them, at most 1/4 of the tree's limit. The default "
       "is 1/8 of `memory.bytes`, if known, and then the last 11 minutes may take up to 1/3 of the tree's limit.",
       0, kBytesMax},
      {"etcd.history_min_ms", "", &history.age_min, "ms",
       "Minimum age of key versions before automatic compaction. If overwritten values use half of "
       "`memory.tree_bytes_max`, puts are refused.",
       1'000, kDay},
      {"etcd.lease_checkpoint_ms", "", &replica.lease_checkpoint_interval, "ms",
       "Interval at which the master records the remaining time of leases that are not renewed, so that a change of "
       "master does not reset them (0 disables checkpoints). Only a finalized cell writes them.",
       0, kDay},
      {"etcd.progress_ms", "", &s.options.progress_interval, "ms",
       "Interval between progress notifications to idle watches that request them.", 100, kDay},
      {"etcd.request_timeout_ms", "", &s.options.request_timeout, "ms",
       "Request timeout (`request timed out`); it excludes watches, lock waits and sending long responses.", 100, kDay},
      {"etcd.token_ms", "", &s.options.token_lifetime, "ms",
       "Lifetime of a login token; use renews it on that replica.", 1'000, 3650 * kDay},
      {"etcd.request_bytes_max", "", &limits.request_sizes.write, "bytes",
       "Maximum size of a write request, like etcd's `--max-request-bytes`. `conclave etcd grpc` passes at most 2 MiB.",
       64 << 10, 10 * kMiB},
      {"etcd.txn_operations_max", "", &limits.txn_operations_max, "operations",
       "Maximum number of comparisons, and of operations in each branch of a transaction, like etcd's `--max-txn-ops`.",
       8, keys::kOperationsInAllMax},
      {"etcd.connections_max", "", &limits.connections_max, "connections", "Maximum number of client connections.", 1,
       kMany},
      {"etcd.watches_max", "", &limits.watches_max, "watches",
       "Maximum number of watches. Memory for watches is also limited to 1/16 of `memory.bytes`, and to 512 MiB.", 1,
       kMany},
      {"etcd.answer_bytes_max", "", &limits.answer_bytes_max, "bytes",
       "Maximum size of a response to `conclave etcd grpc` 0.1.0, which cannot stream responses. The default depends "
       "on `memory.bytes`.",
       4 * kMiB, 1'024 * kMiB},
      {"etcd.unsent_bytes_max", "", &limits.unsent_bytes_max, "bytes",
       "Total buffer memory for unsent responses and incomplete requests. Near the limit, large responses wait and "
       "stalled connections are closed. The default is capped at 1/8 of `memory.bytes`.",
       8 * kMiB, kBytesMax},
  };
}

void check(EtcdSettings& s, const std::string& host, bool tls_only, settings::Report& report) {
  if (s.port == 0) {
    for (const std::string_view setting : {"etcd.address", "etcd.url", "etcd.tls"}) {
      if (report.given(setting)) report.warn(setting, "this setting has no effect without etcd.port");
    }
    return;
  }
  for (const std::string& text : s.metrics_urls) {
    const auto url = wire::etcd::parse_url(text);
    if (!url) report.error("etcd.metrics_urls", "expected URLs of the form http://host:port");
    if (url && url->tls && !s.tls) report.error("etcd.metrics_urls", "an https:// URL needs etcd.tls");
  }
  if (s.options.bcrypt_cost > 0 && s.options.bcrypt_cost < 4) report.error("etcd.bcrypt_cost", "the lowest cost is 4");
  const auto port = static_cast<uint16_t>(s.port);
  std::vector<std::string> hosts = settings::parse_list(s.address);
  if (hosts.empty()) hosts = {s.address};
  s.options.listen.clear();
  for (const std::string& one : hosts) s.options.listen.push_back({.host = one, .port = port});
  const auto remote = std::ranges::find_if_not(hosts, http::is_loopback);
  const std::string& address = remote == hosts.end() ? hosts.front() : *remote;
  if (tls_only && !s.tls && !http::is_loopback(address)) {
    report.warn("etcd.port", "the etcd API accepts connections without TLS even though tls.only is set: set etcd.tls");
  }
  std::string& url = s.options.url;
  if (url.ends_with('/')) url.pop_back();
  if (!url.empty()) {
    if (!is_member_url(url))
      report.error("etcd.url", fmt::format("'{}' is not a URL of the form http://host:2379", url));
    return;
  }
  const bool is_everywhere = address.empty() || address == "0.0.0.0" || address == "::";
  url = fmt::format("{}://{}", s.tls ? "https" : "http", env::to_string({is_everywhere ? host : address, port}));
  if (http::is_loopback(address) && !http::is_loopback(host)) {
    report.warn("etcd.port", fmt::format("the advertised etcd client URL {} is unreachable from other machines: set "
                                         "etcd.address, or etcd.url if you run `conclave etcd grpc`",
                                         url));
  }
}

std::vector<wire::etcd::Url> metrics_listeners(const EtcdSettings& s) {
  std::vector<wire::etcd::Url> listeners;
  for (const std::string& text : s.metrics_urls) {
    auto url = wire::etcd::parse_url(text);
    if (!url || s.port == 0) continue;
    std::string& host = url->address.host;
    host = env::is_every_address(host) ? "" : host == "localhost" ? "127.0.0.1" : host;
    listeners.push_back(*std::move(url));
  }
  return listeners;
}

Places places_of(const EtcdSettings& s) {
  Places places;
  for (const wire::etcd::Url& url : metrics_listeners(s))
    places.push_back({.setting = "etcd.metrics_urls", .path = {}, .address = url.address});
  for (const env::Address& address : s.options.listen)
    places.push_back({.setting = "etcd.port", .path = {}, .address = address});
  return places;
}

}  // namespace conclave::server
