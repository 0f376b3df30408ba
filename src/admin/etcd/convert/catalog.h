// The settings of etcd 3.4 to 3.7, and what to report if a conversion does not use one. Pure.
#pragma once

#include <string>
#include <string_view>

namespace conclave::cli::etcd_convert {

struct KnownSetting {
  std::string_view names;  // separated by spaces
  std::string_view why_unused;
  bool restricts_access = false;  // The operator has to agree to losing it.
};

// Returns the name without the prefix "experimental-", which etcd 3.6 removed from many flags.
std::string current_name(std::string_view name);
// Returns null if etcd has no such setting.
const KnownSetting* find_setting(std::string_view name);
// Such a flag needs no value.
bool is_switch(std::string_view name);
// etcd ignores such a name at the top level of a YAML file.
bool is_flag_only(std::string_view name);

}  // namespace conclave::cli::etcd_convert
