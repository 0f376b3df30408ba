#include "server/literal_names.h"

#include <algorithm>
#include <initializer_list>

namespace conclave::server {
namespace {

bool contains_one_of(std::string_view text, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts, [text](std::string_view part) { return text.contains(part); });
}

bool has_stray_space(std::string_view text) {
  return text.starts_with(' ') || text.ends_with(' ') ||
         contains_one_of(text, {"\t", "\n", "\r", "\u00a0", "\u200b", "\ufeff"});
}

}  // namespace

std::string_view doubt_about_subtree(std::string_view path) {
  if (contains_one_of(path, {",/", ", ", ";/", "; ", " /", ":/", "|/"}) || path.ends_with(',') || path.ends_with(';')) {
    return "the value is read as one path: write each path as a separate list item";
  }
  if (path.find_first_of("*?[{") != std::string_view::npos || path.contains("/$")) {
    return "wildcards and variables are not expanded: give the root path of the subtree";
  }
  if (has_stray_space(path) || path.contains("/ ")) return "the path contains stray whitespace: remove the whitespace";
  return {};
}

std::string_view doubt_about_key_prefix(std::string_view prefix) {
  if (contains_one_of(prefix, {",/", ", "}))
    return "the value is read as one prefix: write each as a separate list item";
  if (prefix.contains('*')) return "wildcards are not expanded: give only the beginning of the keys";
  if (has_stray_space(prefix)) return "the prefix contains stray whitespace: remove the whitespace";
  return {};
}

std::string_view doubt_about_user(std::string_view scheme, std::string_view id) {
  if (has_stray_space(id)) return "the user name contains stray whitespace: remove the whitespace";
  if (scheme == "x509") {  // CN=*.example.com is a real subject
    if (id.ends_with("=*")) return "wildcards are not expanded: list each user";
    for (size_t at = id.find(", "); at != std::string_view::npos; at = id.find(", ", at + 1)) {
      if (at == 0 || id[at - 1] != '\\')
        return "remove spaces after commas in the certificate subject, as in CN=app,O=example";
    }
    return contains_one_of(id, {"x509:", "sasl:"}) ? "the value is read as one user: list each user separately" : "";
  }
  if (id.find_first_of("*?") != std::string_view::npos) return "wildcards are not expanded: list each user";
  if (id.find_first_of(",;") != std::string_view::npos || contains_one_of(id, {" sasl:", " ip:"})) {
    return "the value is read as one user: list each user separately";
  }
  return {};
}

}  // namespace conclave::server
