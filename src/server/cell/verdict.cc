#include "server/cell/verdict.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <string_view>

namespace conclave::server {
namespace {

// In step is who lacks no more than what is under way at full load.
constexpr uint64_t kBehind = 10'000;

std::string count_text(size_t count) {
  constexpr std::array<std::string_view, 10> kWords = {"none", "one", "two",   "three", "four",
                                                       "five", "six", "seven", "eight", "nine"};
  return count < kWords.size() ? std::string(kWords[count]) : std::to_string(count);
}

std::string capital(std::string text) {
  if (text.front() >= 'a' && text.front() <= 'z') text.front() = static_cast<char>(text.front() - 'a' + 'A');
  return text;
}

// "replica 3", "replicas 1 and 3", "replicas 1, 3 and 4".
std::string named(const std::vector<std::string>& ids) {
  std::string out = ids.size() == 1 ? "replica " : "replicas ";
  for (size_t i = 0; i < ids.size(); ++i) out += (i == 0 ? "" : i + 1 == ids.size() ? " and " : ", ") + ids[i];
  return out;
}

std::string is_or_are(const std::vector<std::string>& ids) {
  return ids.size() == 1 ? "is" : "are";
}

template <class Which>
std::vector<std::string> ids_of(const CellState& cell, Which which) {
  std::vector<std::string> ids;
  for (const MemberState& member : cell.members) {
    if (which(member)) ids.push_back(member.id);
  }
  return ids;
}

std::string may_fail_text(int64_t count) {
  if (count == 0) return "The cell stops serving if one more voter fails.";
  return fmt::format("{} of the voters can fail without stopping the cell.",
                     capital(count_text(static_cast<size_t>(count))));
}

Verdict not_serving(const CellState& cell, int64_t majority) {
  const auto away = ids_of(cell, [](const MemberState& m) { return m.voter && !m.reachable; });
  const auto voters = std::ranges::count_if(cell.members, &MemberState::voter);
  Verdict verdict;
  if (!cell.waits_for.empty()) {
    verdict.text = fmt::format("Not serving: replica {} is not a member of a cell yet.", cell.self);
    verdict.more = capital(cell.waits_for) + ".";
    return verdict;
  }
  verdict.text = cell.master.empty()
                     ? fmt::format("Not serving: replica {} has no master.", cell.self)
                     : fmt::format("Not serving: replica {} is the master and has lost its quorum.", cell.master);
  if (!cell.why_no_master.empty()) {
    verdict.more = capital(cell.why_no_master) + ".";
  } else if (away.empty()) {
    verdict.more = "All voters are reachable; they should elect a master within seconds.";
  } else {
    verdict.more = fmt::format("From replica {}, {} {} not reachable; a master needs {} of {} voters.", cell.self,
                               named(away), is_or_are(away), majority, voters);
  }
  return verdict;
}

Verdict judge_replication(const CellState& cell) {
  const int64_t voters = std::ranges::count_if(cell.members, &MemberState::voter);
  const int64_t majority = voters / 2 + 1;
  if (cell.master.empty() || !cell.waits_for.empty() || !cell.master_has_quorum) return not_serving(cell, majority);

  Verdict verdict;
  if (cell.members.size() == 1) {
    return {.ok = true, .text = "Serving.", .more = "This is the only replica: if it fails, the cell stops."};
  }
  if (!cell.master_tells) {
    const auto away = ids_of(cell, [](const MemberState& m) { return !m.reachable; });
    verdict.text = away.empty() ? "Serving."
                                : fmt::format("Serving, but {} {} not reachable from replica {}.", named(away),
                                              is_or_are(away), cell.self);
    verdict.more = fmt::format("The master, replica {}, has not reported which replicas are caught up.", cell.master);
    return verdict;
  }

  const auto stands = [](const MemberState& m) { return m.in_step && m.behind <= kBehind; };
  const int64_t in_step =
      std::ranges::count_if(cell.members, [&](const MemberState& m) { return m.voter && stands(m); });
  verdict.may_fail = std::max<int64_t>(in_step - majority, 0);
  verdict.more = may_fail_text(verdict.may_fail);
  const auto silent = ids_of(cell, [](const MemberState& m) { return !m.in_step; });
  const auto behind = ids_of(cell, [](const MemberState& m) { return m.in_step && m.behind > kBehind; });
  if (!silent.empty()) {
    verdict.text = fmt::format("Serving, but the master has no contact with {}.", named(silent));
  } else if (!behind.empty()) {
    verdict.text = fmt::format("Serving, but {} {} behind.", named(behind), is_or_are(behind));
    const auto furthest = std::ranges::max_element(cell.members, {}, &MemberState::behind);
    verdict.more = fmt::format("Replica {} is {} log entries behind. {}", furthest->id, furthest->behind, verdict.more);
  } else if (const auto away = ids_of(cell, [](const MemberState& m) { return !m.reachable; }); !away.empty()) {
    verdict.text = fmt::format("Serving, but replica {} cannot reach {}.", cell.self, named(away));
  } else {
    verdict.ok = true;
    verdict.text = fmt::format("Serving. All {} replicas are caught up.", count_text(cell.members.size()));
    if (cell.members.size() == 2) verdict.text = "Serving. Both replicas are caught up.";
  }
  return verdict;
}

}  // namespace

Verdict judge(const CellState& cell) {
  Verdict verdict = judge_replication(cell);
  const auto is_full = [](const MemberState& m) { return !m.memory_warning.empty(); };
  const auto full = std::ranges::find_if(cell.members, is_full);
  if (full == cell.members.end()) return verdict;
  if (verdict.ok) {
    const auto ids = ids_of(cell, is_full);
    verdict.text = fmt::format("Serving, but {} {} short of memory.", named(ids), is_or_are(ids));
  }
  verdict.ok = false;
  verdict.more += fmt::format(" At replica {}, {}.", full->id, full->memory_warning);
  return verdict;
}

}  // namespace conclave::server
