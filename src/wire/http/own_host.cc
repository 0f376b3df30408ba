#include "wire/http/own_host.h"

#include <algorithm>

#include "base/codec/text.h"
#include "wire/http/head.h"

namespace conclave::http {
namespace {

// No name in DNS looks like one: the last part of a name is no number, and has no colon.
bool is_address(std::string_view host) {
  const std::string_view allowed = host.contains(':') ? "0123456789abcdef:." : "0123456789.";
  return !host.empty() && host.find_first_not_of(allowed) == std::string_view::npos;
}

}  // namespace

bool is_own_host(std::string_view host, const std::vector<std::string>& names) {
  std::string name;
  if (host.starts_with('[')) {
    host.remove_prefix(1);
    name = take_until(']', &host);
    if (!name.contains(':') || !(host.empty() || host.starts_with(':'))) return false;
    if (!host.empty()) host.remove_prefix(1);
  } else {
    name = take_until(':', &host);
  }
  if (!std::ranges::all_of(host, [](char c) { return c >= '0' && c <= '9'; })) return false;
  name = in_small_letters(name);
  const auto is_name = [&](const std::string& each) { return in_small_letters(each) == name; };
  return name == "localhost" || is_address(name) || std::ranges::any_of(names, is_name);
}

}  // namespace conclave::http
