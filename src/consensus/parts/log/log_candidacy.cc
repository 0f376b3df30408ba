#include "consensus/parts/log/log_candidacy.h"

#include "base/log.h"
#include "base/probe.h"

namespace conclave::consensus {

void LogCandidacy::ask_pre_votes() {
  if (!is_round_left()) return give_up();
  Candidacy::ask_pre_votes();
}

bool LogCandidacy::take_ballot() {
  const LogWords& words = server_.words;
  if (!is_round_left()) {
    log::error(server_.name, "cannot start an election: the term or epoch numbers are exhausted",
               {{words.round, server_.promised.round}});
    return false;
  }
  standing_ = true;
  refused_ = false;
  helpers_.reset();
  server_.promised = next_ballot();
  log::info(server_.name, words.stands, {{words.round, server_.promised.round}, {"transfer", proof() ? "yes" : "no"}});
  return true;
}

void LogCandidacy::answered(ReplicaId from, bool helps, uint64_t round) {
  if (helps) {
    helpers_.set(from.value);
    return;
  }
  CONCLAVE_PROBE("log.help-refused");
  // Others may suffice. If they do not, two stood in one round: whoever draws the shorter time tries again first.
  if (refused_ || round != server_.promised.round) return;
  refused_ = true;
  // Far apart they meet again unless one is ahead by as long as its question takes.
  const Duration spread = server_.config.heartbeat * 2 + server_.distance.get() * 4;
  wait_for(server_.random_between(Duration{0}, spread));
}

void LogCandidacy::timed_out() {
  CONCLAVE_PROBE("log.candidacy-times-out");
  server_.reason = refused_ ? server_.words.split : server_.words.unanswered;
  if (refused_) return rest(Duration{0}, Duration{0});
  went_unanswered();
}

bool LogCandidacy::take_won() {
  if (!standing_ || !server_.quorum().reached(helpers_)) return false;
  standing_ = false;
  server_.reason = server_.words.elected;
  return true;
}

void LogCandidacy::fold(StateFold& fold, bool waits) const {
  Candidacy::fold(fold, waits);
  if (!standing_) return;
  for (const ReplicaId id : server_.quorum().voters()) fold.add(helpers_.test(id.value));
  fold.add(refused_);
}

}  // namespace conclave::consensus
