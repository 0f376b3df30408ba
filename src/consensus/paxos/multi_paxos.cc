#include "consensus/paxos/multi_paxos.h"

#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "consensus/paxos/engine.h"

namespace conclave::paxos {

namespace {

constexpr Duration kSnapshotPause = Duration::seconds(1);  // between two snapshots asked for in answer to Learn

constexpr consensus::RoleReasons kReasons{.master_silent = "heard nothing from the master",
                                          .next_ballot = "the master is starting a new ballot (term)",
                                          .candidate = "requesting Paxos promises",
                                          .master = "won the election",
                                          .follower = "heard from a master",
                                          .follower_of_nobody = "this replica voted in a later ballot (term)"};

}  // namespace

std::unique_ptr<consensus::Engine> make_engine(consensus::Config config, consensus::Recovered recovered) {
  return std::make_unique<MultiPaxos>(std::move(config), std::move(recovered));
}

MultiPaxos::MultiPaxos(consensus::Config config, consensus::Recovered recovered)
    : EngineBase(kReasons),
      state_(std::move(config), std::move(recovered)),
      learner_(state_),
      follower_(state_, learner_),
      campaign_(state_, learner_) {
  consists_of(state_, follower_, campaign_);
}

// The parts refer to each other: those of the copy must refer to the copy.
MultiPaxos::MultiPaxos(const MultiPaxos& other)
    : EngineBase(other),
      state_(other.state_),
      learner_(state_, other.learner_),
      follower_(state_, learner_, other.follower_),
      campaign_(state_, learner_, other.campaign_),
      snapshot_at_(other.snapshot_at_) {
  consists_of(state_, follower_, campaign_);
  if (other.mastership_) mastership_ = std::make_unique<Mastership>(state_, learner_, *other.mastership_);
}

std::unique_ptr<consensus::Engine> MultiPaxos::clone() const {
  return std::unique_ptr<consensus::Engine>(new MultiPaxos(*this));
}

void MultiPaxos::fold(consensus::StateFold& fold) const {
  EngineBase::fold(fold);
  fold.remaining(snapshot_at_ ? *snapshot_at_ + kSnapshotPause : fold.now());
  state_.fold(fold);
  learner_.fold(fold);
  follower_.fold(fold);
  campaign_.fold(fold, !mastership_);
  fold.add(mastership_ != nullptr);
  if (mastership_) mastership_->fold(fold);
}

consensus::HardState MultiPaxos::hard_state() const {
  consensus::HardState state = state_.hard_state();
  const Ballot written = state_.outbox.hard_state().promised;
  if (state.promised != written && CONCLAVE_PLANT(promise_not_persisted)) state.promised = written;
  return state;
}

void MultiPaxos::persisted(uint64_t persist) {
  for (const DurableMark& mark : state_.marks.persisted(persist)) {
    if (mastership_ && mark.ballot == mastership_->ballot()) {
      learner_.accepted(state_.config.self, mark.first, mark.last);
    } else {
      follower_.persisted(mark);
    }
  }
  campaign_.persisted(persist);
}

void MultiPaxos::install(const consensus::SnapshotInstalled& snapshot) {
  const uint64_t version = state_.memberships.current().version;
  state_.install(snapshot);
  learner_.recount();
  if (mastership_) return mastership_->jumped(state_.memberships.current().version != version);
  if (follower_.master() != ReplicaId()) follower_.acknowledge_heartbeat(consensus::kNoStamp);
}

void MultiPaxos::found(const std::vector<consensus::Member>& founders) {
  state_.found(founders);
  learner_.recount();
}

void MultiPaxos::receive(ReplicaId from, Message message) {
  hear<Prepare, Accept, Heartbeat, TransferNow>(from, decode(std::move(message)),
                                                [&](auto said) { on(from, std::move(said)); });
}

// ---------------------------------------------------------------- elections

bool MultiPaxos::may_promise() const {
  return !state_.memberships.abstains() || CONCLAVE_PLANT(lost_disk_promises);
}

void MultiPaxos::on(ReplicaId from, PreVote&& message) {
  if (!may_promise()) return;
  const bool content = content_with_other(from);
  Duration retry_after = state_.config.election_timeout_min;
  if (content && !mastership_) retry_after = follower_.alive_until() - state_.now;
  state_.outbox.send(
      from, PreVoteReply{.attempt = message.attempt,
                         .granted = !content && (state_.damaged.empty() || CONCLAVE_PLANT(damaged_replica_votes)),
                         .promised = state_.promised,
                         .committed = state_.log.committed(),
                         .retry_after = retry_after,
                         .asked = message.asked});
}

void MultiPaxos::on(ReplicaId from, PreVoteReply&& message) {
  campaign_.on(from, message);
}

void MultiPaxos::on(ReplicaId from, Prepare&& message) {
  state_.saw(message.ballot);
  if (!may_promise()) return;
  const bool bound = bound_to_other(from, message.proof);
  if (message.ballot < state_.promised || (message.ballot > state_.promised && bound)) {
    state_.outbox.send(from, Nack{.ballot = message.ballot, .promised = state_.promised});
    return;
  }
  if (!state_.damaged.empty() && !CONCLAVE_PLANT(damaged_replica_votes)) {
    CONCLAVE_PROBE("paxos.damaged-abstains");
    log::info("paxos", "this replica does not vote until its damaged log entries are repaired",
              {{"damaged", state_.damaged.size()}});
    return;
  }
  const bool vouches = state_.config.witness && CONCLAVE_PLANT(witness_vouches_for_any_log);
  // The candidate would have to learn from this witness what it has forgotten. No Nack: that would end a campaign which
  // others may help. A master that asks a new voter has learned all before.
  const bool elected = follower_.ballot() == message.ballot;
  if (state_.config.witness && message.from_index < state_.log.first() && !elected && !vouches) {
    CONCLAVE_PROBE("paxos.witness-log-too-short");
    state_.outbox.output().snapshots_needed.push_back({.to = from, .at_least = state_.log.first().prev()});
    return;
  }
  if (message.ballot == state_.promised && state_.has_backlog(from)) return;  // The promise is still being sent.
  if (message.ballot > state_.promised) {
    step_down(message.proof ? "transferred leadership" : "this replica voted in a later ballot (term)");
    follower_.forget();
    state_.promised = message.ballot;
    if (!CONCLAVE_PLANT(voter_stands_too)) campaign_.master_lives();  // gives the candidate its time
  }
  if (vouches) {
    return state_.outbox.send_when_durable(
        from, Promise{.ballot = message.ballot, .committed = {}, .covers_from = message.from_index, .covers_to = kEnd});
  }
  follower_.promise(from, message.from_index);
}

void MultiPaxos::on(ReplicaId from, Promise&& message) {
  if (mastership_) return mastership_->on(from, message);
  campaign_.on(from, message);
}

// A promise with entries can take longer than an election timeout. Both sides wait for as long as it moves.
void MultiPaxos::link_busy(const consensus::LinkBusy& link) {
  using With = consensus::LinkBusy::With;
  if (link.with == With::incoming_entries) return campaign_.promise_arrives(link.peer);
  const bool is_promising = link.peer == state_.promised.replica && follower_.ballot() != state_.promised;
  if (link.with != With::outgoing || !is_promising || !state_.has_backlog(link.peer)) return;
  follower_.help_nobody_else();
  campaign_.master_lives();
}

void MultiPaxos::on(ReplicaId from, Nack&& message) {
  state_.saw(message.promised);
  if (mastership_ && message.ballot == mastership_->ballot() && message.promised > message.ballot) {
    CONCLAVE_PROBE("paxos.master-ballot-refused");
    log::info("paxos", "a peer rejected this master's ballot (term) because the peer has seen a later one",
              {{"by", to_string(from)}, {"promised", to_string(message.promised)}});
    step_down("another replica voted in a later ballot (term)");
    return;
  }
  if (campaign_.standing() && message.ballot == state_.promised) {
    CONCLAVE_PROBE("paxos.campaign-refused");
    state_.reason =
        "this replica's candidacy was rejected by a peer that follows another master or a later ballot (term)";
    campaign_.give_up();
  }
}

void MultiPaxos::on(ReplicaId from, TransferNow&& message) {
  stand_for(from, message.ballot);
}

void MultiPaxos::step_down(const char* reason) {
  if (!mastership_) {
    if (campaign_.standing()) state_.reason = reason;
    return campaign_.give_up();
  }
  log::info("paxos", "stepping down as master", {{"ballot", to_string(mastership_->ballot())}, {"why", reason}});
  end_lead(reason);
}

// ---------------------------------------------------------------- broadcast

bool MultiPaxos::heed(ReplicaId from, Ballot ballot, const Stamp& stamp) {
  state_.saw(ballot);
  if (ballot < state_.promised) {
    state_.outbox.send(from, Nack{.ballot = ballot, .promised = state_.promised});
    return false;
  }
  if (mastership_ || campaign_.standing()) step_down("found a master with a later ballot (term)");
  state_.distance.set(stamp.distance);
  follower_.follow(ballot);
  campaign_.master_lives();
  return true;
}

void MultiPaxos::on(ReplicaId from, Accept&& message) {
  if (state_.memberships.abstains())
    return state_.log_drop(from,
                           "ignoring a Paxos Accept message because this replica is currently not allowed to vote");
  if (heed(from, message.ballot, message.stamp)) follower_.accept(from, std::move(message));
}

void MultiPaxos::on(ReplicaId from, Heartbeat&& message) {
  if (!heed(from, message.ballot, message.stamp)) return;
  learner_.told(message.committed);
  learner_.advance();
  follower_.acknowledge_heartbeat(message.stamp);
}

void MultiPaxos::on(ReplicaId from, Accepted&& message) {
  if (mastership_) return mastership_->on(from, message);
  if (message.ballot == learner_.ballot()) learner_.accepted(from, message.first, message.last);
}

void MultiPaxos::on(ReplicaId from, HeartbeatAck&& message) {
  if (mastership_) mastership_->on(from, message);
}

void MultiPaxos::on(ReplicaId from, Learn&& message) {
  const bool snapshot_allowed = !snapshot_at_ || state_.now >= *snapshot_at_ + kSnapshotPause;
  if (message.from < state_.log.first() && snapshot_allowed) snapshot_at_ = state_.now;
  learner_.answer(from, message.from, snapshot_allowed);
}

void MultiPaxos::answer_request(const consensus::EntriesRead& read) {
  if (state_.has_backlog(read.needed.to)) return;
  const consensus::LogExcerpt& excerpt = *read.excerpt;
  state_.outbox.send(read.needed.to, Learned{.committed = state_.log.committed(),
                                             .entries = excerpt.run(read.needed.from, excerpt.last(),
                                                                    state_.config.message_bytes_max)});
}

void MultiPaxos::on(ReplicaId from, Learned&& message) {
  if (!learner_.learn(std::move(message.entries))) return;
  if (mastership_) mastership_->taught(from);
}

void MultiPaxos::on(ReplicaId, Chosen&& message) {
  if (message.ballot == learner_.ballot()) learner_.told(message.committed);
}

// ---------------------------------------------------------------- after every event

void MultiPaxos::settle() {
  if (std::optional<PromiseSet> promises = campaign_.take_won()) {
    state_.reason = "a quorum voted for this replica";
    mastership_ = std::make_unique<Mastership>(state_, learner_, std::move(*promises));
  }
  const bool moved = learner_.advance();
  give_out(state_.log);
  if (mastership_) mastership_->settle();
  if (moved && (!mastership_ || mastership_->removed()) && learner_.distinguished()) {
    state_.for_each_other([&](ReplicaId id) {
      state_.outbox.send(id, Chosen{.ballot = learner_.ballot(), .committed = state_.log.committed()});
    });
  }
}

consensus::EngineStatus MultiPaxos::status(Instant now) const {
  consensus::EngineStatus out = EngineBase::status(now);
  out.first_in_memory = state_.log.first();
  out.last = state_.log.last();
  out.cell_committed = learner_.known();
  out.damaged = state_.damaged.size();
  out.membership_firm = mastership_ && mastership_->membership_firm();
  return out;
}

}  // namespace conclave::paxos
