// The settings that an imported tree depends on. ZooKeeper usually gets them from JVM flags, which a cell does not
// read. Pure.
#pragma once

#include <string>
#include <vector>

#include "admin/migrate/core/apache_tree.h"

namespace conclave::migrate {

// Returns one sentence for each setting, with the evidence in the tree.
std::vector<std::string> needed_settings(const ApacheTree& tree);

struct PresentSettings {
  size_t request_bytes_max = 1'048'575;  // jute.maxbuffer
  bool has_sasl = false;
  bool has_tls = false;
  bool enforces_quotas = false;
};
struct NeededSetting {
  std::string text;
  bool is_required = true;  // Without it, clients could not read or write some nodes.
};
// The same for a configuration that has some of them already.
std::vector<NeededSetting> needed_settings(const ApacheTree& tree, const PresentSettings& present);

}  // namespace conclave::migrate
