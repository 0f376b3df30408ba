#include "replica/leases/deadlines.h"

#include <algorithm>
#include <variant>

#include "base/plant.h"
#include "state/keys/keyspace.h"
#include "state/keys/request.h"

namespace conclave::replica {

void Deadlines::begin() {
  end();
  is_starting_ = true;
  last_delayed_.emplace();
  Budget first(500 * cost::kUpdate);
  if (start_sessions(first)) start_lock_delays(first);
  key_leases_.begin();
  next_reaping_ = clock_.now() + options_.container_check_interval;
}

bool Deadlines::catch_up(Budget& budget) {
  return discarded_.free_some(budget) && start_sessions(budget) && start_lock_delays(budget) &&
         key_leases_.catch_up(budget);
}

// A lock that is lost meanwhile may get two timers. The request of the second one is refused.
bool Deadlines::start_lock_delays(Budget& budget) {
  while (last_delayed_ && !budget.is_spent()) {
    const std::vector<state::LockClaim> claims = service_.locks_lost(*last_delayed_, 16);
    for (const state::LockClaim& lost : claims) on_lock_lost(lost);
    budget.spend(claims.size() * cost::kUpdate);
    last_delayed_ = claims.size() == 16 ? std::optional(claims.back()) : std::nullopt;
  }
  return !last_delayed_;
}

bool Deadlines::start_sessions(Budget& budget) {
  while (is_starting_ && !budget.is_spent()) {
    const auto sessions = service_.sessions_after(last_started_, 16);
    for (const state::SessionView& session : sessions) {
      if (started_early_.erase(session.id) == 0) start(session);
      last_started_ = session.id;
      budget.spend(cost::kUpdate);
    }
    is_starting_ = sessions.size() == 16;
  }
  if (!is_starting_) started_early_.clear();
  return !is_starting_;
}

void Deadlines::start(SessionId id) {
  if (!is_starting_ || id <= last_started_ || !started_early_.insert(id).second) return;
  if (const auto session = service_.session(id)) start(*session);
}

void Deadlines::start(const state::SessionView& session) {
  if (session.owner == state::kNobody && !CONCLAVE_PLANT(ending_forgotten)) return ending_.push_back(session.id);
  const int64_t timeout_ms = CONCLAVE_PLANT(leases_shortened_by_new_master) ? 0 : session.timeout_ms;
  leases_.add(session.id, timeout_ms, clock_.now(), session.caching);
}

void Deadlines::end() {
  is_starting_ = false;
  last_started_.reset();
  started_early_.clear();
  ending_.clear();
  reaping_.reset();
  leases_.clear();
  last_delayed_.reset();
  lock_delays_.clear(discarded_);
  key_leases_.end();
}

bool Deadlines::touch(ReplicaId replica, SessionId id) {
  start(id);
  const auto session = service_.session(id);
  return session && session->owner == replica && leases_.touch(id, clock_.now());
}

void Deadlines::on_request(const state::Request& request) {
  leases_.note_request(request.session, clock_.now());
}

void Deadlines::on_waiting(const state::Request& request) {
  constexpr size_t kRenewalBytesMax = 300;
  const auto* const asked = std::get_if<state::KeysRequest>(&request.body);
  if (asked == nullptr || asked->encoded.size() > kRenewalBytesMax) return;
  const auto decoded = keys::decode_request(asked->encoded);
  if (const auto* const renewal = decoded ? std::get_if<keys::RenewRequest>(&decoded->body) : nullptr)
    key_leases_.renew(renewal->lease);
}

void Deadlines::on_transaction(const state::Request& request) {
  start(request.session);
  if (const auto* created = std::get_if<state::CreateSessionRequest>(&request.body)) {
    start(created->id);
    leases_.add(created->id, created->timeout_ms, clock_.now(), created->caching);
  } else if (std::holds_alternative<state::CloseSessionRequest>(request.body)) {
    leases_.remove(request.session);
  } else if (const auto* resumed = std::get_if<state::ResumeSessionRequest>(&request.body);
             resumed != nullptr && resumed->timeout_ms != 0) {
    leases_.renegotiate(request.session, resumed->timeout_ms, clock_.now());
  } else {
    on_request(request);
  }
}

void Deadlines::on_lock_lost(const state::LockClaim& lost) {
  const state::Lock* lock = service_.lock(lost.path);
  lock_delays_.begin(lost, lock->place_of(lost.holder)->delay_ms, clock_.now());
}

std::vector<std::string> Deadlines::nodes_to_reap(Budget& budget) {
  if (const Instant now = clock_.now(); !reaping_ && now >= next_reaping_) {
    next_reaping_ = now + options_.container_check_interval;
    reaping_.emplace();
    reaped_ = 0;
  }
  std::vector<std::string> due;
  if (!reaping_) return due;
  const bool is_complete = service_.find_due_for_reaping(clock_.wall_ms(), &*reaping_, budget, &due);
  due.resize(std::min(due.size(), options_.reaped_per_check_max - reaped_));
  reaped_ += due.size();
  if (is_complete || reaped_ == options_.reaped_per_check_max) reaping_.reset();
  return due;
}

std::vector<state::KeysRequest> Deadlines::ends_of_key_leases() {
  std::vector<state::KeysRequest> ends;
  for (const int64_t lease : key_leases_.expired()) {
    ends.push_back({encode(keys::Request{keys::Caller::cell(), keys::RevokeRequest{lease}})});
  }
  return ends;
}

std::optional<state::KeysRequest> Deadlines::lease_checkpoints() {
  keys::CheckpointRequest due{key_leases_.due_for_checkpoint(options_.lease_checkpoint_interval)};
  if (due.leases.empty()) return std::nullopt;
  return state::KeysRequest{encode(keys::Request{keys::Caller::cell(), std::move(due)})};
}

std::optional<state::KeysRequest> Deadlines::look_at_history(bool is_master) {
  const Instant now = clock_.now();
  if (!history_.note(service_.keyspace(), now) || !is_master) return std::nullopt;
  const uint64_t bytes_max = std::min<uint64_t>(options_.evaluator.state_limit(), options_.history.state_bytes_max());
  const auto revision = history_.due(service_.keyspace(), service_.measure(), service_.counted_bytes(), bytes_max, now);
  if (!revision) return std::nullopt;
  return state::KeysRequest{encode(keys::Request{keys::Caller::cell(), keys::CompactRequest{*revision}})};
}

}  // namespace conclave::replica
