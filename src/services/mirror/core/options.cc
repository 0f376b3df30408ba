#include "services/mirror/core/options.h"

#include <fmt/format.h>

#include "services/mirror/core/record.h"
#include "state/tree/path.h"

namespace conclave::mirror {

Result<> check_paths(const Options& options) {
  const auto wrong = [](std::string_view path, std::string_view why) {
    return fail(ErrorKind::invalid_argument, fmt::format("{}: {}", path, why));
  };
  for (const std::string& path : {options.path, options.into}) {
    if (!state::valid_path(path)) return wrong(path, "expected the path of a node, such as /global");
    if (path == state::kRootPath)
      return wrong(path, "cannot mirror from or into the root node; use a path such as /global");
  }
  for (const std::string_view reserved : {state::kZooKeeperPath, kDirectory}) {
    if (state::within(options.into, reserved)) {
      return wrong(options.into, fmt::format("cannot mirror into the reserved path {}; change --into", reserved));
    }
  }
  for (const std::string& path : options.left_out) {
    if (!state::valid_path(path) || path == options.path || !state::within(path, options.path)) {
      return wrong(path, fmt::format("--except must be a path below {}", options.path));
    }
  }
  return {};
}

}  // namespace conclave::mirror
