// Reads etcd's settings from its flags, its environment and its YAML file, with etcd's precedence. Pure.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "settings/load.h"
#include "settings/problems.h"

namespace conclave::cli::etcd_convert {

struct Given {
  std::string value;
  std::string spelling;  // such as "--data-dir" or "ETCD_DATA_DIR"
  settings::SourceLine where = {};
  bool is_yaml = false;
  // Why the setting cannot be interpreted, although it may matter; empty if it can be.
  std::string_view obstacle = {};
};
using GivenSettings = std::map<std::string, Given, std::less<>>;  // by the current name of the flag

struct Sources {
  std::vector<std::string> flags = {};
  std::vector<std::string> environment = {};  // NAME=VALUE
  std::string environment_file = {};          // It overrides `environment`, as in systemd.
  std::string yaml_file = {};
};

// Settings with empty values are left out.
GivenSettings read_sources(const Sources& sources, const settings::FileReader& read, settings::Problems* problems);

// Reads the assignments that systemd and a shell would. Each is spelled as the name of its variable.
std::vector<Given> read_environment_file(const std::string& path, std::string_view text, settings::Problems* problems);
GivenSettings read_yaml_file(const std::string& path, std::string_view text, settings::Problems* problems);

}  // namespace conclave::cli::etcd_convert
