#include "sim/cluster/plan/plan.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <variant>

#include "base/codec/text.h"
#include "consensus/api/engine.h"
#include "consensus/factory/engine_kind.h"

namespace conclave::sim {
namespace {

struct Setting {
  std::string_view name;
  std::variant<int64_t Plan::*, Duration Plan::*, bool Plan::*> field;
  int64_t low = 0;  // microseconds for times
  int64_t high = INT64_MAX;
};

constexpr int64_t kSecond = 1'000'000;

constexpr std::array kSettings = {
    Setting{"seed", &Plan::seed},
    Setting{"replicas", &Plan::replicas, 1, 7},
    Setting{"witnesses", &Plan::witnesses, 0, 3},
    Setting{"spare-witnesses", &Plan::spare_witnesses, 0, 8},
    Setting{"witness-log-bytes", &Plan::witness_log_bytes, 1, 1 << 30},
    Setting{"observers", &Plan::observers, 0, 4},
    Setting{"spares", &Plan::spares, 0, 8},
    Setting{"founded", &Plan::founded},
    Setting{"engine", &Plan::engine, 0, int64_t{consensus::kEngineRows.size()} - 1},
    Setting{"tick", &Plan::tick, 1000, kSecond},
    Setting{"heartbeat", &Plan::heartbeat, 1000, 10 * kSecond},
    Setting{"promise", &Plan::promise, 1000, 60 * kSecond},
    Setting{"election-timeout-min", &Plan::election_timeout_min, 1000, 60 * kSecond},
    Setting{"election-timeout-max", &Plan::election_timeout_max, 1000, 60 * kSecond},
    Setting{"leases", &Plan::leases},
    Setting{"patience", &Plan::patience, kSecond, 600 * kSecond},
    Setting{"clock-drift-ppm", &Plan::clock_drift_ppm, 0, 100'000},
    Setting{"learning", &Plan::learning, 0, 2},
    Setting{"slots-in-flight-max", &Plan::slots_in_flight_max, 1},
    Setting{"message-bytes-max", &Plan::message_bytes_max, 1},
    Setting{"transactions-in-flight-max", &Plan::transactions_in_flight_max, 1},
    Setting{"closing-bytes-max", &Plan::closing_bytes_max, 1, 1 << 30},
    Setting{"epoch-counter-high", &Plan::epoch_counter_high, 2, 0xFFFF'FFFF},
    Setting{"transactions-per-entry-max", &Plan::transactions_per_entry_max, 1},
    Setting{"snapshot-entries", &Plan::snapshot_entries, 1},
    Setting{"snapshot-share-percent", &Plan::snapshot_share_percent, 0, 10'000},
    Setting{"snapshot-slice-bytes", &Plan::snapshot_slice_bytes, 1, 64 << 20},
    Setting{"entries-kept-in-memory", &Plan::entries_kept_in_memory, 0},
    Setting{"log-bytes-in-memory", &Plan::log_bytes_in_memory, 1, 1 << 30},
    Setting{"snapshots-kept", &Plan::snapshots_kept, 1, 10},
    Setting{"journal-segment-bytes", &Plan::journal_segment_bytes, 16 << 10, 1 << 30},
    Setting{"latency-min", &Plan::latency_min, 0, 10 * kSecond},
    Setting{"latency-max", &Plan::latency_max, 0, 10 * kSecond},
    Setting{"sync-time-max", &Plan::sync_time_max, 100, 10 * kSecond},
    Setting{"survive-percent", &Plan::survive_percent, 0, 100},
    Setting{"clients", &Plan::clients, 0, 200},
    Setting{"idle-clients", &Plan::idle_clients, 0, 200},
    Setting{"session-timeout", &Plan::session_timeout, kSecond, 600 * kSecond},
    Setting{"pause-between-operations", &Plan::pause_between_operations, 100, 3600 * kSecond},
    Setting{"pipelined", &Plan::pipelined, 1, 1000},
    Setting{"keys", &Plan::keys, 1, 10'000},
    Setting{"data-bytes-max", &Plan::data_bytes_max, 0, 1 << 20},
    Setting{"random-data", &Plan::random_data},
    Setting{"share-create", &Plan::share_create, 0, 1000},
    Setting{"share-remove", &Plan::share_remove, 0, 1000},
    Setting{"share-set", &Plan::share_set, 0, 1000},
    Setting{"share-get", &Plan::share_get, 0, 1000},
    Setting{"share-exists", &Plan::share_exists, 0, 1000},
    Setting{"share-children", &Plan::share_children, 0, 1000},
    Setting{"share-sync-get", &Plan::share_sync_get, 0, 1000},
    Setting{"share-multi", &Plan::share_multi, 0, 1000},
    Setting{"share-sequential", &Plan::share_sequential, 0, 1000},
    Setting{"watch-percent", &Plan::watch_percent, 0, 100},
    Setting{"read-only-percent", &Plan::read_only_percent, 0, 100},
    Setting{"session-end-per-million", &Plan::session_end_per_million, 0, 1'000'000},
    Setting{"onlooker", &Plan::onlooker},
    Setting{"tenant-operations", &Plan::tenant_operations, 0, 1'000'000},
    Setting{"lock-service", &Plan::lock_service},
    Setting{"lock-clients", &Plan::lock_clients, 0, 10'000},
    Setting{"lock-keys", &Plan::lock_keys, 1, 10'000},
    Setting{"lock-request-bytes", &Plan::lock_request_bytes, 1024, 1 << 30},
    Setting{"lock-lease", &Plan::lock_lease, kSecond / 2, 60 * kSecond},
    Setting{"lock-grace", &Plan::lock_grace, kSecond, 600 * kSecond},
    Setting{"lock-fault-pace", &Plan::lock_fault_pace, 0, 3600 * kSecond},
    Setting{"proxies", &Plan::proxies, 0, 8},
    Setting{"proxy-fault-pace", &Plan::proxy_fault_pace, 0, 3600 * kSecond},
    Setting{"key-clients", &Plan::key_clients, 0, 100},
    Setting{"congested-bytes", &Plan::congested_bytes, 1, 1 << 30},
    Setting{"history-age-min", &Plan::history_age_min, 0, 3600 * kSecond},
    Setting{"history-age-max", &Plan::history_age_max, 0, 3600 * kSecond},
    Setting{"history-bytes", &Plan::history_bytes, 1, 1 << 30},
    Setting{"lease-checkpoints", &Plan::lease_checkpoints, 0, 3600 * kSecond},
    Setting{"key-users", &Plan::key_users},
    Setting{"key-import", &Plan::key_import},
    Setting{"documents-cold-after", &Plan::documents_cold_after, 0, 3600 * kSecond},
    Setting{"bulk-keys", &Plan::bulk_keys, 0, 1'000'000},
    Setting{"work-factor", &Plan::work_factor, 0, 500},
    Setting{"buffer-bytes", &Plan::buffer_bytes, 0, 1 << 30},
    Setting{"cells", &Plan::cells, 1, 3},
    Setting{"databases", &Plan::databases, 0, 8},
    Setting{"coordinators", &Plan::coordinators, 0, 8},
    Setting{"accounts", &Plan::accounts, 1, 100},
    Setting{"two-phase", &Plan::two_phase},
    Setting{"commit-patience", &Plan::commit_patience, 10'000, 60 * kSecond},
    Setting{"safety", &Plan::safety, 0, 1'000'000 * kSecond},
    Setting{"settle-bound", &Plan::settle_bound, kSecond, 3600 * kSecond},
    Setting{"answer-within", &Plan::answer_within, 0, 3600 * kSecond},
    Setting{"steady", &Plan::steady},
    Setting{"health-checks", &Plan::health_checks},
    Setting{"readiness-checks", &Plan::readiness_checks},
    Setting{"catch-up-checks", &Plan::catch_up_checks},
    Setting{"disaster-at", &Plan::disaster_at, 0, 1'000'000 * kSecond},
    Setting{"backup-at", &Plan::backup_at, 0, 1'000'000 * kSecond},
    Setting{"backup-until", &Plan::backup_until, 0, 2},
    Setting{"archive-every", &Plan::archive_every, 0, 3600 * kSecond},
    Setting{"repair-after", &Plan::repair_after, 0, 3600 * kSecond},
    Setting{"undecided", &Plan::undecided},
    Setting{"founders", &Plan::founders, 1, 7},
    Setting{"other-engine", &Plan::other_engine},
};

std::string value_text(const Plan& plan, const Setting& setting) {
  return std::visit(
      [&]<class T>(T Plan::* field) -> std::string {
        if constexpr (std::is_same_v<T, Duration>) return to_text(plan.*field);
        if constexpr (std::is_same_v<T, bool>) return plan.*field ? "on" : "off";
        if constexpr (std::is_same_v<T, int64_t>) return std::to_string(plan.*field);
      },
      setting.field);
}

int64_t value_number(const Plan& plan, const Setting& setting) {
  if (const auto* field = std::get_if<Duration Plan::*>(&setting.field)) return (plan.**field).us;
  if (const auto* field = std::get_if<int64_t Plan::*>(&setting.field)) return plan.**field;
  return 0;
}

Result<> set_value(Plan& plan, const Setting& setting, std::string_view text) {
  if (const auto* field = std::get_if<Duration Plan::*>(&setting.field)) {
    const auto duration = parse_duration(text);
    if (!duration) return std::unexpected(duration.error());
    plan.** field = *duration;
  } else if (const auto* flag = std::get_if<bool Plan::*>(&setting.field)) {
    if (text != "on" && text != "off") return fail(ErrorKind::invalid_argument, "expected on or off");
    plan.** flag = text == "on";
  } else {
    const auto number = parse_number<int64_t>(text);
    if (!number) return fail(ErrorKind::invalid_argument, fmt::format("\"{}\" is not a whole number", text));
    plan.*std::get<int64_t Plan::*>(setting.field) = *number;
  }
  return {};
}

}  // namespace

std::string to_text(const Plan& plan) {
  const Plan defaults;
  std::string text;
  for (const Setting& setting : kSettings) {
    const std::string value = value_text(plan, setting);
    if (setting.name == "seed" || value != value_text(defaults, setting)) {
      text += fmt::format("{} {}\n", setting.name, value);
    }
  }
  for (const Fault& fault : plan.faults) text += to_string(fault) + "\n";
  return text;
}

Result<> apply_line(Plan& plan, std::string_view line) {
  line = trimmed(take_until('#', &line));
  if (line.empty()) return {};
  if (line.starts_with("at ")) {
    auto fault = parse_fault(line);
    if (!fault) return std::unexpected(fault.error());
    const auto after = std::ranges::upper_bound(plan.faults, fault->at, {}, &Fault::at);
    plan.faults.insert(after, *fault);
    return {};
  }
  const size_t space = line.find_first_of(" \t");
  const std::string_view name = line.substr(0, space);
  const auto setting = std::ranges::find(kSettings, name, &Setting::name);
  if (setting == kSettings.end())
    return fail(ErrorKind::invalid_argument, fmt::format("there is no setting \"{}\"", name));
  if (space == std::string_view::npos) return fail(ErrorKind::invalid_argument, fmt::format("{}: no value", name));
  if (auto set = set_value(plan, *setting, trimmed(line.substr(space))); !set) {
    return fail(ErrorKind::invalid_argument, fmt::format("{}: {}", name, set.error().message));
  }
  return {};
}

Result<Plan> parse_plan(std::string_view text) {
  Plan plan;
  for (size_t number = 1; !text.empty(); ++number) {
    if (auto applied = apply_line(plan, take_line(&text)); !applied) {
      return fail(applied.error().kind, fmt::format("line {}: {}", number, applied.error().message));
    }
  }
  if (auto valid = validate(plan); !valid) return std::unexpected(valid.error());
  return plan;
}

void take_shipped_times(Plan* plan) {
  const consensus::Config shipped;
  plan->tick = shipped.tick;
  plan->heartbeat = shipped.heartbeat;
  plan->promise = shipped.promise;
  plan->election_timeout_min = shipped.election_timeout_min;
  plan->election_timeout_max = shipped.election_timeout_max;
}

Result<> validate(const Plan& plan) {
  for (const Setting& setting : kSettings) {
    if (std::holds_alternative<bool Plan::*>(setting.field) || setting.name == "seed") continue;
    const int64_t value = value_number(plan, setting);
    if (value < setting.low || value > setting.high) {
      return fail(ErrorKind::invalid_argument,
                  fmt::format("{} {}: out of bounds", setting.name, value_text(plan, setting)));
    }
  }
  if (plan.heartbeat >= plan.promise || plan.promise > plan.election_timeout_min ||
      plan.election_timeout_min > plan.election_timeout_max) {
    return fail(ErrorKind::invalid_argument,
                "heartbeat < promise <= election-timeout-min <= election-timeout-max does not hold");
  }
  if (plan.witnesses > plan.replicas / 2 || plan.spare_witnesses > plan.spares) {
    return fail(ErrorKind::invalid_argument, "witnesses are at most half of the replicas, and spare ones are spares");
  }
  if (plan.backup_at > plan.disaster_at || plan.disaster_at > plan.safety) {
    return fail(ErrorKind::invalid_argument, "backup-at <= disaster-at <= safety does not hold");
  }
  if (plan.disaster_at > Duration{0} && plan.founders > plan.replicas) {
    return fail(ErrorKind::invalid_argument, "there are fewer replicas than founders");
  }
  const bool transactions = plan.databases > 0;
  if (transactions && (plan.databases < 2 || plan.coordinators < 1 || plan.disaster_at > Duration{0})) {
    return fail(ErrorKind::invalid_argument,
                "transactions take two databases and a coordinator at least, and there is no disaster");
  }
  if (plan.key_clients > 0 && (transactions || (plan.disaster_at > Duration{0} && plan.backup_at == Duration{0}))) {
    return fail(ErrorKind::invalid_argument, "key-clients go with no databases, and with no disaster without a backup");
  }
  if (plan.repair_after > Duration{0} && (plan.repair_after < Duration::seconds(1) || plan.disaster_at > Duration{0})) {
    return fail(ErrorKind::invalid_argument,
                "repair-after must be at least 1s, and cannot be combined with a disaster");
  }
  if (plan.archive_every > Duration{0} && (transactions || plan.backup_at > Duration{0})) {
    return fail(ErrorKind::invalid_argument, "archive-every goes with neither databases nor backup-at");
  }
  if (!transactions && (plan.cells > 1 || plan.coordinators > 0)) {
    return fail(ErrorKind::invalid_argument, "several cells and coordinators go with databases");
  }
  return {};
}

}  // namespace conclave::sim
