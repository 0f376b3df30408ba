#include "health/verdict.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <string_view>

#include "health/problems.h"
#include "health/tolerance.h"

namespace conclave::health {
namespace {

std::string count_text(size_t count) {
  constexpr std::array<std::string_view, 10> kWords = {"none", "one", "two",   "three", "four",
                                                       "five", "six", "seven", "eight", "nine"};
  return count < kWords.size() ? std::string(kWords[count]) : std::to_string(count);
}

std::string capital(std::string text) {
  if (!text.empty() && text.front() >= 'a' && text.front() <= 'z')
    text.front() = static_cast<char>(text.front() - 'a' + 'A');
  return text;
}

// "replica 3", "replicas 1 and 3", "replicas 1, 3 and 4".
std::string named(const std::vector<std::string>& ids) {
  std::string out = ids.size() == 1 ? "replica " : "replicas ";
  for (size_t i = 0; i < ids.size(); ++i) out += (i == 0 ? "" : i + 1 == ids.size() ? " and " : ", ") + ids[i];
  return out;
}

std::string may_fail_text(int64_t count) {
  if (count == 0) return "The cell stops serving if one more voter fails.";
  return fmt::format("{} of the voters can fail without stopping the cell.",
                     capital(count_text(static_cast<size_t>(count))));
}

Verdict not_serving(const admin::ReplicaStatus& self, const std::vector<Problem>& problems) {
  std::vector<std::string> away;
  for (const admin::Member& member : self.members) {
    if (member.voter && member.link != admin::Link::up) away.push_back(std::to_string(member.id));
  }
  const auto voters = std::ranges::count_if(self.members, &admin::Member::voter);
  const int64_t id = self.id.value_or(0);
  Verdict verdict;
  verdict.text = self.waiting && self.waiting.cause != admin::Wait::log_gap
                     ? fmt::format("Not serving: replica {} is not a member of a cell yet.", id)
                 : self.master
                     ? fmt::format("Not serving: replica {} is the master and has lost its quorum.", *self.master)
                     : fmt::format("Not serving: replica {} has no master.", id);
  if (self.waiting) {
    verdict.more = capital(self.waiting.text) + ".";
  } else if (!problems.empty() && problems.front().cause < Cause::unreachable) {
    verdict.more = capital(summary_of(problems.front())) + ".";
  } else if (away.empty()) {
    verdict.more = "All voters are reachable; they should elect a master within seconds.";
  }
  if (!self.waiting && !away.empty()) {
    verdict.more += fmt::format("{}From replica {}, {} {} not reachable; a master needs {} of {} voters.",
                                verdict.more.empty() ? "" : " ", id, named(away), away.size() == 1 ? "is" : "are",
                                voters / 2 + 1, voters);
  }
  return verdict;
}

}  // namespace

Verdict judge(const CellReport& cell, const admin::ReplicaStatus& self) {
  constexpr size_t kProblemsShown = 4;
  const std::vector<Problem> problems = problems_of(cell);
  const bool is_outside = self.waiting && !self.serves;
  if (!self.master || is_outside || (cell.master() != nullptr && !cell.healthy())) return not_serving(self, problems);

  const std::optional<int64_t> may_fail = failures_tolerated(cell);
  const size_t members = self.members.size();
  Verdict verdict{.ok = may_fail && problems.empty(), .text = "Serving.", .more = {}, .may_fail = may_fail.value_or(0)};
  if (!problems.empty()) {
    verdict.text = fmt::format("Serving, but {}.", summary_of(problems.front()));
  } else if (may_fail && members > 1) {
    verdict.text += fmt::format(" {} replicas are caught up.", members == 2 ? "Both" : "All " + count_text(members));
  }
  for (size_t i = 1; i < std::min(problems.size(), kProblemsShown); ++i)
    verdict.more += capital(summary_of(problems[i])) + ". ";
  verdict.more +=
      members == 1 ? "This is the only replica: if it fails, the cell stops."
      : may_fail   ? may_fail_text(*may_fail)
                 : fmt::format("The master, replica {}, has not reported which replicas are caught up.", *self.master);
  const auto full = std::ranges::find(problems, Cause::memory_low, &Problem::cause);
  if (const std::string warning = full == problems.end() ? "" : tree_limit_warning(full->report->status.memory);
      !warning.empty()) {
    verdict.more += fmt::format(" At replica {}, {}.", full->replica.value_or(0), warning);
  }
  return verdict;
}

}  // namespace conclave::health
