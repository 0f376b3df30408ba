#include "admin/migrate/zoo_properties.h"

#include <algorithm>

#include "os/read_file.h"
#include "settings/load.h"

namespace conclave::cli {

std::vector<settings::Property> zoo_properties(const std::string& path) {
  std::vector<settings::Property> properties =
      settings::parse_properties(settings::read_text(os::read_whole_file, path).value_or(""));
  const auto dynamic = std::ranges::find(properties, "dynamicConfigFile", &settings::Property::key);
  if (dynamic == properties.end()) return properties;
  const auto servers =
      settings::parse_properties(settings::read_text(os::read_whole_file, dynamic->value).value_or(""));
  properties.insert(properties.end(), servers.begin(), servers.end());
  return properties;
}

}  // namespace conclave::cli
