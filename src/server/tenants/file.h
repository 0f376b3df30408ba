// The file of tenants: TOML, a table for each (docs/operate/limits.md).
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "security/tenants/tenant.h"
#include "settings/problems.h"

namespace conclave::server {

inline constexpr size_t kTenantsMax = 10'000;

// In the order of the file, and fit for tenants::Tenants::define unless there is an error among the problems. Pure.
std::vector<tenants::Definition> parse_tenants(std::string_view text, const std::string& path,
                                               settings::Problems* problems);
// The same of a file; on any thread. `is_blank`: set to whether it has nothing but white space.
std::vector<tenants::Definition> read_tenants(const std::string& path, settings::Problems* problems,
                                              bool* is_blank = nullptr);

}  // namespace conclave::server
