#include "server/etcd/settings.h"

#include <algorithm>
#include <fmt/format.h>

#include "settings/ranges.h"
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

std::vector<settings::Setting> etcd_section(EtcdSettings& s, replica::HistoryOptions& history) {
  using namespace settings;
  constexpr int64_t kBytesMax = int64_t{1} << 50;
  frontend::etcd::Limits& limits = s.options.limits;
  return {
      {"etcd.port", "", &s.port, "port",
       "Port of the etcd v3 API: JSON over HTTP, and the calls that `conclave etcd grpc` passes on. 0: off. Once a "
       "replica has offered it, releases without it cannot read the cell's data.",
       0, kPortMax},
      {"etcd.address", "", &s.address, "host",
       "Address to listen on. Empty: every interface. Until authentication is enabled, anyone who reaches it can read "
       "and write all keys."},
      {"etcd.url", "", &s.options.url, "URL",
       "Where clients reach this replica, for the member list; that of `conclave etcd grpc` if there is one. Empty: "
       "this port, at `address` or at the host of this replica's member entry."},
      {"etcd.tls", "", &s.tls, "", "Take only connections with TLS, with the certificate of section `tls`."},
      {"etcd.history_ms", "", &history.age_max, "ms",
       "Age at which the master compacts old versions of keys. 0: only their size counts.", 0, 3650 * kDay},
      {"etcd.history_bytes", "", &history.bytes_max, "bytes",
       "Memory of old versions above which the master compacts them sooner. At most a sixteenth of `memory.bytes`, "
       "unless given.",
       0, kBytesMax},
      {"etcd.history_min_ms", "", &history.age_min, "ms",
       "Age below which the master compacts nothing. If that history takes half of `memory.tree_bytes_max`, puts are "
       "refused.",
       1'000, kDay},
      {"etcd.progress_ms", "", &s.options.progress_interval, "ms",
       "Time between two reports of progress to an idle watch that has asked for them.", 100, kDay},
      {"etcd.request_timeout_ms", "", &s.options.request_timeout, "ms",
       "Time after which a call without an outcome ends with `request timed out`.", 100, kDay},
      {"etcd.token_ms", "", &s.options.token_lifetime, "ms", "Time for which a login is valid.", 1'000, 3650 * kDay},
      {"etcd.connections_max", "", &limits.connections_max, "connections",
       "Connections in total. Further ones are closed.", 1, kMany},
      {"etcd.watches_max", "", &limits.watches_max, "watches",
       "Watches in total. They also take at most a sixteenth of `memory.bytes`, and 256 MiB.", 1, kMany},
      {"etcd.answer_bytes_max", "", &limits.answer_bytes_max, "bytes",
       "Size of one response to a `conclave etcd grpc` of release 0.1.0, which cannot stream it. At most a "
       "thirty-second of `memory.bytes`, unless given.",
       4 * kMiB, 1'024 * kMiB},
      {"etcd.unsent_bytes_max", "", &limits.unsent_bytes_max, "bytes",
       "Size of what all clients have not read, or have sent in part. Near it, large responses wait and "
       "stalled connections are closed. At most an eighth of `memory.bytes`, unless given.",
       8 * kMiB, kBytesMax},
  };
}

void check(EtcdSettings& s, const std::string& host, bool tls_only, settings::Report& report) {
  if (s.port == 0) {
    for (const std::string_view setting : {"etcd.address", "etcd.url", "etcd.tls"}) {
      if (report.given(setting)) report.warn(setting, "has no effect without etcd.port");
    }
    return;
  }
  const auto port = static_cast<uint16_t>(s.port);
  s.options.listen = {{.host = s.address, .port = port}};
  if (tls_only && !s.tls && !http::is_loopback(s.address)) {
    report.warn("etcd.port", "takes connections without TLS, whatever tls.only says: set etcd.tls");
  }
  std::string& url = s.options.url;
  if (url.ends_with('/')) url.pop_back();
  if (!url.empty()) {
    if (!is_member_url(url)) report.error("etcd.url", fmt::format("'{}' is not like http://host:2379", url));
    return;
  }
  const bool is_everywhere = s.address.empty() || s.address == "0.0.0.0" || s.address == "::";
  url = fmt::format("{}://{}", s.tls ? "https" : "http", env::to_string({is_everywhere ? host : s.address, port}));
  if (http::is_loopback(s.address) && !http::is_loopback(host)) {
    report.warn("etcd.port", fmt::format("the member list sends clients to {}, which only this machine reaches: set "
                                         "etcd.address, or etcd.url for `conclave etcd grpc`",
                                         url));
  }
}

Places places_of(const EtcdSettings& s) {
  if (s.port == 0) return {};
  return {{.setting = "etcd.port", .path = {}, .address = {.host = s.address, .port = static_cast<uint16_t>(s.port)}}};
}

}  // namespace conclave::server
