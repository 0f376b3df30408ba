// Paths and user names in settings are compared literally. These functions recognize values that are valid, but were
// probably meant as a pattern or a list and will match nothing. Pure.
#pragma once

#include <string_view>

namespace conclave::server {

// Each returns what is suspicious and how to correct it, or an empty string.
std::string_view doubt_about_subtree(std::string_view path);
std::string_view doubt_about_key_prefix(std::string_view prefix);
std::string_view doubt_about_user(std::string_view scheme, std::string_view id);

}  // namespace conclave::server
