#include "state/txn/cell_record.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/server_number.h"

namespace conclave::state {
namespace {

template <class Value>
void assign(const std::map<ReplicaId, Value>& changes, std::map<ReplicaId, Value>* values) {
  for (const auto& [id, value] : changes) {
    if (value == Value()) {
      values->erase(id);
    } else {
      (*values)[id] = value;
    }
  }
}

bool has_valid_times(const CellChange& change) {
  const auto is_valid = [](const std::optional<Duration>& time) {
    return !time || (*time >= RepairPolicy::kTimeMin && *time <= RepairPolicy::kTimeMax);
  };
  return is_valid(change.replace_after) && is_valid(change.stable_for) &&
         (change.pause == Duration{0} || is_valid(change.pause));
}

// Describes an operator's change.
std::vector<std::string> events_of(const CellChange& change, const RepairPolicy& policy) {
  std::vector<std::string> events;
  if (change.enabled == false) events.emplace_back("An operator disabled automatic repair.");
  if (change.enabled == true) {
    events.push_back(
        fmt::format("An operator enabled automatic repair. Voters are replaced after {}, and replicas must be healthy "
                    "for {} before they vote.",
                    duration_text(policy.replace_after), duration_text(policy.stable_for)));
  }
  if (change.pause) {
    events.push_back(change.pause == Duration{0}
                         ? "An operator resumed automatic repair."
                         : fmt::format("An operator paused automatic repair for {}.", duration_text(*change.pause)));
  }
  for (const auto& [id, mark] : change.marks) {
    events.push_back(fmt::format("An operator marked replica {} as {}.", name_of(id),
                                 mark == Mark::spare     ? "a spare"
                                 : mark == Mark::learner ? "a learner"
                                                         : "an ordinary observer"));
  }
  return events;
}

}  // namespace

Mark CellRecord::mark_of(ReplicaId id) const {
  const auto found = marks.find(id);
  return found == marks.end() ? Mark::none : found->second;
}

std::string CellRecord::zone_of(ReplicaId id) const {
  const auto found = zones.find(id);
  return found == zones.end() ? std::string() : found->second;
}

std::expected<Bytes, Code> change_record(BytesView bytes, const CellChange& change, bool is_from_master,
                                         int64_t now_ms) {
  if (data_format_of(bytes) < change.format && !change.finalizes) return std::unexpected(Code::bad_version);
  const bool has_masters_parts = !change.zones.empty() || change.begins || change.ends || !change.event.empty();
  if (!has_valid_times(change) || (has_masters_parts && !is_from_master) || change.marks.contains(ReplicaId())) {
    return std::unexpected(Code::bad_arguments);
  }
  CellRecord record = record_of(bytes);
  if (record.pending ? change.begins.has_value() : change.ends) return std::unexpected(Code::reconfig_in_progress);

  record.format = std::max(record.format, change.format);
  RepairPolicy& policy = record.policy;
  policy = {.enabled = change.enabled.value_or(policy.enabled),
            .replace_after = change.replace_after.value_or(policy.replace_after),
            .stable_for = change.stable_for.value_or(policy.stable_for)};
  if (change.pause && !policy.enabled) return std::unexpected(Code::reconfig_disabled);
  if (change.pause) record.paused_until_ms = now_ms + change.pause->ms();
  if (change.pause == Duration{0} || !policy.enabled) record.paused_until_ms = 0;
  assign(change.marks, &record.marks);
  assign(change.zones, &record.zones);
  if (change.begins || change.ends) record.pending = change.begins;

  for (std::string& text : is_from_master ? std::vector{change.event} : events_of(change, policy)) {
    if (text.empty()) continue;
    const uint64_t number = record.events.empty() ? 1 : record.events.back().number + 1;
    if (record.events.size() >= CellRecord::kEventsMax) record.events.erase(record.events.begin());
    record.events.push_back({.number = number, .at_ms = now_ms, .text = std::move(text)});
  }
  return encode(record);
}

CellRecord record_of(BytesView bytes) {
  return bytes.empty() ? CellRecord() : decode_cell_record(bytes).value();
}

Bytes first_record(DataFormat format) {
  return format == DataFormat::v1 ? Bytes() : encode(CellRecord{.format = format});
}

std::string duration_text(Duration duration) {
  const int64_t seconds = duration.ms() / 1000;
  if (seconds >= 3600 && seconds % 3600 == 0) return fmt::format("{} h", seconds / 3600);
  if (seconds >= 60 && seconds % 60 == 0) return fmt::format("{} min", seconds / 60);
  return fmt::format("{} s", seconds);
}

}  // namespace conclave::state
