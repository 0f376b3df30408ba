#include "settings/table.h"

#include <algorithm>

#include "settings/spelling/near.h"

namespace conclave::settings {

const Setting* Table::find(std::string_view name) const {
  const auto found = std::ranges::find(settings_, name, &Setting::name);
  return found == settings_.end() ? nullptr : &*found;
}

const Setting* Table::find_zoo(std::string_view zoo_name) const {
  if (zoo_name.empty()) return nullptr;
  const auto found = std::ranges::find(settings_, zoo_name, &Setting::zoo_name);
  return found == settings_.end() ? nullptr : &*found;
}

std::string_view Table::like(std::string_view name) const {
  std::vector<std::string_view> names;
  names.reserve(settings_.size());
  for (const Setting& setting : settings_) names.push_back(setting.name);
  const auto near = names_near(name, names);
  return near.size() == 1 ? near.front() : std::string_view();
}

std::vector<std::string_view> Table::sections() const {
  std::vector<std::string_view> names;
  for (const Setting& setting : settings_) {
    const std::string_view section = setting.name.substr(0, setting.name.find('.'));
    if (std::ranges::find(names, section) == names.end()) names.push_back(section);
  }
  return names;
}

}  // namespace conclave::settings
