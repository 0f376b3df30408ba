#include "admin/member/can_stop.h"

#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <thread>
#include <utility>

#include "admin/member/find_master.h"
#include "cli/command/output.h"
#include "health/tolerance.h"

namespace conclave::cli {

Result<> check_can_stop(const MemberOptions& options, int64_t id) {
  // Within this time, an idle replica syncs its disk and a broken link is noticed.
  constexpr std::chrono::milliseconds kObservation{1800};
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(options.timeout.ms());
  MemberOptions each = options;
  each.timeout = std::min(options.timeout, Duration::seconds(2));
  Result<CellReport> cell = ask_cell(each);
  Result<> safe;
  do {
    std::this_thread::sleep_for(kObservation);
    const Result<CellReport> before = std::exchange(cell, ask_cell(each));
    if (!before || !cell) return std::unexpected(before ? cell.error() : before.error());
    safe = may_stop(*before, *cell, id);
    if (!safe && safe.error().kind == ErrorKind::not_found) break;
  } while (!safe && std::chrono::steady_clock::now() + kObservation < deadline);

  print_json_result(JsonObject()
                        .number("replica", id)
                        .boolean("can_stop", safe.has_value())
                        .text("reason", safe ? "" : safe.error().message));
  if (!safe) return fail(safe.error().kind, fmt::format("do not stop replica {}: {}", id, safe.error().message));
  for (const ReplicaReport& replica : cell->replicas) {
    const bool is_older = replica.status.id && replica.status.detail < wire::admin::Detail::progress;
    if (is_older && replica.status.id != id) {
      print_error("warning: {} runs an older release, which does not report its disk and its links\n", replica.name());
    }
  }
  print_note("replica {} can be stopped\n", id);
  return {};
}

}  // namespace conclave::cli
