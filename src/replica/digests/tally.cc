#include "replica/digests/tally.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/plant.h"

namespace conclave::replica {
namespace {

std::optional<Tally::Majority> majority_at(const DigestMark& ours, const Reports& reports,
                                           const std::vector<ReplicaId>& voters) {
  std::map<uint64_t, std::vector<ReplicaId>> by_digest;
  for (const ReplicaId voter : voters) {
    const auto report = reports.find(voter);
    const DigestMark* const mark = report == reports.end() ? nullptr : find_mark(report->second, ours.index);
    if (mark != nullptr) by_digest[mark->digest].push_back(voter);
  }
  for (auto& [digest, agreeing] : by_digest) {
    const bool enough = agreeing.size() > voters.size() / 2 && (digest == ours.digest || agreeing.size() >= 2);
    if (!enough && (digest == ours.digest || !CONCLAVE_PLANT(outvoted_by_one))) continue;
    return Tally::Majority{
        .theirs = {.index = ours.index, .digest = digest}, .ours = ours.digest, .voters = std::move(agreeing)};
  }
  return std::nullopt;
}

}  // namespace

const DigestMark* find_mark(const std::vector<DigestMark>& marks, Index index) {
  const auto mark = std::ranges::lower_bound(marks, index, {}, &DigestMark::index);
  return mark != marks.end() && mark->index == index ? &*mark : nullptr;
}

std::vector<ReplicaId> voters_with_tree(const consensus::Membership& membership) {
  std::vector<ReplicaId> voters = membership.voters();
  for (const ReplicaId id : membership.outgoing) {
    if (std::ranges::find(voters, id) == voters.end()) voters.push_back(id);
  }
  std::erase_if(voters, [&](ReplicaId id) { return membership.is_witness(id); });
  return voters;
}

Tally count(const Reports& reports, ReplicaId self, const consensus::Membership& membership) {
  const std::vector<ReplicaId> voters = voters_with_tree(membership);
  const auto newest_first = std::views::reverse(reports.at(self));
  Tally tally;
  for (const DigestMark& ours : newest_first) {
    tally.majority = majority_at(ours, reports, voters);
    if (tally.majority) break;
  }
  for (const auto& [peer, marks] : reports) {
    if (!membership.concerns(peer) || membership.is_witness(peer)) continue;
    for (const DigestMark& ours : newest_first) {
      const DigestMark* const theirs = find_mark(marks, ours.index);
      if (theirs == nullptr) continue;
      if (theirs->digest == ours.digest) break;
      tally.differing[peer] = ours.index;
    }
  }
  return tally;
}

}  // namespace conclave::replica
