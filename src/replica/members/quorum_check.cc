#include "replica/members/quorum_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <vector>

#include "base/server_number.h"

namespace conclave::replica {

QuorumCheck::Verdict QuorumCheck::judge(std::span<const RemainingVoter> voters, Index committed, Instant now) {
  if (!round_) {
    round_ = {.began = now, .goal = committed};
    up_at_ = ready_at_ = now;
  }
  const Duration age = now - round_->began;
  size_t up = 0, ready = 0;
  std::vector<std::string> obstacles;
  for (const RemainingVoter& voter : voters) {
    const bool answers = voter.is_connected && voter.since_heard >= Duration{0} && voter.since_heard <= timeout_;
    const bool is_up = voter.can_vote && (voter.is_certain || answers);
    const bool has_goal = voter.is_certain || voter.match >= round_->goal;
    up += is_up ? 1 : 0;
    ready += is_up && has_goal && (voter.is_certain || voter.since_heard < age) ? 1 : 0;
    if (is_up && has_goal) continue;
    const char* const state = is_up                         ? "has not caught up"
                              : voter.is_certain || answers ? "has failed or lost its data"
                                                            : "is down";
    obstacles.push_back(fmt::format("voter {} {}", name_of(voter.id), state));
  }
  const size_t majority = voters.size() / 2 + 1;
  const bool may_proceed = ready >= majority && age <= timeout_;
  if (up >= majority) up_at_ = now;
  if (may_proceed) ready_at_ = now;
  if (ready >= majority && !may_proceed) round_ = {.began = now, .goal = committed};
  return {.may_proceed = may_proceed,
          .is_refused = now - up_at_ >= timeout_ || now - ready_at_ >= timeout_ * 10,
          .obstacles = obstacles.empty() ? "the remaining voters are too slow"
                                         : fmt::format("{}", fmt::join(obstacles, ", and "))};
}

}  // namespace conclave::replica
