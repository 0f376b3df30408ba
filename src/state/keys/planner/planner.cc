#include "state/keys/planner/planner.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/plant.h"
#include "state/keys/planner/closure.h"
#include "state/keys/rules.h"

namespace conclave::keys {
namespace {

uint64_t bytes_of_put(size_t key_size, size_t value_size) {
  return key_bytes(key_size) + version_bytes(value_size) + kHistoryEntryBytes + kDeletionBytes;
}

bool fits_revision(const KeyValue& kv, int64_t revision) {
  return !kv.key.empty() && kv.create_revision > 0 && kv.create_revision <= kv.mod_revision &&
         kv.mod_revision <= revision && kv.version > 0 && kv.version <= revision;
}

bool may_follow_seal(const Request::Body& body) {
  const auto* const announce = std::get_if<AnnounceRequest>(&body);
  return announce != nullptr ? announce->member != kClosureMember : std::holds_alternative<RestoreRequest>(body);
}

}  // namespace

Planner::Planner(const Keyspace& keyspace)
    : keyspace_(keyspace),
      overlay_(keyspace),
      open_(keyspace.is_open()),
      is_sealed_(closure_of(keyspace.urls()) == Closure::rollback) {
  for (const auto& [lease, seconds] : keyspace.checkpoints()) checkpointed_.insert(checkpointed_.end(), lease);
}

std::expected<Planner::Plan, Verdict> Planner::plan(const Request& request, const Context& context) {
  is_unfinished_ = false;
  exceeded_quota_ = {};
  if (!open_ && !std::holds_alternative<AnnounceRequest>(request.body)) return refuse(Code::not_open);
  if (is_sealed_ && !may_follow_seal(request.body)) return refuse(Code::not_open);
  if (const Code code = overlay_.users().admit(request.caller); code != Code::ok) return refuse(code);
  caller_ = &request.caller;
  context_ = context;
  bytes_ = 0;
  overlay_.begin(context.stamp);
  Budget unlimited = Budget::unlimited();
  if (context.budget == nullptr) context_.budget = &unlimited;
  Searches searches = context.continues ? *std::exchange(unfinished_, std::nullopt) : Searches(keyspace_);
  searches.begin(*context_.budget);
  searches_ = &searches;
  Planned fact = std::visit([this](const auto& body) { return plan(body); }, request.body);
  if (is_unfinished_ = searches.is_unfinished(); is_unfinished_) unfinished_ = std::move(searches);
  searches_ = nullptr;
  context_.budget = nullptr;
  if (!fact) return std::unexpected(std::move(fact.error()));
  encode_fact(*fact, &fact_);
  return Plan{fact_, bytes_};
}

std::unexpected<Verdict> Planner::refuse(Code code) const {
  return std::unexpected(Verdict{.code = code, .revision = overlay_.revision()});
}

// --- keys

Planner::Planned Planner::plan(const TxnRequest& txn) {
  // The client's replica has applied its own, configured limit.
  if (const Code code = check_form(txn, kOperationsInAllMax); code != Code::ok) return refuse(code);
  if (!is_permitted(txn, overlay_.users(), *caller_)) return refuse(Code::permission_denied);
  auto course = decide(txn, overlay_, *searches_);
  if (!course) return refuse(course.error());
  const auto changes = try_out(*course);
  if (!changes) return refuse(changes.error());
  if (course->unreadable != Code::ok) return refuse(course->unreadable);
  if (!*changes && !CONCLAVE_PLANT(revision_without_effect)) {
    return std::unexpected(Verdict{.revision = overlay_.revision(), .branches = std::move(course->branches)});
  }
  QuotaLedger::Growth growth;
  for (const Operation* const step : course->steps) {
    const auto* const put = std::get_if<PutRequest>(&step->request);
    if (put != nullptr && !put->ignore_value) note_growth(put->key, put->value.size(), &growth);
  }
  if (!charge(growth)) return refuse(Code::no_space);

  overlay_.set_revision(overlay_.revision() + 1);
  branches_ = std::move(course->branches);
  ChangeFact fact{.revision = overlay_.revision(), .branches = branches_};
  for (const Operation* const step : course->steps) {
    if (const auto* const put = std::get_if<PutRequest>(&step->request)) {
      fact.writes.emplace_back(carry_out(*put));
      context_.budget->spend(cost::kUpdate);
    } else if (const auto* const deletion = std::get_if<DeleteRequest>(&step->request)) {
      overlay_.delete_keys(span_of(*deletion), *context_.budget);
      fact.writes.emplace_back(span_of(*deletion));
    }
  }
  return fact;
}

// No step writes a key that a later put names (check_form), so the state before them decides.
std::expected<bool, Code> Planner::try_out(const Course& course) {
  bool deletes = false;
  std::set<int64_t> leases;  // whose keys are checked
  for (const Operation* const step : course.steps) {
    if (const auto* const deletion = std::get_if<DeleteRequest>(&step->request)) {
      const auto has_keys = searches_->run([&](Searches::Progress at) {
        if (at.next_key->empty()) *at.looked_at += keyspace_.extent(span_of(*deletion));  // when it is applied
        size_t ignored = 0;
        at.budget.spend(span_of(*deletion).is_one_key() ? 0 : 20 * cost::kUpdate);
        return overlay_.any_of(span_of(*deletion), {at.next_key, at.budget, &ignored},
                               [](const Seen&) { return true; });
      });
      if (!has_keys) return std::unexpected(has_keys.error());
      deletes = deletes || *has_keys;
    }
    const auto* const put = std::get_if<PutRequest>(&step->request);
    if (put == nullptr) continue;
    if (put->lease != 0 && overlay_.ttl_seconds(put->lease) == 0) return std::unexpected(Code::lease_not_found);
    if (put->lease != 0 && !is_root() && leases.insert(put->lease).second) {
      if (const Code code = check_keys_of(put->lease); code != Code::ok) return std::unexpected(code);
    }
    size_t value_size = put->value.size();
    if (put->ignore_value || put->ignore_lease) {
      const auto before = overlay_.find(put->key);
      if (!before) return std::unexpected(Code::key_not_found);
      if (put->ignore_value) value_size = before->value_size();
    }
    bytes_ += bytes_of_put(put->key.size(), value_size);
  }
  if (bytes_ > context_.room) return std::unexpected(Code::no_space);
  return deletes || bytes_ > 0;
}

void Planner::note_growth(BytesView key, size_t value_size, QuotaLedger::Growth* growth) const {
  const Quotas::Account* const account = context_.quotas == nullptr ? nullptr : context_.quotas->covering(key);
  if (account == nullptr || account->bytes_max == 0) return;
  const auto before = overlay_.find(key);
  const auto bytes_with = [&](size_t size) { return static_cast<int64_t>(Quotas::kKeyBytes + key.size() + size); };
  (*growth)[account] += bytes_with(value_size) - (before ? bytes_with(before->value_size()) : 0);
}

bool Planner::charge(const QuotaLedger::Growth& growth) {
  if (growth.empty()) return true;
  exceeded_quota_ = ledger_.charge(*context_.quotas, growth, context_.stamp, *context_.budget);
  return exceeded_quota_.empty();
}

PutFact Planner::carry_out(const PutRequest& put) {
  const Entry before = overlay_.find(put.key).value_or(Seen{{.create_revision = overlay_.revision()}}).entry;
  const PutFact fact{.key = put.key,
                     .value = put.value,
                     .keeps_value = put.ignore_value,
                     .lease = put.ignore_lease ? before.lease : put.lease,
                     .create_revision = before.create_revision,
                     .version = before.version + 1};
  overlay_.write({fact.key, fact.value, fact.create_revision, overlay_.revision(), fact.version, fact.lease},
                 fact.keeps_value);
  return fact;
}

Planner::Planned Planner::plan(const CompactRequest& compact) {
  if (!is_root()) return refuse(Code::permission_denied);
  const bool ends_history = caller_->is_cell || overlay_.compacted() > overlay_.revision();
  if (ends_history && compact.revision == overlay_.revision() + 1) return continue_at(compact.revision);
  if (compact.revision <= overlay_.compacted()) return refuse(Code::compacted);
  if (compact.revision > overlay_.revision()) return refuse(Code::future_revision);
  overlay_.set_compacted(compact.revision);
  return compact;
}

// --- leases

// Its end deletes all of them, so a lease is shared only by users who may write each other's keys.
Code Planner::check_keys_of(int64_t lease) {
  if (is_root()) return Code::ok;
  const auto may_write = [&](Span span) { return overlay_.users().permits(*caller_, Access::write, span); };
  const auto is_denied = searches_->run([&](Searches::Progress at) -> std::optional<bool> {
    const auto bounds = overlay_.bounds_of(lease);
    if (!bounds || may_write({bounds->first, Bytes(bounds->second) + '\0'})) return false;
    return overlay_.any_key_of(lease, at, [&](BytesView key) { return !may_write({key, {}}); });
  });
  return !is_denied ? is_denied.error() : *is_denied ? Code::permission_denied : Code::ok;
}

Planner::Planned Planner::plan(const GrantRequest& grant) {
  if (grant.lease == 0) return refuse(Code::malformed);
  if (grant.ttl_seconds > kTtlSecondsMax) return refuse(Code::ttl_too_large);
  if (overlay_.ttl_seconds(grant.lease) != 0) return refuse(Code::lease_exists);
  if (bytes_ = kLeaseBytes; bytes_ > context_.room) return refuse(Code::no_space);
  const GrantRequest fact{grant.lease, std::max(grant.ttl_seconds, kTtlSecondsMin)};
  overlay_.grant_lease(fact.lease, fact.ttl_seconds);
  if (context_.clock != nullptr) context_.clock->granted(fact.lease, fact.ttl_seconds);
  return fact;
}

Planner::Planned Planner::plan(const RevokeRequest& revoke) {
  if (overlay_.ttl_seconds(revoke.lease) == 0) return refuse(Code::lease_not_found);
  if (const Code code = check_keys_of(revoke.lease); code != Code::ok) return refuse(code);
  const auto has_keys = searches_->run(
      [&](Searches::Progress at) { return overlay_.any_key_of(revoke.lease, at, [](BytesView) { return true; }); });
  if (!has_keys) return refuse(has_keys.error());
  overlay_.end_lease(revoke.lease, *context_.budget);
  if (*has_keys) overlay_.set_revision(overlay_.revision() + 1);
  if (context_.clock != nullptr) context_.clock->ended(revoke.lease);
  checkpointed_.erase(revoke.lease);
  return LeaseEndFact{revoke.lease, overlay_.revision()};
}

Planner::Planned Planner::plan(const RenewRequest& renew) {
  const int64_t ttl_seconds = overlay_.ttl_seconds(renew.lease);
  if (ttl_seconds != 0 && (context_.clock == nullptr || context_.clock->renew(renew.lease))) {
    // The client is answered only when no later master can use the checkpoint any more.
    if (checkpointed_.erase(renew.lease) > 0 && !CONCLAVE_PLANT(renewal_keeps_checkpoint)) {
      overlay_.grant_lease(renew.lease, ttl_seconds);  // The lease is pending until this fact is applied.
      return CheckpointFact{{{.lease = renew.lease, .seconds_left = 0}}};
    }
    return std::unexpected(Verdict{.revision = overlay_.revision(), .ttl_seconds = ttl_seconds});
  }
  const auto applied = keyspace_.leases().find(renew.lease);
  if (applied != keyspace_.leases().end() && CONCLAVE_PLANT(ended_lease_kept_alive)) {
    return std::unexpected(Verdict{.revision = keyspace_.revision(), .ttl_seconds = applied->second.ttl_seconds});
  }
  return refuse(Code::lease_not_found);
}

int64_t Planner::renew_settled(int64_t lease, LeaseClock& clock) const {
  const bool is_settled = !overlay_.has_pending_lease(lease) && !checkpointed_.contains(lease);
  return is_settled && clock.renew(lease) ? overlay_.ttl_seconds(lease) : 0;
}

Planner::Planned Planner::plan(const TimeLeftRequest& asked) {
  const int64_t ttl_seconds = overlay_.ttl_seconds(asked.lease);
  if (ttl_seconds == 0) return refuse(Code::lease_not_found);
  const int64_t left =
      context_.clock == nullptr ? ttl_seconds : std::max<int64_t>(context_.clock->seconds_left(asked.lease), 0);
  return std::unexpected(Verdict{.revision = overlay_.revision(), .ttl_seconds = ttl_seconds, .seconds_left = left});
}

Planner::Planned Planner::plan(const ListLeasesRequest&) {
  std::vector<std::pair<int64_t, int64_t>> by_time;
  for (const int64_t lease : overlay_.leases()) {
    by_time.emplace_back(context_.clock == nullptr ? 0 : context_.clock->seconds_left(lease), lease);
  }
  std::ranges::sort(by_time);
  context_.budget->spend(by_time.size() * 2 * cost::kItem);
  Verdict verdict{.revision = overlay_.revision()};
  for (const auto& [left, lease] : by_time) verdict.leases.push_back(lease);
  return std::unexpected(std::move(verdict));
}

Planner::Planned Planner::plan(const CheckpointRequest& asked) {
  if (!caller_->is_cell || context_.clock == nullptr) return refuse(Code::permission_denied);
  CheckpointFact fact;
  for (const int64_t lease : asked.leases) {
    const int64_t seconds_left = context_.clock->seconds_left(lease) + 1;  // rounded up
    const bool has_room = checkpointed_.size() < kCheckpointsMax || checkpointed_.contains(lease);
    if (seconds_left <= 0 || seconds_left >= overlay_.ttl_seconds(lease) || !has_room) continue;
    checkpointed_.insert(lease);
    fact.checkpoints.push_back({lease, seconds_left});
  }
  context_.budget->spend(asked.leases.size() * cost::kUpdate);
  if (fact.checkpoints.empty()) return refuse(Code::lease_not_found);
  return fact;
}

// --- the rest

Planner::Planned Planner::plan(const UsersChange& change) {
  if (change.kind > UsersChange::Kind::revoke_permission) return refuse(Code::malformed);
  if (!is_root()) return refuse(Code::permission_denied);
  context_.budget->spend(overlay_.users().cost_of_change());
  if (const Code code = overlay_.users().check(change); code != Code::ok) return refuse(code);
  overlay_.change_users(change);
  return change;
}

Planner::Planned Planner::plan(const AnnounceRequest& announce) {
  if (!caller_->is_cell) return refuse(Code::permission_denied);
  open_ = true;
  if (announce.member == kClosureMember) is_sealed_ = closure_in(announce.url) == Closure::rollback;
  return announce;
}

Planner::Planned Planner::plan(const ImportRequest& import) {
  if (!is_root()) return refuse(Code::permission_denied);
  const bool goes_on = import.revision == overlay_.revision() && overlay_.compacted() > import.revision;
  const auto has_keys = searches_->run([&](Searches::Progress at) {
    return goes_on ? false : overlay_.any_of(kEverything, at, [](const Seen&) { return true; });
  });
  if (!has_keys) return refuse(has_keys.error());
  if (!goes_on && (*has_keys || import.revision <= overlay_.revision())) return refuse(Code::import_not_first);
  if (import.revision > kImportedRevisionMax) return refuse(Code::import_invalid);
  QuotaLedger::Growth growth;
  for (const KeyValue& kv : import.kvs) {
    note_growth(kv.key, kv.value.size(), &growth);
    if (!fits_revision(kv, import.revision)) return refuse(Code::import_invalid);
    if (kv.lease != 0 && overlay_.ttl_seconds(kv.lease) == 0) return refuse(Code::lease_not_found);
    bytes_ += bytes_of_put(kv.key.size(), kv.value.size());
  }
  if (bytes_ > context_.room || !charge(growth)) return refuse(Code::no_space);
  overlay_.set_revision(import.revision);
  overlay_.set_compacted(import.revision + 1);
  for (const KeyValue& kv : import.kvs) {
    if (!overlay_.find(kv.key)) overlay_.write(Entry::of(kv));
  }
  return import;
}

Planner::Planned Planner::plan(const RestoreRequest& restore) {
  if (!caller_->is_cell) return refuse(Code::permission_denied);
  is_sealed_ = false;
  const int64_t leap = std::max(overlay_.revision() + kRestoreLeap, restore.revision);
  return continue_at(CONCLAVE_PLANT(restore_repeats_revisions) ? overlay_.revision() + 1 : leap);
}

Fact Planner::continue_at(int64_t revision) {
  checkpointed_.clear();
  overlay_.set_revision(revision);
  overlay_.set_compacted(revision);
  return RestoreRequest{revision};
}

}  // namespace conclave::keys
