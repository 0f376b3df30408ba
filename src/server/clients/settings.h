// Clients of ZooKeeper's protocol: sections clients and sessions of a configuration.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/time.h"
#include "frontend/zookeeper/settings.h"
#include "os/network/newcomers.h"
#include "settings/report.h"
#include "settings/setting.h"

namespace conclave::server {

struct ClientsSettings {
  ClientsSettings();

  std::string address;  // empty: every interface
  int64_t port = 2'181;
  os::NewcomerLimits newcomers;
  bool local_administration = false;
  std::string zookeeper_release;          // check() parses it into options.release
  frontend::zookeeper::Settings options;  // as far as files say
};

std::vector<settings::Setting> clients_section(ClientsSettings& s);
std::vector<settings::Setting> sessions_section(ClientsSettings& s, Duration& touch_interval);
void check(ClientsSettings& clients, settings::Report& report);

}  // namespace conclave::server
