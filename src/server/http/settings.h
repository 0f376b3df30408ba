// HTTP for monitoring: section http of a configuration.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/places.h"
#include "settings/report.h"
#include "settings/setting.h"

namespace conclave::server {

struct HttpSettings {
  bool enabled = true;
  std::string address = "127.0.0.1";
  int64_t port = 8'080;
  std::vector<std::string> hosts;  // names by which the page may be asked for
  std::string tls_address;         // empty: every interface
  int64_t tls_port = 0;            // 0: none
  std::vector<std::string> proxies;
  bool exporter = false;
  std::string exporter_address = "127.0.0.1";
  int64_t exporter_port = 7'000;
};

std::vector<settings::Setting> http_section(HttpSettings& s);
Places places_of(const HttpSettings& http);
void check(const HttpSettings& http, settings::Report& report);

}  // namespace conclave::server
