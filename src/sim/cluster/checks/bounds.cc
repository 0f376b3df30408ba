#include "sim/cluster/checks/bounds.h"

#include <fmt/format.h>

#include "env/memory.h"
#include "sim/world/loop.h"

namespace conclave::sim {
namespace {

constexpr Duration kTurnMax = Duration::millis(10);

Executor& executor_of(const env::World& env) {
  return static_cast<Executor&>(env.executor);  // NOLINT(cppcoreguidelines-pro-type-static-cast-downcast)
}

}  // namespace

void set_bounds(const Plan& plan, const env::World& env, replica::Options* options) {
  if (plan.work_factor > 0) executor_of(env).charge_for_work(plan.work_factor);
  if (plan.buffer_bytes == 0) return;
  const auto bytes = static_cast<size_t>(plan.buffer_bytes);
  env.executor.memory().set_limits({.total = 8 * bytes, .state = 7 * bytes});
  options->transaction_bytes_in_flight_max = bytes / 32;
  options->consensus.bytes_in_flight_max = bytes / 16;
}

check::Violations check_turns_and_memory(ReplicaId id, const env::World& env) {
  check::Violations found;
  if (const auto& [work, job] = executor_of(env).longest_turn(); work > kTurnMax) {
    found.push_back({.checker = "turns",
                     .what = fmt::format("replica {} has worked for {} ms in one turn, last on '{}'", to_string(id),
                                         work.ms(), job)});
  }
  const env::Memory& memory = env.executor.memory();
  const size_t buffers = memory.total() - memory.used(env::Use::state);
  if (buffers <= memory.buffers_max()) return found;
  std::string what =
      fmt::format("replica {} has {} bytes in buffers, and room for {}:", to_string(id), buffers, memory.buffers_max());
  for (size_t use = 0; use < env::kUseNames.size(); ++use) {
    what += fmt::format(" {}={}", env::kUseNames[use], memory.used(static_cast<env::Use>(use)));
  }
  found.push_back({.checker = "memory", .what = std::move(what)});
  return found;
}

}  // namespace conclave::sim
