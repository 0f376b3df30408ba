#include "client/rollout/answers.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace conclave::rollout {
namespace {

using nlohmann::json;

// An agent that has others hears one of them about once a second.
constexpr uint64_t kCutOffMs = 10'000;

// Null if `object` has no such member of that type.
template <class T>
const T* member(const json& object, const char* name) {
  const auto found = object.find(name);
  return found == object.end() ? nullptr : found->get_ptr<const T*>();
}

}  // namespace

Result<std::map<std::string, bool>> read_health(std::string_view text) {
  const auto no_agent = [] { return fail(ErrorKind::corrupt, "the server at this address is not a registry agent"); };
  const json answer = json::parse(text, nullptr, false);
  const auto* const rows = member<json::array_t>(answer, "services");
  const auto* const silence_ms = member<json::number_unsigned_t>(answer, "silence_ms");
  if (rows == nullptr || silence_ms == nullptr) return no_agent();

  std::map<std::string, bool> health;
  bool misses_others = rows->empty();
  for (const json& row : *rows) {
    const auto* const machine = member<std::string>(row, "member");
    const auto* const state = member<std::string>(row, "state");
    const auto* const healthy = member<bool>(row, "healthy");
    if (machine == nullptr || state == nullptr || healthy == nullptr) return no_agent();
    bool& all_healthy = health.try_emplace(*machine, true).first->second;
    all_healthy = all_healthy && *healthy;
    misses_others = misses_others || *state != "alive";
  }
  if (misses_others && *silence_ms > kCutOffMs)
    return fail(ErrorKind::unavailable, "the registry agent cannot reach any other machine");
  return health;
}

std::string write_seed_status(const SeedStatus& status) {
  // The info hash has only hexadecimal digits, so it needs no escaping.
  return fmt::format(R"({{"info_hash":"{}","held":{},"complete":{},"fetching":{},"generation":{},"verified_bytes":{}}})"
                     "\n",
                     status.info_hash, status.held, status.complete, status.fetching,
                     status.generation ? std::to_string(*status.generation) : "null", status.verified_bytes);
}

std::optional<SeedStatus> read_seed_status(std::string_view text) {
  const json answer = json::parse(text, nullptr, false);
  const auto* const info_hash = member<std::string>(answer, "info_hash");
  const auto* const held = member<bool>(answer, "held");
  const auto* const complete = member<json::number_unsigned_t>(answer, "complete");
  const auto* const fetching = member<json::number_unsigned_t>(answer, "fetching");
  if (info_hash == nullptr || held == nullptr || complete == nullptr || fetching == nullptr) return std::nullopt;
  SeedStatus status{.info_hash = *info_hash, .held = *held, .complete = *complete, .fetching = *fetching};
  if (const auto* number = member<json::number_unsigned_t>(answer, "generation")) status.generation = *number;
  if (const auto* number = member<json::number_unsigned_t>(answer, "verified_bytes")) status.verified_bytes = *number;
  return status;
}

}  // namespace conclave::rollout
