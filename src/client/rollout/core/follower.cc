#include "client/rollout/core/follower.h"

#include <algorithm>
#include <iterator>

#include "base/plant.h"

namespace conclave::rollout {
namespace {

bool is_usable(const Machine& machine, const std::string& content) {
  if (machine.verified.contains(content)) return true;
  // The files of a content have their names and sizes long before they have their bytes.
  return std::ranges::count(machine.stored, content) > 0 && CONCLAVE_PLANT(unverified_content_used);
}

void clean_up(const std::set<std::string>& needed, const Machine& machine, Steps* steps) {
  std::ranges::set_difference(machine.fetching, needed, std::back_inserter(steps->release));
  size_t kept = 0;
  for (const std::string& content : machine.stored) {
    if (!needed.contains(content) && ++kept > machine.keep) steps->remove.push_back(content);
  }
}

}  // namespace

Steps next_steps(const Wish& wish, const Machine& machine) {
  Steps steps;
  std::set<std::string> needed;
  bool knows_all = !wish.target.version.empty();
  for (const std::string& version : {wish.target.version, wish.target.former}) {
    const auto found = wish.contents.find(version);
    if (found == wish.contents.end()) {
      knows_all = knows_all && version.empty();
    } else if (needed.insert(found->second).second && !machine.fetching.contains(found->second)) {
      steps.fetch.push_back(found->second);
    }
  }
  if (!CONCLAVE_PLANT(content_in_use_removed)) needed.insert(machine.linked);
  // A file that is missing or empty in the cell is no reason to remove anything.
  if (knows_all) clean_up(needed, machine, &steps);

  const auto wanted = wish.contents.find(version_for(wish.target, machine.name));
  const bool moves =
      wanted != wish.contents.end() && wanted->second != machine.linked && is_usable(machine, wanted->second);
  if (machine.command_runs) {
    steps.stop_command = moves;
  } else if (moves) {
    steps.link = wanted->second;
  } else {
    steps.run_command = machine.command_is_due && is_usable(machine, machine.linked);
  }
  return steps;
}

}  // namespace conclave::rollout
