#include "consensus/parts/engine_base.h"

#include "base/assert.h"
#include "base/log.h"
#include "base/probe.h"

namespace conclave::consensus {
namespace {

constexpr Duration kHintPause = Duration::seconds(1);  // between two persists that carry the committed hint alone

}  // namespace

Output EngineBase::step(const Event& event) {
  engine_->now = event.now;
  if (!started_) start();
  const Duration still = engine_->patience.passes(event.now, std::holds_alternative<Tick>(event.body));
  if (still > Duration{0}) stood_still(still);
  std::visit([this](const auto& body) { on(body); }, event.body);
  settle();
  if (lead() && lead()->removed()) {
    step_down("this replica is no longer a voter");
    following_->forget();
  }
  report_role();
  Output output = engine_->outbox.finish(hard_state());
  if (output.persist.number != 0) engine_->patience.writes(output.persist.number, event.now);
  return output;
}

void EngineBase::start() {
  started_ = true;
  reported_ = current_role();
  hint_at_ = engine_->now;
  following_->start();
  if (engine_->quorum().voters() == std::vector{engine_->config.self}) {
    candidacy_->rest(Duration{0}, Duration{0});  // nobody else to wait for
  } else {
    candidacy_->master_lives();
  }
}

void EngineBase::stood_still(Duration time) {
  if (lead()) lead()->stood_still(time);
  if (candidacy_->hurries()) return;
  following_->stood_still(time);
  candidacy_->stood_still(time);
}

void EngineBase::fold(StateFold& fold) const {
  fold.add(started_);
  if (started_) fold.remaining(hint_at_ + kHintPause);
  fold.add(static_cast<uint8_t>(reported_.role), reported_.ballot, reported_.master);
}

// ---------------------------------------------------------------- events

void EngineBase::on(const Tick&) {
  if (!lead()) candidacy_->limit_hurry();
  if (lead()) {
    lead()->tick();
    if (const char* why = lead()->lost()) {
      step_down(why);
      following_->forget();
    }
  } else if (candidacy_->standing()) {
    candidacy_->tick();
  } else if (candidacy_->due()) {
    if (following_->master() != ReplicaId()) {
      engine_->reason = reasons_->master_silent;
      engine_->silence = engine_->now - following_->heard_at();
    }
    following_->forget();
    if (may_stand()) candidacy_->ask_pre_votes();
  }
  // The committed hint shortens a restart; when nothing else is written it costs one write a second at most.
  if (engine_->committed() > engine_->outbox.hard_state().committed && engine_->now >= hint_at_ + kHintPause) {
    engine_->outbox.persist_hard_state();
    hint_at_ = engine_->now;
  }
}

void EngineBase::on(const MessageReceived& event) {
  // Of a peer that is not listed too: this replica may not have heard yet that it is, or that it itself is not.
  if (event.from == engine_->config.self || event.from == ReplicaId())
    return engine_->log_drop(event.from, "not a peer");
  receive(event.from, event.message);
}

void EngineBase::on(const Propose& event) {
  if (lead()) return lead()->propose(event);
  engine_->outbox.output().refused.push_back(event.cookie);
}

void EngineBase::on(const ReadBarrier& event) {
  if (lead()) return lead()->read(event.token);
  engine_->outbox.output().reads_refused.push_back(event.token);
}

void EngineBase::on(const TransferLead& event) {
  if (lead() && event.to == engine_->config.self) {
    // Nobody else is asked: the followers are bound to us, and help us under the next ballot at once.
    CONCLAVE_PROBE("engine.next-ballot-by-itself");
    step_down(reasons_->next_ballot);
    following_->forget();
    return candidacy_->stand();
  }
  if (lead()) return lead()->transfer(event.to);
  log::warning(engine_->name, "cannot transfer leadership: this replica is not the master",
               {{"to", to_string(event.to)}});
}

void EngineBase::on(const Persisted& event) {
  engine_->outbox.durable(event.persist);
  engine_->patience.written(event.persist, engine_->now);
  persisted(event.persist);
}

void EngineBase::on(const PeerHint& event) {
  if (lead()) return lead()->peer_hint(event.peer, event.up);
  if (event.up || event.peer != following_->master()) return;
  following_->unreachable();
  candidacy_->master_unreachable(following_->bound_until());
}

void EngineBase::on(const EntriesRead& event) {
  CONCLAVE_ASSERT(event.excerpt->holds(event.needed.from));
  if (event.needed.is_request) return answer_request(event);
  if (lead()) lead()->send_excerpt(event.needed.to, *event.excerpt);
}

void EngineBase::on(const LinkBusy& event) {
  if (lead()) return lead()->link_busy(event);
  const bool is_from_master = event.peer == following_->master() && event.with != LinkBusy::With::outgoing;
  if (is_from_master && following_->hear_data()) candidacy_->master_lives();
  link_busy(event);
}

void EngineBase::on(const LinkBacklog& event) {
  engine_->backlogged.set(event.peer.value, event.exists);
  if (lead() && event.exists) lead()->backlog_begins(event.peer);
}

void EngineBase::stand_for(ReplicaId from, Ballot master) {
  // It may have been silent for so long that it is not followed any more: its word counts while its ballot does.
  if (following_->ballot() != master || !may_stand()) {
    return engine_->log_drop(from,
                             "ignoring a leadership transfer: either the sender is not the master, or this replica is "
                             "not eligible to become master");
  }
  if (lead() || candidacy_->standing() || ballot().round != master.round) return;
  following_->forget();
  candidacy_->stand(master);
}

// ---------------------------------------------------------------- role

void EngineBase::end_lead(const char* reason) {
  for (const uint64_t token : lead()->take_reads()) engine_->outbox.output().reads_refused.push_back(token);
  drop_lead();
  engine_->patience.deposed(engine_->now);
  engine_->reason = reason;
  candidacy_->rest(Duration{0}, engine_->config.heartbeat * 2);
}

RoleChange EngineBase::current_role() const {
  if (const Lead* held = lead()) {
    return {.role = held->serves() && !engine_->config.witness ? Role::master : Role::synchronising,
            .ballot = held->ballot(),
            .master = engine_->config.self};
  }
  if (candidacy_->standing()) return {.role = Role::candidate, .ballot = ballot(), .master = {}};
  const ReplicaId master = following_->master();
  return {.role = engine_->voter() ? Role::follower : Role::observer,
          .ballot = master == ReplicaId() ? ballot() : following_->ballot(),
          .master = master};
}

void EngineBase::report_role() {
  RoleChange role = current_role();
  if (role.role != reported_.role || role.ballot != reported_.ballot || role.master != reported_.master) {
    role.reason = engine_->reason;
    role.silence = engine_->silence;
    if (!*role.reason) {
      switch (role.role) {
        case Role::candidate:
          role.reason = reasons_->candidate;
          break;
        case Role::synchronising:
          role.reason = "won the election";
          break;
        case Role::master:
          role.reason = reasons_->master;
          break;
        case Role::follower:
        case Role::observer:
          role.reason = role.master != ReplicaId() ? reasons_->follower : reasons_->follower_of_nobody;
          break;
      }
    }
    reported_ = role;
    engine_->outbox.output().role = role;
  }
  engine_->reason = "";
  engine_->silence = Duration{-1};
}

EngineStatus EngineBase::status(Instant now) const {
  const RoleChange role = current_role();
  EngineStatus out;
  out.role = role.role;
  out.ballot = role.ballot;
  out.master = role.master;
  out.committed = engine_->committed();
  out.committed_on_disk = engine_->outbox.noted();
  out.distance = engine_->patience.added_to(engine_->distance.get());
  out.membership_version = engine_->memberships.current().version;
  const Lead* held = lead();
  if (!held) return out;
  out.lease_valid = role.role == Role::master && held->lease().valid(now);
  out.reads_waiting = held->reads_waiting();
  for (const auto& [id, peer] : held->peers()) {
    const auto heard = peer.heard();
    out.peers.push_back({.id = id,
                         .match = peer.durable(),
                         .since_heard = heard ? now - *heard : Duration{-1},
                         .abstains = held->abstains(id)});
  }
  return out;
}

}  // namespace conclave::consensus
