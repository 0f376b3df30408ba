#include "replica/members/quorum_check.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <vector>

#include "base/server_number.h"

namespace conclave::replica {
namespace {

bool are_linked(const RemainingVoter& one, const RemainingVoter& other) {
  const auto hears = [](const RemainingVoter& listener, const RemainingVoter& speaker) {
    return !listener.hears || std::ranges::count(*listener.hears, speaker.id) > 0;
  };
  return one.id == other.id || one.is_certain || other.is_certain || (hears(one, other) && hears(other, one));
}

bool has_leader(const std::vector<RemainingVoter>& working, size_t majority) {
  return std::ranges::any_of(working, [&](const RemainingVoter& leader) {
    const auto linked = std::ranges::count_if(working, [&](const auto& other) { return are_linked(leader, other); });
    return leader.could_lead && static_cast<size_t>(linked) >= majority;
  });
}

}  // namespace

QuorumCheck::Verdict QuorumCheck::judge(std::span<const RemainingVoter> voters, Index committed, Instant now) {
  if (!round_) {
    round_ = {.began = now, .goal = committed};
    up_at_ = ready_at_ = now;
  }
  const Duration age = now - round_->began;
  std::vector<RemainingVoter> up;
  size_t ready = 0;
  std::vector<std::string> obstacles;
  for (const RemainingVoter& voter : voters) {
    const bool answers = voter.is_connected && voter.since_heard >= Duration{0} && voter.since_heard <= timeout_;
    const bool is_up = voter.can_vote && (voter.is_certain || answers);
    const bool has_goal = voter.is_certain || voter.match >= round_->goal;
    if (is_up) up.push_back(voter);
    ready += is_up && has_goal && (voter.is_certain || voter.since_heard < age) ? 1 : 0;
    if (is_up && has_goal) continue;
    const char* const state = is_up                         ? "has not caught up"
                              : voter.is_certain || answers ? "has failed or lost its data"
                                                            : "is down or unreachable";
    obstacles.push_back(fmt::format("voter {} {}", name_of(voter.id), state));
  }
  const size_t majority = voters.size() / 2 + 1;
  const bool works = has_leader(up, majority);
  if (!works && up.size() >= majority) {
    std::vector<std::string> names;
    names.reserve(up.size());
    for (const RemainingVoter& voter : up) names.push_back(name_of(voter.id));
    obstacles.push_back(fmt::format("no full replica among the voters {} reaches a majority", fmt::join(names, ", ")));
  }
  const bool may_proceed = works && ready >= majority && age <= timeout_;
  if (works) up_at_ = now;
  if (may_proceed) ready_at_ = now;
  if (ready >= majority && age > timeout_) round_ = {.began = now, .goal = committed};
  return {.may_proceed = may_proceed,
          .is_refused = now - up_at_ >= timeout_ || now - ready_at_ >= timeout_ * 10,
          .obstacles = obstacles.empty() ? "the remaining voters are too slow"
                                         : fmt::format("{}", fmt::join(obstacles, ", and "))};
}

}  // namespace conclave::replica
