// Limits for groups of clients: section tenants of a configuration.
#pragma once

#include <string>
#include <vector>

#include "settings/setting.h"

namespace conclave::server {

struct TenantsSettings {
  std::string file;  // empty: there are none
};

inline std::vector<settings::Setting> tenants_section(TenantsSettings& s) {
  return {{"tenants.file", "", &s.file, "path",
           "File that defines tenants and their limits; reloaded when it changes (empty means no tenants)."}};
}

}  // namespace conclave::server
