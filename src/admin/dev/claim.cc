#include "admin/dev/claim.h"

#include <filesystem>
#include <system_error>
#include <utility>

namespace conclave::cli {
namespace {

Result<std::unique_ptr<os::Files>> locked(const std::string& directory) {
  auto files = os::Files::open_directory(directory);
  if (!files) return files;
  if (auto lock = (*files)->lock(); !lock) return std::unexpected(lock.error());
  return files;
}

}  // namespace

Result<std::unique_ptr<os::Files>> claim_data(const DevPlan& plan) {
  auto data = locked(plan.directory);
  if (!data) return data;
  for (int id = 1; id <= plan.replicas; ++id) {
    std::error_code ignored;  // what cannot be seen is told when it is used
    if (!std::filesystem::exists(plan.replica_directory(id), ignored)) continue;
    // One that was started by hand. It is let go at once, for the replica that is to run there.
    if (auto replica = locked(plan.replica_directory(id)); !replica) return std::unexpected(replica.error());
  }
  return data;
}

}  // namespace conclave::cli
