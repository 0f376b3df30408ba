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
}

void Signs::report(ReplicaId master) {
  // A long report may still be waiting for a slow link. The next one would repeat it.
  if (master == ReplicaId() || world_.peers.queued_bytes(master, env::PeerLane::urgent) > 0) return;
  is_urgent_ = false;
  if (master != self_ && CONCLAVE_PLANT(touches_not_sent)) return unheard_.clear();
  if (auto touches = unheard_.report()) send(master, *std::move(touches));
}

void Signs::renew_leases(ReplicaId master, std::vector<int64_t> leases, LeasesRenewed done) {
  if (master == ReplicaId() || !renews_urgently(master)) return;
  on_renewed_ = std::move(done);
  send(master, wire::peer::Renewals{.number = ++last_renewals_, .leases = std::move(leases)});
  turns_.end_soon();
}

void Signs::flush(ReplicaId master) {
  if (is_urgent_ && master != ReplicaId() && confirmed_ >= last_early_report_) {
    last_early_report_ = unheard_.next_number();
    report(master);
  }
  if (received_.empty() || !confirming_.empty()) return;
  confirming_.swap(received_);
  driver_.feed(consensus::ReadBarrier{++token_});
}

void Signs::on_read_granted(uint64_t token) {
  if (token != token_) return;
  for (const auto& [to, answer] : std::exchange(confirming_, {})) send(to.first, answer);
}

// The next reports repeat these heartbeats.
void Signs::on_read_refused(uint64_t token) {
  if (token == token_) confirming_.clear();
}

std::optional<Instant> Signs::unheard_since() const {
  const auto since = unheard_.unheard_since();
  if (!since || is_master_()) return std::nullopt;
  return std::max(*since, mastership_changed_at_);
}

void Signs::on_peer_frame(ReplicaId from, BytesView frame) {
  const auto message = heard(from, wire::peer::decode_sign_message(frame));
  if (!message) return;
  take(from, *message);
  turns_.end_soon();
}

void Signs::send(ReplicaId to, const wire::peer::SignMessage& message) {
  if (to == self_) return take(self_, message);
  world_.peers.send(to, wire::peer::encode(message), env::PeerLane::urgent);
}

void Signs::take(ReplicaId from, const wire::peer::SignMessage& message) {
  std::visit([&](const auto& one) { on_message(from, one); }, message);
}

// --- at the master

void Signs::on_message(ReplicaId from, const wire::peer::Touches& touches) {
  if (!is_master_()) return;
  wire::peer::TouchesPartlyHeard partly{.number = touches.number, .ignored = {}};
  for (const SessionId session : touches.sessions) {
    if (!deadlines_.touch(from, session)) partly.ignored.push_back(session);
  }
  wire::peer::SignMessage& answer = received_[{from, wire::peer::Touches::kType}];
  // The link to an earlier release has one lane, so the acknowledgement cannot overtake the entries that were sent.
  if (partly.ignored.empty() || !renews_urgently(from)) {
    answer = wire::peer::TouchesHeard{.number = touches.number};
  } else {
    answer = std::move(partly);
  }
}

void Signs::on_message(ReplicaId from, const wire::peer::Renewals& renewals) {
  if (!is_master_()) return;
  wire::peer::Renewed renewed{.number = renewals.number, .ttl_seconds = {}};
  for (const int64_t lease : renewals.leases) renewed.ttl_seconds.push_back(renew_lease_(lease));
  received_[{from, wire::peer::Renewals::kType}] = std::move(renewed);
}

// --- at the replica that has the clients

void Signs::on_message(ReplicaId from, const wire::peer::TouchesHeard& heard) {
  on_message(from, wire::peer::TouchesPartlyHeard{.number = heard.number, .ignored = {}});
}

// Every later report names the ignored sessions again, so that no later acknowledgement confirms them by mistake.
void Signs::on_message(ReplicaId /*from*/, const wire::peer::TouchesPartlyHeard& heard) {
  if (heard.number <= confirmed_ || heard.number >= unheard_.next_number()) return;
  unheard_.acknowledged(heard.number);
  confirmed_ = heard.number;
  std::vector<SessionId> unconfirmed;
  for (const SessionId id : heard.ignored) {
    const auto session = service_.session(id);
    if (!session || session->owner != self_) continue;  // The front end knows this already.
    unconfirmed.push_back(id);
    touch(id);
  }
  std::ranges::sort(unconfirmed);
  on_confirmed_(heard.number, unconfirmed);
}

void Signs::on_message(ReplicaId /*from*/, const wire::peer::Renewed& renewed) {
  if (renewed.number == last_renewals_ && on_renewed_) std::exchange(on_renewed_, nullptr)(renewed.ttl_seconds);
}

}  // namespace conclave::replica
