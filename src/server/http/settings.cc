#include "server/http/settings.h"

#include <fmt/format.h>
#include <string_view>

#include "settings/ranges.h"

namespace conclave::server {

std::vector<settings::Setting> http_section(HttpSettings& s) {
  using namespace settings;
  return {
      {"http.enabled", "admin.enableServer", &s.enabled, "",
       "Serve health checks, metrics and admin commands over HTTP. If the HTTP port cannot be opened, the server logs "
       "the failure and runs without that port."},
      {"http.address", "admin.serverAddress", &s.address, "host",
       "HTTP listen address (empty means every interface). Anyone who reaches this address can read metrics and admin "
       "command output."},
      {"http.port", "admin.serverPort", &s.port, "port", "HTTP port to listen on.", 1, 65'535},
      {"http.hosts", "", &s.hosts, "names",
       "Host names by which browsers may open the console, in addition to `localhost` and IP addresses."},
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
  if (http.exporter) add("http.exporter_port", http.exporter_address, http.exporter_port);
  return places;
}

// ZooKeeper offers both on every interface.
void check(const HttpSettings& http, settings::Report& report) {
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
