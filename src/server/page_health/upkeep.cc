#include "server/page_health/upkeep.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>

#include "env/memory.h"

namespace conclave::server {

nlohmann::ordered_json memory_json(const Figures& figures) {
  const uint64_t data = figures.of_part("tree_bytes"), keyspace = std::min(figures.of_part("etcd_bytes"), data);
  const uint64_t history = std::min(figures.of_part("etcd_history_bytes"), keyspace);
  auto buffers = nlohmann::ordered_json::object();
  size_t use = 0;  // the figures are in the order of env::Use
  for (const PartFigures& part : figures.parts) {
    if (part.figures.empty() || part.figures.front().first != "memory_used_bytes") continue;
    const std::string_view name = env::kUseNames.at(use++);
    if (name != "state") buffers[std::string(name)] = part.figures.front().second;
  }
  return {{"data", {{"tree", data - keyspace}, {"keys", keyspace - history}, {"key history", history}}},
          {"data_max", figures.of_part("tree_bytes_max")},
          {"buffers", std::move(buffers)},
          {"buffers_max", figures.of_part("memory_buffers_bytes_max")},
          {"resident", figures.of_part("memory_resident_bytes")},
          {"resident_max", figures.of_part("memory_bytes")},
          {"refusals", figures.of_part("tree_full_refusals")}};
}

nlohmann::ordered_json stalls_json(const Figures& figures, std::span<const Stall> latest) {
  auto rows = nlohmann::ordered_json::array();
  for (const Stall& stall : latest) {
    rows.push_back({{"at", stall.at_ms}, {"ms", stall.time.ms()}, {"cpu_ms", stall.cpu.ms()}, {"job", stall.job}});
  }
  return {{"count", figures.of_part("loop_stalls")}, {"latest", std::move(rows)}};
}

nlohmann::ordered_json backups_json(const Figures& figures) {
  if (figures.of_part("backup_interval_seconds") == 0) return nullptr;
  const auto moment = [&](std::string_view name) {
    const uint64_t seconds = figures.of_part(name);
    return seconds == 0 ? nlohmann::ordered_json() : nlohmann::ordered_json(seconds * 1000);
  };
  return {{"backup_at", moment("backup_time_seconds")},
          {"archived_at", moment("backup_archive_time_seconds")},
          {"interval_ms", figures.of_part("backup_interval_seconds") * 1000},
          {"failures", figures.of_part("backup_failures")}};
}

nlohmann::ordered_json repair_json(const state::CellRecord& record, const std::string& summary) {
  constexpr size_t kEventsShown = 3;
  if (record.events.empty()) return nullptr;
  auto events = nlohmann::ordered_json::array();
  for (const state::RepairEvent& event : record.events | std::views::reverse | std::views::take(kEventsShown)) {
    events.push_back({{"at", event.at_ms}, {"text", event.text}});
  }
  return {{"summary", summary}, {"events", std::move(events)}};
}

}  // namespace conclave::server
