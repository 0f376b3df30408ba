#include "services/ensemble/core/election/election.h"

#include <tuple>

namespace conclave::ensemble {

void Election::look(int64_t zxid, int64_t epoch, Instant now) {
  leader_.reset();
  of_round_.clear();
  settled_.clear();
  ++round_;
  const bool votes = settings_.is_voter(settings_.self);
  own_ = votes ? Vote{.leader = settings_.self, .zxid = zxid, .epoch = epoch} : Vote{};
  resend_ = kResendMin;
  resend_at_ = now + resend_;
  final_at_ = kNever;
  propose(settings_.leads || zxid == kLostHistory ? own_ : Vote{});
  count(now);
  paused_ = false;
  for (const auto& [sender, said] : std::exchange(missed_, {})) on(sender, said, now);
}

void Election::on(int64_t sender, const Notification& said, Instant now) {
  if (paused_) {
    missed_[sender] = said;
    missed_[sender].config = {};  // it ends with the call
    return;
  }
  const bool asks = said.state == ServerState::looking;
  if (leader_ || !settings_.is_voter(sender)) {
    if (asks) tell(sender);  // whoever answers an answer would never end
    return;
  }
  if (asks) {
    if (settings_.is_voter(settings_.self)) on_candidate(sender, said, now);
    return;
  }
  if (said.state != ServerState::observing && settings_.is_voter(said.leader)) on_leader(sender, said);
}

void Election::on_candidate(int64_t sender, const Notification& said, Instant now) {
  if (said.round < round_) tell(sender);
  const bool lost_history = said.zxid == kLostHistory || own_.zxid == kLostHistory;
  if (lost_history || said.round < round_ || !settings_.is_voter(said.leader)) return;

  const Vote candidate = Vote::of(said);
  if (said.round > round_) {
    round_ = said.round;
    of_round_.clear();
    propose(is_better(candidate, own_) ? candidate : settings_.leads ? own_ : Vote{});
  } else if (is_better(candidate, vote_)) {
    propose(candidate);
  }
  of_round_.set(sender, {.state = said.state, .vote = candidate, .format = said.format});
  count(now);
}

void Election::on_leader(int64_t sender, const Notification& said) {
  const Votes::Word word{.state = said.state, .vote = Vote::of(said), .format = said.format};
  settled_.set(sender, word);
  if (said.round == round_) of_round_.set(sender, word);
  for (const Votes* votes : {&of_round_, &settled_}) {
    if (said.leader == settings_.self || !votes->decide(word, settings_.voters) || !votes->leads(said.leader)) continue;
    return follow(word.vote);
  }
}

bool Election::is_better(const Vote& candidate, const Vote& than) const {
  if (!candidate.beats(than) || settings_.voters.weight(candidate.leader) == 0) return false;
  // Nobody compares with what a server has that cannot lead, so it does that itself.
  if (settings_.leads) return true;
  return candidate.leader != settings_.self &&
         std::tie(candidate.epoch, candidate.zxid) >= std::tie(own_.epoch, own_.zxid);
}

void Election::propose(const Vote& vote) {
  vote_ = vote;
  vote_.round = round_;
  if (settings_.is_voter(settings_.self)) of_round_.set(settings_.self, {.state = ServerState::looking, .vote = vote_});
  tell_all();
}

void Election::count(Instant now) {
  const bool decided = vote_.leader != kNobody && own_.zxid != kLostHistory && settings_.is_voter(settings_.self) &&
                       of_round_.decide({.state = ServerState::looking, .vote = vote_}, settings_.voters);
  final_at_ = decided ? now + kSilence : kNever;
}

void Election::tick(Instant now) {
  if (leader_) return;
  if (now >= final_at_) return follow(vote_);
  if (now < resend_at_) return;
  resend_ = std::min(resend_ * 2, kResendMax);
  resend_at_ = now + resend_;
  tell_all();
}

void Election::follow(const Vote& vote) {
  vote_ = vote;
  round_ = vote.round;
  leader_ = vote.leader;
  resend_at_ = final_at_ = kNever;
}

ServerState Election::state() const {
  if (!leader_) return ServerState::looking;
  if (!settings_.is_voter(settings_.self)) return ServerState::observing;
  return leader_ == settings_.self ? ServerState::leading : ServerState::following;
}

void Election::tell(int64_t server) {
  if (server == settings_.self) return;
  messages_.push_back({.to = server,
                       .said = {.state = state(),
                                .leader = vote_.leader,
                                .zxid = vote_.zxid,
                                .round = leader_ ? vote_.round : round_,
                                .peer_epoch = vote_.epoch,
                                .config = settings_.config}});
}

void Election::tell_all() {
  for (const int64_t voter : settings_.voters.everybody()) tell(voter);
}

}  // namespace conclave::ensemble
