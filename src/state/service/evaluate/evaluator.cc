#include "state/service/evaluate/evaluator.h"

#include <algorithm>
#include <limits>

#include "base/assert.h"
#include "base/crypto/secret.h"
#include "base/log.h"
#include "base/overloaded.h"
#include "base/plant.h"
#include "state/keys/planner/planner.h"
#include "state/service/evaluate/bytes_bound.h"
#include "state/service/evaluate/failures.h"
#include "state/service/evaluate/long_multi.h"
#include "state/service/evaluate/overlay.h"
#include "state/service/evaluate/planner.h"
#include "state/service/evaluate/promises.h"
#include "state/service/service_impl.h"
#include "state/tree/path.h"
#include "state/txn/cell_record.h"

namespace conclave::state {
namespace {

// Or their locks. Not so the facts of sessions: what these delete and release nobody caches.
bool changes_nodes(const Transaction& txn) {
  const FactBody& first = txn.facts.front();
  return std::holds_alternative<CreateTxn>(first) || std::holds_alternative<DeleteTxn>(first) ||
         std::holds_alternative<SetDataTxn>(first) || std::holds_alternative<SetAclTxn>(first) ||
         std::holds_alternative<AcquireLockTxn>(first) || txn.multi;
}

bool too_large(const Transaction& txn, size_t bytes_max) {
  if (bytes_bound(txn) <= bytes_max) return false;
  Bytes encoded;
  encode(txn, &encoded);
  return encoded.size() > bytes_max;
}

// A full cell still has to change its members, and to end the transactions over databases that hold others up.
bool is_limited(const Request& request) {
  const auto* const set = std::get_if<SetDataRequest>(&request.body);
  const bool shows_members = set != nullptr && set->path == kConfigPath && request.session == SessionId();
  return !shows_members && !std::holds_alternative<ReconfigRequest>(request.body) && !decides(request);
}

// The stamp of the next transaction. It does not go back by what the clocks of two masters may differ. What is further
// ahead came from a clock that was wrong, and nobody has to live with that for longer than that clock leads.
int64_t next_stamp(int64_t clock_ms, int64_t last_ms) {
  constexpr int64_t kAheadMsMax = 5'000;
  const bool was_wrong = last_ms - clock_ms > kAheadMsMax && !CONCLAVE_PLANT(wrong_time_kept);
  return was_wrong ? clock_ms : std::max(clock_ms, last_ms);
}

}  // namespace

struct Evaluator::Impl {
  using Result = std::variant<Transaction, Refusal, NotAdmitted>;

  const EvaluatorSettings settings;
  const SessionTable& sessions;
  Overlay overlay;
  Epoch epoch;
  uint32_t counter = 0;
  Zxid last_proposed;
  int64_t last_time_ms;
  const Request* request_now = nullptr;      // that is being evaluated
  const EvaluateContext* context = nullptr;  // for it
  Promises promises;
  keys::Planner keys_planner;
  const keys::Quotas& key_quotas;
  Bytes cell_record;  // as it will be
  std::unique_ptr<LongMulti> long_multi;
  Discarded& garbage;

  Impl(ServiceState& state, Epoch epoch_in, EvaluatorSettings settings_in)
      : settings(std::move(settings_in)),
        sessions(state.sessions),
        overlay(state, settings.enforce_quota),
        epoch(epoch_in),
        last_proposed(state.last_zxid),
        last_time_ms(state.last_time_ms),
        promises(state, overlay),
        keys_planner(state.keyspace),
        key_quotas(state.key_quotas),
        cell_record(state.cell_record),
        garbage(state.garbage) {}

  Refusal refuse(Outcome outcome) const { return {std::move(outcome), last_proposed}; }

  // Is the session of the request another replica's (S4)? The cell's own requests are nobody's, and who resumes a
  // session asks to become its owner.
  bool is_anothers(const Request& request, const RequestTag& origin) const {
    if (origin.number == 0 || std::holds_alternative<ResumeSessionRequest>(request.body)) return false;
    const auto session = overlay.session(request.session);
    if (!session || session->owner == origin.replica) return false;
    if (is_ending(*session) && std::holds_alternative<CloseSessionRequest>(request.body)) return false;
    return !CONCLAVE_PLANT(moved_session_served);
  }

  // Why the numbered request is not to be done, or not again (S6). Nothing: it is not numbered, or new.
  std::optional<Refusal> check_call(const Request& request) const {
    const CallNumber& call = request.call;
    if (call.number == 0) return std::nullopt;
    const auto refused = [&](Code code) { return refuse(failed(request.body, code)); };
    if (!overlay.session(request.session)) return refused(Code::session_expired);
    if (call.answered_below > call.number) return refused(Code::bad_arguments);
    const CallMarks marks = overlay.calls().marks(request.session);
    if (call.number < marks.answered_below) return refused(Code::call_stale);
    if (const auto zxid = overlay.calls().done(request.session, call.number))
      return Refusal{failed(request.body, Code::call_done), *zxid};
    // Done now it would take effect behind a later one.
    if (call.number <= marks.highest) return refused(Code::call_refused_before);
    const uint64_t answered_below = std::max(marks.answered_below, call.answered_below);
    if (call.number - answered_below > settings.calls_unanswered_max) return refused(Code::throttled);
    return std::nullopt;
  }

  // CH-31, CH-48.
  Code check(const Guard& guard) const {
    NodeState scratch;
    if (guard.lock) {
      const NodeState* const locked = overlay.find(guard.lock->path, &scratch);
      if (locked == nullptr || locked->lock == nullptr ||
          !locked->lock->confirms(LockMode::exclusive, guard.lock->generation))
        return Code::lock_not_held;
      if (guard.path.empty()) return Code::ok;
    }
    const NodeState* node = overlay.find(guard.path, &scratch);
    if (node == nullptr || node->czxid != guard.instance) return Code::instance_gone;
    return guard.content == Zxid() || guard.content == node->mzxid ? Code::ok : Code::bad_version;
  }

  template <class Op>
  Result evaluate_one(const Op& op, Planner& planner, Transaction txn) {
    overlay.begin();
    auto fact = planner.plan(op);
    if (!fact) {
      overlay.rollback();
      return refuse(failed(kind_of(op), fact.error()));
    }
    if (std::holds_alternative<CheckTxn>(*fact)) {
      overlay.rollback();  // it held and changes nothing: no log entry
      return refuse({Code::ok, {{.kind = OpKind::check, .path = std::get<CheckTxn>(*fact).path}}});
    }
    txn.facts.push_back(std::move(*fact));
    return propose(std::move(txn));
  }

  Result evaluate_one(const ResumeSessionRequest& resume, Planner&, Transaction txn) {
    const auto session = overlay.session(txn.session);
    // ZooKeeper tells a wrong password no other way.
    if (!session || is_ending(*session) || !same_secret(session->password, resume.password))
      return refuse(failed(OpKind::resume_session, Code::session_expired));
    const int64_t timeout_ms = resume.timeout_ms != 0 ? resume.timeout_ms : session->timeout_ms;
    const bool is_new_timeout = timeout_ms != session->timeout_ms;
    if (session->owner == txn.origin.replica && !is_new_timeout)  // it stays, which changes nothing: no log entry
      return refuse({Code::ok, {{.kind = OpKind::resume_session}}});
    overlay.begin();
    overlay.move_session(txn.session, txn.origin.replica, timeout_ms, txn.zxid);
    txn.facts.push_back(MoveSessionTxn{txn.session, txn.origin.replica, is_new_timeout ? timeout_ms : 0});
    return propose(std::move(txn));
  }

  // Clients need sessions to delete data from a full tree. Leaked ones expire, so this limit never locks them out for
  // long.
  Result evaluate_one(const CreateSessionRequest& create, Planner& planner, Transaction txn) {
    constexpr uint64_t kSessionsMin = 10'000;
    if (sessions.size() >= std::max(kSessionsMin, settings.state_limit() / 4 / ServiceState::kSessionBytes)) {
      if (settings.on_limit) settings.on_limit({});
      return refuse(failed(OpKind::create_session, Code::quota_exceeded));
    }
    return evaluate_one<CreateSessionRequest>(create, planner, std::move(txn));
  }

  Result evaluate_one(const AcquireLockRequest& acquire, Planner& planner, Transaction txn) {
    if (overlay.lock_bytes_of(txn.session) + acquire.path.size() > settings.lock_bytes_max) {
      log::warning("state", "refused a lock request because the session holds too many locks",
                   {{"session", to_string(txn.session)}});
      return refuse(failed(OpKind::acquire_lock, Code::quota_exceeded));
    }
    return evaluate_one<AcquireLockRequest>(acquire, planner, std::move(txn));
  }

  // All that a session owns goes with it, unless that is too much for one transaction: then some of it goes before, by
  // a transaction of the cell itself, and the request is to be evaluated again (S3, S5).
  Result evaluate_one(const CloseSessionRequest& close, Planner& planner, Transaction txn) {
    const auto session = overlay.session(txn.session);
    if (!session) return refuse(failed(OpKind::close_session, Code::session_expired));
    overlay.begin();
    const std::vector<std::string> surplus = overlay.surplus_of(txn.session, settings.closing_bytes_max);
    if (surplus.empty()) {
      const Bytes password(session->password);
      const bool expired = close.expired && session->timeout_ms != kClosedByClient;
      const int64_t timeout_ms = expired ? session->timeout_ms : kClosedByClient;
      txn.facts.push_back(*planner.plan(CloseSessionRequest{.expired = expired}));
      if (overlay.locks_of(txn.session, 0).empty()) return accept(std::move(txn));
      const SessionRecord* const record = sessions.find(txn.session);
      const bool is_caching = record == nullptr || record->caching;
      overlay.open_session(txn.session, password, kNobody, timeout_ms, txn.zxid);
      txn.facts.push_back(CreateSessionTxn{txn.session, password, timeout_ms, kNobody, is_caching});
    } else if (!is_ending(*session)) {
      overlay.move_session(txn.session, kNobody, session->timeout_ms, txn.zxid);
      txn.facts.push_back(MoveSessionTxn{txn.session, kNobody});
    }
    for (const std::string& path : surplus) txn.facts.push_back(planner.remove(path));
    txn.multi = true;
    txn.session = SessionId();
    txn.origin = {};
    txn.call = {};
    return accept(std::move(txn));
  }

  Result evaluate_one(const MultiRequest& multi, Planner& planner, Transaction txn) {
    if (multi.ops.empty()) return refuse({});
    if (multi.ops.size() > settings.multi_ops_max) {
      log::info("state", "a transaction has more operations than tree.multi_ops_max",
                {{"operations", multi.ops.size()}, {"max", settings.multi_ops_max}});
      return refuse(failed(multi, 0, Code::bad_arguments));
    }
    if (Budget* const budget = context->budget) {
      // Multis must not add records faster than tidy() drops them.
      if (!overlay.drop_some(*budget)) return NotAdmitted{.is_unfinished = true};
      if (std::cmp_greater((multi.ops.size() - 1) * kOperationCost, budget->left())) {
        if (!context->continues || !garbage.free_some(*budget)) return NotAdmitted{.is_unfinished = true};
        long_multi = std::make_unique<LongMulti>(*request_now, multi, 0, std::move(txn), overlay, settings);
        return continue_long_multi();
      }
      budget->spend(multi.ops.size() * kOperationCost);
    }
    txn.multi = true;
    overlay.begin();
    for (size_t i = 0; i < multi.ops.size(); ++i) {
      auto fact = planner.plan_change(multi.ops[i]);
      if (!fact) {
        overlay.rollback();
        return refuse(failed(multi, i, fact.error()));
      }
      txn.facts.push_back(std::move(*fact));
    }
    return propose(std::move(txn));
  }

  Result evaluate_one(const PrepareRequest& prepare, Planner&, Transaction txn) {
    if (const Code code = promises.begin_trial(prepare); code != Code::ok) return refuse(failed(OpKind::none, code));
    long_multi = std::make_unique<LongMulti>(*request_now, prepare.changes, 1, std::move(txn), overlay, settings);
    return continue_long_multi();
  }

  Result evaluate_one(const DecideRequest& decide, Planner& planner, Transaction txn) {
    const auto changes = promises.changes_of(decide, planner);
    if (!changes) return refuse(failed(OpKind::none, changes.error()));
    long_multi = std::make_unique<LongMulti>(*request_now, **changes, 1, std::move(txn), overlay, settings);
    return continue_long_multi();
  }

  Result continue_long_multi() {
    Budget all = Budget::unlimited();
    Budget& budget = context->budget != nullptr ? *context->budget : all;
    if (long_multi->refusal) {
      if (!overlay.undo_some(budget)) return NotAdmitted{.is_unfinished = true};
      Refusal refusal = *std::move(long_multi->refusal);
      budget.spend(refusal.outcome.ops.size() * cost::kItem);
      abandon_long_multi();
      return refusal;
    }
    if (const auto* const multi = std::get_if<MultiRequest>(&request_now->body)) return step(*multi, budget);
    if (const auto* const prepare = std::get_if<PrepareRequest>(&request_now->body)) return step(*prepare, budget);
    return step(std::get<DecideRequest>(request_now->body), budget);
  }

  Result step(const MultiRequest& multi, Budget& budget) {
    Code code = long_multi->plan_some(budget, [this](const auto& op) { return long_multi->planner.plan_change(op); });
    if (code != Code::ok) return refuse_long_multi(failed(multi, long_multi->txn.facts.size(), code));
    if (!long_multi->is_planned()) return NotAdmitted{.is_unfinished = true};
    code = check_limits(long_multi->txn, long_multi->is_too_large(), Code::bad_arguments);
    return code == Code::ok ? admit(finish_long_multi()) : refuse_long_multi(failed(multi, 0, code));
  }

  // The transaction that will commit the changes is tried and undone first.
  Result step(const PrepareRequest& prepare, Budget& budget) {
    if (!long_multi->is_planned()) {
      const Code code = long_multi->plan_some(budget, [&](const auto&) {
        return budget.spend(kOperationCost), promises.try_next(prepare, long_multi->planner);
      });
      if (code != Code::ok) return refuse_long_multi(failed(prepare.changes, long_multi->txn.facts.size(), code));
      if (!long_multi->is_planned()) return NotAdmitted{.is_unfinished = true};
      long_multi->add(DeleteTxn{.path = held_node(prepare.name)});
      if (prepare.changes.ops.size() > settings.multi_ops_max || long_multi->is_too_large())
        return refuse_long_multi(failed(OpKind::none, Code::too_large));
    }
    if (!overlay.undo_some(budget) || !promises.hold_some(prepare, budget)) return NotAdmitted{.is_unfinished = true};
    overlay.rollback();
    const std::unique_ptr<LongMulti> trial = std::move(long_multi);
    overlay.begin();
    auto facts = promises.promise(prepare, trial->planner);
    if (facts) trial->txn.facts.swap(*facts);
    Result result = facts ? propose(std::move(trial->txn), Code::too_large) : refuse_promise(facts.error());
    promises.end_trial();
    return result;
  }

  Result step(const DecideRequest& decide, Budget& budget) {
    Planner cell = long_multi->planner.for_cell();
    const Code code = long_multi->plan_some(budget, [&](const auto& op) { return cell.plan_change(op); });
    if (code != Code::ok) return refuse_long_multi(failed(OpKind::none, Promises::cannot_commit(decide, code)));
    if (!long_multi->is_planned()) return NotAdmitted{.is_unfinished = true};
    long_multi->add(cell.remove(held_node(decide.name)));
    return ask_gate(finish_long_multi());
  }

  Transaction finish_long_multi() {
    if (context->continues && context->encoded != nullptr && !long_multi->is_too_large())
      *context->encoded = std::move(long_multi->encoded);
    return std::move(std::exchange(long_multi, nullptr)->txn);
  }

  Result refuse_long_multi(Outcome outcome) {
    long_multi->refusal = refuse(std::move(outcome));
    return continue_long_multi();
  }

  void abandon_long_multi() {
    overlay.rollback();
    promises.end_trial();
    garbage.take(long_multi->txn.facts);
    long_multi.reset();
  }

  // The keyspace has limits and rights of its own, and nothing of it is cached or promised.
  Result evaluate_one(const KeysRequest& asked, Planner&, Transaction txn) {
    const auto request = keys::decode_request(asked.encoded);
    if (!request) return refuse(failed(OpKind::keys, Code::bad_arguments));
    const uint64_t room = overlay.growth().room_for_keys(settings.state_limit());
    const auto plan = keys_planner.plan(*request, {.stamp = txn.zxid.value,
                                                   .room = room,
                                                   .clock = context->lease_clock,
                                                   .budget = context->budget,
                                                   .continues = context->continues,
                                                   .quotas = &key_quotas});
    if (keys_planner.is_unfinished()) return NotAdmitted{.is_unfinished = true};
    if (!plan) {
      if (plan.error().code == keys::Code::no_space && settings.on_limit)
        settings.on_limit(keys_planner.exceeded_quota());
      return refuse({Code::ok, {{.kind = OpKind::keys, .path = encode(plan.error())}}});
    }
    overlay.begin();
    overlay.growth().add_keys(plan->bytes);
    txn.facts.push_back(KeysTxn{plan->fact});
    return accept(std::move(txn));
  }

  Result evaluate_one(const EpochStartRequest& start, Planner& planner, Transaction txn) {
    if (!start.record.empty()) cell_record = start.record;
    return evaluate_one<EpochStartRequest>(start, planner, std::move(txn));
  }

  // A full cell accepts it too, since it may need repair.
  Result evaluate_one(const CellRequest& asked, Planner& planner, Transaction txn) {
    const auto refused = [this](Code code) { return refuse(failed(OpKind::none, code)); };
    if (const Code code = planner.check_session(); code != Code::ok) return refused(code);
    NodeState scratch;
    if (const auto node = planner.need(kConfigPath, kWrite, &scratch); !node) return refused(node.error());
    const auto change = decode_cell_change(asked.encoded);
    if (!change) return refused(Code::bad_arguments);
    auto record = change_record(cell_record, *change, /*is_from_master=*/txn.origin.number == 0, txn.time_ms);
    if (!record) return refused(record.error());
    if (*record == cell_record) return refused(Code::ok);  // it changes nothing: no log entry
    cell_record = *record;
    overlay.begin();
    txn.facts.push_back(CellTxn{*std::move(record)});
    return accept(std::move(txn));
  }

  Refusal refuse_promise(Code code) {
    overlay.rollback();
    return refuse(failed(OpKind::none, code));
  }

  Code check_limits(const Transaction& txn, bool is_too_large, Code if_too_large) {
    if (is_too_large) {
      log::info("state", "refused a request because its transaction is too large",
                {{"bytes_max", settings.transaction_bytes_max}});
      return if_too_large;
    }
    const size_t bytes_max = settings.state_limit();
    const auto limit = bytes_max == 0 && writes_data(txn) ? std::string() : overlay.growth().limit_passed(bytes_max);
    if (!limit || !is_limited(*request_now)) return Code::ok;
    if (settings.on_limit) settings.on_limit(*limit);
    return Code::quota_exceeded;
  }

  Result propose(Transaction&& txn, Code if_too_large = Code::bad_arguments) {
    const Code code = check_limits(txn, too_large(txn, settings.transaction_bytes_max), if_too_large);
    if (code == Code::ok) return admit(std::move(txn));
    overlay.rollback();
    return refuse(failed(request_now->body, code));
  }

  Result admit(Transaction&& txn) {
    if (promises.held().any()) {
      for (const FactBody& fact : txn.facts) {
        const std::string* const promise = promises.held().in_the_way_of(fact);
        if (promise == nullptr) continue;
        overlay.rollback();
        return NotAdmitted{*promise};
      }
    }
    return ask_gate(std::move(txn));
  }

  Result ask_gate(Transaction txn) {
    if (context->admission != nullptr && changes_nodes(txn) && !context->admission->admits(txn)) {
      overlay.rollback();
      return NotAdmitted{};
    }
    return accept(std::move(txn));
  }

  Result accept(Transaction txn) {
    overlay.commit(txn.zxid);
    promises.proposed(txn);
    if (txn.call.number != 0 && overlay.session(txn.session)) overlay.calls().note(txn.session, txn.call, txn.zxid);
    counter = txn.zxid.counter();
    last_proposed = txn.zxid;
    last_time_ms = txn.time_ms;
    return txn;
  }
};

Evaluator::Evaluator(const Service& service, Epoch epoch, EvaluatorSettings settings)
    : impl_(std::make_unique<Impl>(service.impl_->state, epoch, std::move(settings))) {
  CONCLAVE_ASSERT(epoch > service.last_zxid().epoch());
}
Evaluator::~Evaluator() = default;

bool Evaluator::catch_up(Budget& budget) {
  return impl_->promises.read_some(budget);
}

std::variant<Transaction, Refusal, NotAdmitted> Evaluator::evaluate(const Request& request,
                                                                    const EvaluateContext& context) {
  impl_->request_now = &request;
  impl_->context = &context;
  if (impl_->long_multi != nullptr) {
    if (context.continues) return impl_->continue_long_multi();
    impl_->abandon_long_multi();
  }
  const bool starts = std::holds_alternative<EpochStartRequest>(request.body);
  CONCLAVE_ASSERT(starts || impl_->counter > 0);
  if (Budget all = Budget::unlimited(); !starts && !impl_->promises.held().has_read_all()) catch_up(all);
  if (starts && (impl_->counter > 0 || request.session != SessionId()))
    return impl_->refuse(failed(OpKind::none, Code::bad_arguments));
  if (impl_->counter == std::numeric_limits<uint32_t>::max()) {
    log::error("state", "cannot accept a write: the zxids (transaction IDs) of the current epoch are exhausted",
               {{"epoch", impl_->epoch.value}});
    return impl_->refuse(failed(OpKind::none, Code::system_error));
  }
  if (impl_->is_anothers(request, context.origin)) return impl_->refuse({Code::session_moved, {}});
  // Before the guard, which may not hold any more because of what the request itself did.
  if (auto settled = impl_->check_call(request); settled && !CONCLAVE_PLANT(call_done_again))
    return std::move(*settled);
  if (request.guard) {
    if (const Code code = impl_->check(*request.guard); code != Code::ok)
      return impl_->refuse(failed(request.body, code));
  }
  Transaction txn{.zxid = Zxid(impl_->epoch, impl_->counter + 1),
                  .time_ms = next_stamp(context.time_ms, impl_->last_time_ms),
                  .session = request.session,
                  .origin = context.origin,
                  .call = request.call};
  Planner planner(impl_->overlay, impl_->settings, request, txn);
  return std::visit([&](const auto& op) { return impl_->evaluate_one(op, planner, std::move(txn)); }, request.body);
}

int64_t Evaluator::renew_settled_lease(int64_t lease, keys::LeaseClock& clock) const {
  return impl_->keys_planner.renew_settled(lease, clock);
}

void Evaluator::on_applied(Zxid zxid) {
  impl_->overlay.drop_through(zxid);
  impl_->keys_planner.on_applied(zxid.value);
}

void Evaluator::tidy(Budget& budget) {
  impl_->overlay.drop_some(budget);
}

Zxid Evaluator::last_proposed() const {
  return impl_->last_proposed;
}

bool Evaluator::epoch_nearly_exhausted() const {
  return impl_->counter >= impl_->settings.epoch_counter_high;
}

}  // namespace conclave::state
