// The services of a machine and their checks, as the operator writes them: a file in TOML with a [[service]] for each.
// docs/addons/registry.md has an example. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "registry/checks.h"
#include "settings/problems.h"

namespace conclave::server {

// `text`: as decode_text() gives it. `path`: for the problems alone. When there is an error among them the services
// must not be used.
std::vector<registry::ServiceSpec> parse_services(std::string_view text, const std::string& path,
                                                  settings::Problems* problems);

}  // namespace conclave::server
