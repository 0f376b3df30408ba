#include "server/http/settings.h"

#include <fmt/format.h>
#include <string_view>

#include "base/printing/printable.h"
#include "settings/ranges.h"
#include "state/service/acl/ip_range.h"

namespace conclave::server {

std::vector<settings::Setting> http_section(HttpSettings& s) {
  using namespace settings;
  return {
      {"http.enabled", "admin.enableServer", &s.enabled, "",
       "Serve health checks, metrics and admin commands over HTTP. If the HTTP port cannot be opened, the server logs "
       "the failure and runs without that port."},
      {"http.address", "admin.serverAddress", &s.address, "host",
       "HTTP listen address (empty means every interface). Metrics and admin command output require no login."},
      {"http.port", "admin.serverPort", &s.port, "port", "HTTP port to listen on.", 1, 65'535},
      {"http.hosts", "", &s.hosts, "names",
       "Host names allowed for the console without HTTPS, besides `localhost` and IP addresses."},
      {"http.tls_address", "", &s.tls_address, "host",
       "Listen address for `http.tls_port` (empty means every interface)."},
      {"http.tls_port", "", &s.tls_port, "port",
       "Port on which the console is served over HTTPS, with `tls.certificate`, to users who log in (0 means none).", 0,
       65'535},
      {"http.proxies", "", &s.proxies, "addresses",
       "IP addresses or CIDR ranges of reverse proxies. They must report HTTPS in `X-Forwarded-Proto`, and reach only "
       "the console, `/health` and `/ready`."},
      {"http.exporter", "metricsProvider.className", &s.exporter, "",
       "Also serve `/metrics` on a separate port. In zoo.cfg, naming ZooKeeper's PrometheusMetricsProvider enables "
       "this exporter."},
      {"http.exporter_address", "metricsProvider.httpHost", &s.exporter_address, "host",
       "Listen address of the Prometheus exporter (empty means every interface)."},
      {"http.exporter_port", "metricsProvider.httpPort", &s.exporter_port, "port", "Port of the Prometheus exporter.",
       1, 65'535},
  };
}

Places places_of(const HttpSettings& http) {
  Places places;
  const auto add = [&places](std::string_view setting, const std::string& host, int64_t port) {
    places.push_back({.setting = setting,
                      .path = {},
                      .address = {.host = host, .port = static_cast<uint16_t>(port)},
                      .required = false});
  };
  if (http.enabled) add("http.port", http.address, http.port);
  if (http.tls_port != 0) {
    add("http.tls_port", http.tls_address, http.tls_port);
    places.back().required = true;
  }
  if (http.exporter) add("http.exporter_port", http.exporter_address, http.exporter_port);
  return places;
}

void check(const HttpSettings& http, settings::Report& report) {
  for (const std::string& proxy : http.proxies) {
    if (state::parse_ip_range(proxy)) continue;
    report.error("http.proxies", fmt::format("\"{}\" is neither an IP address nor a CIDR range", printable(proxy)));
  }
  if (http.tls_port == 0 && !http.tls_address.empty()) {
    report.warn("http.tls_address", "this setting has no effect unless " + report.name("http.tls_port") + " is set");
  }
  // ZooKeeper offers both ports on every interface.
  if (!report.is_zoo_cfg()) return;
  const auto warn_of_loopback = [&report](std::string_view setting, std::string_view address) {
    if (!report.given(setting) || report.given(address)) return;
    report.warn(setting,
                fmt::format("this HTTP port listens on loopback only: set {} to allow access from other machines",
                            report.name(address)));
  };
  if (http.enabled) warn_of_loopback("http.port", "http.address");
  if (http.exporter) warn_of_loopback("http.exporter", "http.exporter_address");
}

}  // namespace conclave::server
