#include "cli/rollout/by_hand.h"

#include <fmt/format.h>
#include <functional>

#include "base/printing/json.h"
#include "cli/rollout/seeds.h"
#include "rollout/target.h"

namespace conclave::cli {
namespace {

using UseTarget = std::function<void(const rollout::Target&, chubby::HandleId, uint64_t generation)>;

void with_target(Run& run, const std::string& path, chubby::Mode mode, const UseTarget& use) {
  run.service().open(path, {.mode = mode}, [&run, path, use](const chubby::Outcome<chubby::Opened>& opened) {
    if (!opened) return run.fail(path, opened.error());
    const chubby::HandleId file = opened->handle;
    run.service().get_contents(file, [&run, path, use, file](const chubby::Outcome<chubby::Contents>& there) {
      if (!there) return run.fail(path, there.error());
      const auto target = rollout::parse_target(there->contents);
      if (target) return use(*target, file, there->stat.content_generation);
      run.complain(fmt::format("{}: {}", path, target.error().message));
      run.finish(kCellRefused);
    });
  });
}

void print_target(Run& run, const rollout::Target& target) {
  const auto or_null = [](const std::string& version) { return version.empty() ? "null" : json_string(version); };
  if (run.json()) {
    run.print(fmt::format(R"({{"version":{},"percent":{},"former":{}}})"
                          "\n",
                          or_null(target.version), target.percent, or_null(target.former)));
  } else if (target.is_under_way()) {
    run.print(
        fmt::format("{} for {} % of the machines, {} for the others\n", target.version, target.percent, target.former));
  } else {
    run.print(target.version.empty() ? "nothing has been released\n" : target.version + " for all machines\n");
  }
  run.finish(kCellDone);
}

}  // namespace

void show_rollout(Run& run, const std::string& directory) {
  with_target(run, node_in(directory, rollout::kTargetName), {},
              [&run](const rollout::Target& target, chubby::HandleId, uint64_t) { print_target(run, target); });
}

void go_back(Run& run, const std::string& directory) {
  const std::string path = node_in(directory, rollout::kTargetName);
  with_target(run, path, {.write = true},
              [&run, directory, path](const rollout::Target& target, chubby::HandleId file, uint64_t generation) {
                if (!target.is_under_way()) {
                  run.complain("no roll-out is under way; to return to an earlier version, roll that out");
                  return run.finish(kCellRefused);
                }
                run.service().set_contents(
                    file, target.former, generation,
                    [&run, directory, path, former = target.former](const chubby::Outcome<chubby::Stat>& written) {
                      if (written) return print_target(run, {.version = former});
                      if (written.error().code == chubby::CallCode::generation_mismatch) return go_back(run, directory);
                      run.fail(path, written.error());
                    });
              });
}

}  // namespace conclave::cli
