// The etcd v3 API: section etcd of a configuration.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "frontend/etcd/settings.h"
#include "server/places.h"
#include "server/replica/settings.h"
#include "settings/report.h"
#include "settings/setting.h"
#include "wire/etcd/url.h"

namespace conclave::server {

struct EtcdSettings {
  int64_t port = 0;  // 0: off
  std::string address = "127.0.0.1";
  bool tls = false;
  std::vector<std::string> metrics_urls;
  frontend::etcd::Settings options;          // once checked, complete
  std::map<ReplicaId, uint64_t> member_ids;  // Only `conclave etcd server` sets them.
};

// The bounds of the history are the replica's.
std::vector<settings::Setting> etcd_section(EtcdSettings& s, replica::Options& replica);
// `host`: by which others know this replica. `tls_only`: ZooKeeper's clients must use TLS.
void check(EtcdSettings& s, const std::string& host, bool tls_only, settings::Report& report);
std::vector<wire::etcd::Url> metrics_listeners(const EtcdSettings& s);
Places places_of(const EtcdSettings& s);

}  // namespace conclave::server
