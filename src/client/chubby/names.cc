#include "client/chubby/names.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <utility>

#include "client/chubby/session/convert.h"

namespace conclave::chubby {
namespace {

constexpr std::string_view kPrefix = "/ls/";
constexpr std::string_view kLocal = "local";

Outcome<std::string> checked_path(std::string path) {
  const std::string_view rule = !path.starts_with('/')                   ? "begin with /"
                                : path.contains("//")                    ? "not contain //"
                                : path.size() > 1 && path.ends_with('/') ? "not end with /"
                                                                         : "";
  if (!rule.empty()) return failed(CallCode::bad_argument, fmt::format("invalid path: {}; a path must {}", path, rule));
  if (path.size() > wire::kPathBytesMax)
    return failed(CallCode::bad_argument, fmt::format("the path is too long: {} bytes", path.size()));
  return path;
}

}  // namespace

Outcome<Name> parse_name(std::string_view name) {
  Name out;
  std::string_view path = name;
  if (name.starts_with(kPrefix)) {
    path.remove_prefix(kPrefix.size());
    const size_t slash = std::min(path.find('/'), path.size());
    out.cell = path.substr(0, slash);
    path.remove_prefix(slash);
    if (out.cell.empty())
      return failed(CallCode::bad_argument, fmt::format("invalid path: {}; a cell name must follow /ls/", name));
    if (out.cell == kLocal) out.cell.clear();
    if (path.empty()) path = "/";
  }
  auto checked = checked_path(std::string(path));
  if (!checked) return std::unexpected(std::move(checked.error()));
  out.path = std::move(*checked);
  return out;
}

Outcome<std::string> path_below(std::string_view parent, std::string_view relative) {
  if (relative.empty() || relative.starts_with('/'))
    return failed(CallCode::bad_argument,
                  fmt::format("invalid relative path \"{}\": the path must not be empty or begin with /", relative));
  return checked_path(fmt::format("{}/{}", parent == "/" ? "" : parent, relative));
}

std::string parent_path(std::string_view path) {
  return std::string(path.substr(0, std::max<size_t>(1, path.rfind('/'))));
}

Outcome<std::vector<LockName>> in_lock_order(const std::vector<LockName>& locks, LockMode otherwise,
                                             std::string_view home) {
  std::map<std::pair<std::string, std::string>, LockName> by_path;  // and by cell
  std::string cell;
  for (const LockName& lock : locks) {
    auto name = parse_name(lock.name);
    if (!name) return std::unexpected(std::move(name.error()));
    if (home.empty() && !cell.empty() && !name->cell.empty() && name->cell != cell)
      return failed(CallCode::wrong_cell,
                    fmt::format("all paths of one call must be in one cell, but are in {} and {}", cell, name->cell));
    if (!name->cell.empty()) cell = name->cell;
    const LockMode mode = lock.mode.value_or(otherwise);
    const std::string_view in_cell = home.empty() || name->cell.empty() ? home : name->cell;
    LockName& known =
        by_path.try_emplace({std::move(name->path), std::string(in_cell)}, LockName{lock.name, mode}).first->second;
    if (mode == LockMode::exclusive) known.mode = mode;
    if (!name->cell.empty()) known.name = lock.name;  // so that its cell is checked
  }
  std::vector<LockName> out;
  out.reserve(by_path.size());
  for (auto& [path, lock] : by_path) out.push_back(std::move(lock));
  return out;
}

}  // namespace conclave::chubby
