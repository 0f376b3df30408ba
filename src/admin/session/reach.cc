#include "admin/session/reach.h"

#include <algorithm>

#include "admin/session/ask.h"

namespace conclave::cli {
namespace {

constexpr Duration kFirstReport = Duration::seconds(1);

}  // namespace

Result<> reach(SessionAccess& access, const std::vector<env::Address>& servers, const TlsContext& tls,
               Duration patience, const std::function<void(const std::string&)>& say) {
  const Duration at_once = std::min(patience, kFirstReport);
  if (access.wait_connected(at_once)) return {};
  const CellReport cell = ask_replicas(servers, tls, kFirstReport).value_or(CellReport());
  const bool foreign = !cell.replicas.empty() && std::ranges::all_of(cell.replicas, &ReplicaReport::is_foreign);
  if (foreign) {
    const ReplicaReport& first = cell.replicas.front();
    return fail(ErrorKind::unavailable, env::to_string(first.address) + ": " + first.problem());
  }
  for (const ReplicaReport& replica : cell.replicas) {
    if (say && !replica.serves()) say(env::to_string(replica.address) + ": " + replica.problem());
  }
  if (access.wait_connected(patience - at_once)) return {};
  return fail(ErrorKind::unavailable, "no server could be reached; the last server tried: " + access.last_failure());
}

}  // namespace conclave::cli
