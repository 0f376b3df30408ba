#include "replica/leases/signs.h"

#include <algorithm>
#include <variant>

#include "base/plant.h"
#include "replica/peer_words.h"

namespace conclave::replica {

uint64_t Signs::touch(SessionId session) {
  unheard_.touch(session, world_.clock.now());
  return unheard_.next_number();
}

void Signs::expedite(uint64_t number) {
  if (number < unheard_.next_number()) return;
  is_urgent_ = true;
  turns_.end_soon();
}

void Signs::on_mastership_changed() {
  mastership_changed_at_ = world_.clock.now();
  received_.clear();
  confirming_.clear();
  held_.clear();
}

void Signs::report(ReplicaId master) {
  // A long report may still be waiting for a slow link. The next one would repeat it.
  if (master == ReplicaId() || world_.peers.queued_bytes(master, env::PeerLane::urgent) > 0) return;
  is_urgent_ = false;
  if (master != self_ && CONCLAVE_PLANT(touches_not_sent)) return unheard_.clear();
  const auto touches = unheard_.report();
  if (!touches) return;
  if (master == self_) return take(self_, *touches);
  world_.peers.send(master, encode(*touches), env::PeerLane::urgent);
}

void Signs::flush(ReplicaId master) {
  if (is_urgent_ && master != ReplicaId() && confirmed_ >= last_early_report_) {
    last_early_report_ = unheard_.next_number();
    report(master);
  }
  if (!held_.empty()) release_held();
  if (received_.empty() || !confirming_.empty()) return;
  confirming_.swap(received_);
  driver_.feed(consensus::ReadBarrier{++token_});
}

void Signs::take(ReplicaId from, const wire::peer::Touches& touches) {
  if (!deadlines_.running()) return;
  bool is_outdated = false;
  for (const SessionId session : touches.sessions) {
    if (!deadlines_.touch(from, session) && !deadlines_.was_closed_at(from, session)) is_outdated = true;
  }
  const bool must_wait = is_outdated && from != self_;
  received_[from] = {.number = touches.number, .needs = must_wait ? driver_.status().last : Index()};
}

void Signs::on_read_granted(uint64_t token) {
  if (token != token_) return;
  for (const auto& [from, report] : std::exchange(confirming_, {})) {
    if (report.needs == Index()) {
      acknowledge(from, report.number);
    } else {
      held_.try_emplace(from, report);  // Later reports repeat the session, and would postpone this one for ever.
    }
  }
  if (!held_.empty()) release_held();
}

void Signs::release_held() {
  const consensus::EngineStatus engine = driver_.status();
  std::erase_if(held_, [&](const auto& held) {
    const auto peer = std::ranges::find(engine.peers, held.first, &consensus::EngineStatus::Peer::id);
    if (peer == engine.peers.end()) return true;  // It is no member.
    if (peer->match < held.second.needs) return false;
    acknowledge(held.first, held.second.number);
    return true;
  });
}

void Signs::acknowledge(ReplicaId to, uint64_t number) {
  if (to == self_) return on_acknowledged(number);
  world_.peers.send(to, encode(wire::peer::TouchesHeard{.number = number}), env::PeerLane::urgent);
}

// The next reports repeat these heartbeats.
void Signs::on_read_refused(uint64_t token) {
  if (token == token_) confirming_.clear();
}

void Signs::on_acknowledged(uint64_t number) {
  if (number <= confirmed_ || number >= unheard_.next_number()) return;
  unheard_.acknowledged(number);
  confirmed_ = number;
  on_confirmed_(number);
}

std::optional<Instant> Signs::unheard_since() const {
  const auto since = unheard_.unheard_since();
  if (!since || deadlines_.running()) return std::nullopt;
  return std::max(*since, mastership_changed_at_);
}

void Signs::on_peer_frame(ReplicaId from, BytesView frame) {
  const auto message = heard(from, wire::peer::decode_sign_message(frame));
  if (!message) return;
  if (const auto* told = std::get_if<wire::peer::TouchesHeard>(&*message)) {
    on_acknowledged(told->number);
  } else {
    take(from, std::get<wire::peer::Touches>(*message));
  }
  turns_.end_soon();
}

}  // namespace conclave::replica
