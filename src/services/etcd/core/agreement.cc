#include "services/etcd/core/agreement.h"

#include <algorithm>
#include <fmt/format.h>
#include <functional>

#include "base/checksum.h"
#include "base/printing/printable.h"

namespace conclave::takeover {
namespace {

constexpr std::string_view kRestartEtcd =
    "Start etcd again on all members, wait until `etcdctl endpoint status --cluster` shows the same Raft index for "
    "all, "
    "write a key, and stop them with SIGTERM";
constexpr std::string_view kAddAgain =
    "remove it with `etcdctl member remove`, and add it again with an empty data directory";
constexpr uint64_t kTermMax = 1 << 30;  // The cell's epochs continue above it, and have 31 bits.

struct Voter {
  const Member* member;
  const Report* report;
};
using Voters = std::vector<Voter>;

// Two logs with an entry of the same term and index are equal up to that entry.
uint64_t common_end(const Report& one, const Report& other) {
  uint64_t end = 0;
  for (const auto& [term, last] : one.ends_of_terms) {
    const auto same = other.ends_of_terms.find(term);
    if (same != other.ends_of_terms.end()) end = std::max(end, std::min(last, same->second));
  }
  return end;
}

struct Target {
  uint64_t index = 0;
  const Report* log = nullptr;
};

// T1
Target longest_log_of_majority(const Voters& voters) {
  Target target;
  for (const Voter& voter : voters) {
    std::vector<uint64_t> ends;
    for (const Voter& other : voters) ends.push_back(common_end(*voter.report, *other.report));
    std::ranges::sort(ends, std::greater());
    if (const uint64_t end = ends[voters.size() / 2]; target.log == nullptr || end > target.index)
      target = {end, voter.report};
  }
  return target;
}

std::optional<std::string> objection_to(const Voters& voters, uint64_t index) {
  uint64_t committed = 0;
  for (const auto& [member, report] : voters) {
    if (!report->blocker.empty())
      return fmt::format("{} cannot run a replica: {}", member->title(), printable(report->blocker));
    if (report->term > kTermMax) return "the Raft term is too high for a cell: save and restore a snapshot first";
    committed = std::max(committed, report->committed);
  }
  if (committed > index) {
    return fmt::format("entry {} was committed, but a majority of the WALs ends at entry {}. {}", committed, index,
                       kRestartEtcd);
  }
  if (std::ranges::any_of(voters, [&](const Voter& voter) { return voter.report->last_member_change > committed; })) {
    return fmt::format("etcd was stopped during a change of its members. {}", kRestartEtcd);
  }
  return std::nullopt;
}

// T4. The less a member has replayed, the more of its state is what etcd itself has computed.
const Report* state_of_majority(const Voters& voters) {
  uint64_t applied = 0;
  for (const Voter& voter : voters) applied = std::max(applied, voter.report->digest ? voter.report->applied : 0);
  for (const Voter& voter : voters) {
    const auto agrees = [&](const Voter& other) { return other.report->digest == voter.report->digest; };
    if (voter.report->digest && voter.report->applied == applied &&
        std::ranges::count_if(voters, agrees) > std::ssize(voters) / 2) {
      return voter.report;
    }
  }
  return nullptr;
}

step::Refuse without_majority(const Voters& voters) {
  std::string causes;
  for (const auto& [member, report] : voters) {
    causes += report->digest ? fmt::format("{} has data with the hash {:016x}. ", member->title(), *report->digest)
                             : fmt::format("{}: {}. ", member->title(), printable(report->obstacle));
  }
  return {
      fmt::format("acknowledged writes could be missing, because no majority has the same complete data. {}{}. After "
                  "a restore, restore all members from the same snapshot",
                  causes, kRestartEtcd)};
}

Plan plan_of(const Members& members, const Voters& voters, uint64_t index, const Report& state) {
  Plan plan{.cluster = state.cluster,
            .index = index,
            .digest = state.digest.value(),
            .members = members,
            .passwords = state.passwords};
  uint8_t replica = 0;
  for (Member& member : plan.members) member.replica = ++replica;
  for (const auto& [member, report] : voters) {
    plan.term = std::max(plan.term, report->term);
    Member& founder = *std::ranges::find(plan.members, member->id, &Member::id);
    founder.disk = report->nonce;
    if (const Member* const self = find(report->members, member->id)) {
      founder.name = self->name;
      founder.client_urls = self->client_urls;
    }
  }
  return plan;
}

// etcd's members never stop at the same entry while clients write. So the owner of the chosen log lends its last
// entries to the others, which spares them a snapshot.
Step preparation(const Report& own, const Voters& voters, const Target& target, uint64_t round) {
  const uint64_t lacks = target.index - std::min(target.index, common_end(own, *target.log));
  step::Prepare prepare{.round = round, .index = target.index, .has_entries = lacks == 0};
  if (target.log == &own) {
    for (const Voter& voter : voters)
      prepare.lends_after = std::min(prepare.lends_after, common_end(*voter.report, own));
  } else if (lacks > 0) {
    if (target.log->round != round) return step::Wait{"the others are preparing their data", /*is_for_operator=*/false};
    const std::vector<Bytes>& lent = target.log->entries;
    prepare.has_entries = lacks <= lent.size();
    if (prepare.has_entries) prepare.borrowed.assign(lent.end() - static_cast<ptrdiff_t>(lacks), lent.end());
  }
  return prepare;
}

Step step_among(const Report& own, const Members& members, const Voters& voters) {
  const Target target = longest_log_of_majority(voters);
  if (auto objection = objection_to(voters, target.index)) return step::Refuse{*std::move(objection)};
  uint64_t round = 0;
  for (const Voter& voter : voters) round = xxh3_64(std::to_string(voter.report->nonce), round) | 1;
  if (own.round != round) return preparation(own, voters, target, round);
  for (const auto& [member, report] : voters) {
    if (report->round != round)
      return step::Wait{member->title() + " is preparing its data", /*is_for_operator=*/false};
  }
  const Report* const state = state_of_majority(voters);
  if (state == nullptr) return without_majority(voters);
  Plan plan = plan_of(members, voters, target.index, *state);
  if (own.plan != plan.hash()) return step::Fence{std::move(plan)};  // T3
  for (const auto& [member, report] : voters) {
    if (report->plan != own.plan)
      return step::Wait{member->title() + " is storing the plan", /*is_for_operator=*/false};
  }
  return step::Commit{};  // T2
}

// A member with etcd's data joins only if it is a learner, because a voter with a claim to the cell has its plan.
Step step_beside_cell(const Report& own, const Report& cell, const std::string& url, Origin origin) {
  if (cell.is_rolled_back) {
    return step::Wait{url +
                      " still runs the cell that was rolled back: restart all members with etcd, or all with Conclave"};
  }
  const Member& self = *find(own.members, own.member);
  const auto listed = std::ranges::find_if(cell.members, [&](const Member& member) {
    return own.stage == Stage::empty ? member.peer() == self.peer()
                                     : member.id == own.member && cell.cluster == own.cluster;
  });
  if (listed != cell.members.end() && !listed->has_joined) {
    if (!cell.serves) return step::Wait{fmt::format("the cell at {} has no quorum yet", url)};
    return step::Join{{.is_cell = true, .cluster = cell.cluster, .member = listed->id, .members = cell.members}};
  }
  if (listed != cell.members.end() && origin == Origin::rolled_back) return step::Resume{};
  if (own.stage == Stage::etcd) {
    return step::Wait{
        fmt::format("{} runs a cell that did not begin with this member's data. To restore a snapshot, "
                    "restore it on all members. To keep that cell instead, stop this member, {}",
                    url, kAddAgain)};
  }
  if (listed != cell.members.end()) {
    return step::Wait{fmt::format("this member has already been bootstrapped as {}, and has lost its data: {}",
                                  listed->title(), kAddAgain)};
  }
  return step::Wait{fmt::format("the cell at {} has no member with the peer URL {}: add it with `etcdctl member add`",
                                url, self.peer().text())};
}

// Returns why the answer of this voter cannot be used.
std::optional<std::string> flaw_of(const Member& member, const Report& own, const Heard& heard) {
  const auto answer = heard.find(member.peer().text());
  if (answer == heard.end()) return "has not answered yet";
  if (!answer->second) return answer->second.error();
  const Report& report = *answer->second;
  if (report.stage == Stage::empty && own.stage == Stage::etcd) {
    return "has no data, so it may have lost acknowledged writes: check its data directory, or start etcd again and "
           "remove that member";
  }
  if (report.stage != own.stage) return "has the data of etcd, but this member has none: check --data-dir";
  if (report.cluster != own.cluster || report.member != member.id) {
    return fmt::format(
        "is member {:x} of the cluster {:x}, not of {:x}: all members need the same --initial-cluster and "
        "token, also for a restore",
        report.member, report.cluster, own.cluster);
  }
  return std::nullopt;
}

}  // namespace

const Members& newest_members(const Report& own, const Heard& heard) {
  const auto age = [](const Report& report) { return std::pair(report.committed, report.member); };
  const Report* newest = &own;
  for (const auto& [url, report] : heard) {
    if (report && report->stage == own.stage && report->cluster == own.cluster && age(*report) > age(*newest))
      newest = &*report;
  }
  return newest->members;
}

Step next_step(const Report& own, const Heard& heard, Origin origin) {
  const Heard::value_type* cell = nullptr;
  for (const auto& answer : heard) {
    if (!answer.second || answer.second->stage != Stage::cell) continue;
    if (own.plan != 0 && answer.second->plan == own.plan) return step::Commit{};  // T2
    const auto rank = [](const Report& report) { return std::pair(report.is_rolled_back, report.serves); };
    if (cell == nullptr || rank(*answer.second) > rank(*cell->second)) cell = &answer;
  }
  if (cell != nullptr) return step_beside_cell(own, *cell->second, cell->first, origin);

  const Members& members = newest_members(own, heard);
  const Member* const self = find(members, own.member);
  if (self == nullptr) return step::Refuse{"this member has been removed from the cluster"};
  Voters voters;
  std::string missing;
  for (const Member& member : members) {
    if (member.is_learner) continue;
    const auto flaw = &member == self ? std::nullopt : flaw_of(member, own, heard);
    if (flaw) missing += fmt::format("{}{} {}", missing.empty() ? "" : "; ", member.title(), *flaw);
    if (!flaw) voters.push_back({&member, &member == self ? &own : &*heard.at(member.peer().text())});
  }
  if (self->is_learner || (own.stage == Stage::empty && origin == Origin::joining)) {
    return step::Wait{"this member joins a running cell, but has not found one" +
                      (missing.empty() ? "" : ": " + missing)};
  }
  if (!missing.empty()) return step::Wait{"all voting members must run Conclave first: " + missing};
  return step_among(own, members, voters);
}

}  // namespace conclave::takeover
