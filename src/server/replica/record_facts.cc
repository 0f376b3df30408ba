#include "server/replica/record_facts.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/server_number.h"
#include "os/log/log_line.h"

namespace conclave::server {
namespace {

std::string marked(const state::CellRecord& record, state::Mark mark) {
  std::vector<std::string> names;
  for (const auto& [id, own] : record.marks) {
    if (own == mark) names.push_back(name_of(id));
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

}  // namespace

std::string repair_summary(const state::CellRecord& record, int64_t now_ms, bool may_reconfigure) {
  std::string text = !record.policy.enabled      ? "disabled"
                     : !may_reconfigure          ? "blocked, because cell.reconfig is not set"
                     : record.repairs_at(now_ms) ? "enabled"
                                                 : "paused until " + os::format_utc(record.paused_until_ms);
  const std::string spares = marked(record, state::Mark::spare), learners = marked(record, state::Mark::learner);
  if (record.policy.enabled || !spares.empty()) text += "; spares: " + (spares.empty() ? "none" : spares);
  if (!learners.empty()) text += "; learners: " + learners;
  if (record.pending) text += "; repairing replica " + name_of(record.pending->action.member);
  return text;
}

void describe_record(BytesView bytes, int64_t now_ms, bool may_reconfigure, wire::admin::ReplicaStatus* status) {
  using wire::admin::Mark;
  using wire::admin::Repair;
  const state::CellRecord record = state::record_of(bytes);
  const DataFormat format = state::data_format_of(bytes);
  status->upkeep = wire::admin::Upkeep{.is_finalized = format == kNewestDataFormat,
                                       .data_format = static_cast<int64_t>(format),
                                       .repair = !record.policy.enabled      ? Repair::disabled
                                                 : !may_reconfigure          ? Repair::blocked
                                                 : record.repairs_at(now_ms) ? Repair::enabled
                                                                             : Repair::paused,
                                       .repair_text = repair_summary(record, now_ms, may_reconfigure)};
  for (wire::admin::Member& member : status->members) {
    const state::Mark mark = record.mark_of(replica_id_of(member.id));
    if (mark != state::Mark::none) member.mark = mark == state::Mark::spare ? Mark::spare : Mark::learner;
  }
}

std::vector<std::pair<std::string, std::string>> record_facts(BytesView bytes, int64_t now_ms, bool may_reconfigure) {
  const state::CellRecord record = state::record_of(bytes);
  const DataFormat format = state::data_format_of(bytes);
  std::vector<std::pair<std::string, std::string>> facts{{"finalized", format == kNewestDataFormat ? "1" : "0"},
                                                         {"data_format", std::to_string(static_cast<int>(format))},
                                                         {"repair", repair_summary(record, now_ms, may_reconfigure)}};
  for (const auto& [id, mark] : record.marks) {
    facts.emplace_back("mark." + name_of(id), mark == state::Mark::spare ? "spare" : "learner");
  }
  return facts;
}

}  // namespace conclave::server
