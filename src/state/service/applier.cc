#include "state/service/applier.h"

#include <algorithm>
#include <variant>

#include "base/assert.h"
#include "base/plant.h"
#include "base/work/prefetch.h"
#include "state/service/snapshot_cursor.h"
#include "state/tree/node_digest.h"
#include "state/tree/path.h"

namespace conclave::state {

void Applier::run() {
  if (state_.partial != nullptr) {
    finish_multi();
  } else {
    if (Budget all = Budget::unlimited(); state_.keyspace.can_sweep() && !state_.keys_verdict)
      make_room(state_, 0, all);
    if (has_outcomes_) applied_.outcome.ops.reserve(txn_.facts.size());
    for (const FactBody& fact : txn_.facts) std::visit([&](const auto& f) { apply(f); }, fact);
  }
  if (txn_.call.number != 0 && state_.sessions.find(txn_.session) != nullptr) {  // not the fact that closed it
    state_.before_change(&TablesWalk::calls, txn_.session);
    state_.calls.done(txn_.session, txn_.call, {txn_.zxid, applied_.outcome});
  }
}

bool Applier::can_slice(const Transaction& txn) {
  return std::ranges::all_of(txn.facts, [](const FactBody& fact) {
    return std::holds_alternative<CreateTxn>(fact) || std::holds_alternative<DeleteTxn>(fact) ||
           std::holds_alternative<SetDataTxn>(fact) || std::holds_alternative<CheckTxn>(fact);
  });
}

bool Applier::prepare_multi(ServiceState& state, const Transaction& txn, Budget& budget) {
  if (state.partial == nullptr) {
    if (!state.garbage.free_some(budget)) return false;  // A stream of multis must not outrun the background job.
    const auto describe = [&state](const Node& node) {
      return EarlierNode{.node = &node,
                         .stat = state.stat_of(node),
                         .totals = Tree::totals_of(&node),
                         .lifetime = node.lifetime(),
                         .data_is_null = node.data_is_null(),
                         .acl = state.acls.get(node.acl)};
    };
    state.partial.reset(new PartialMulti{.earlier = {state.tree, txn.zxid, describe},
                                         .facts = txn.facts.data(),
                                         .applied = {.zxid = txn.zxid, .session = txn.session, .origin = txn.origin},
                                         .digest = state.digest(),
                                         .bytes_beside_keys = state.memory_bytes() - state.keyspace.memory_bytes()});
    state.partial->applied.outcome.ops.reserve(txn.facts.size());
    state.partial->applied.events.reserve(2 * txn.facts.size());
  }
  PartialMulti& partial = *state.partial;
  CONCLAVE_ASSERT(partial.facts == txn.facts.data());  // The events point into them.
  Applier applier(state, txn, &partial.applied);
  for (size_t next = partial.applied.outcome.ops.size(); next < txn.facts.size(); ++next) {
    if (budget.is_spent()) return false;
    std::visit([&](const auto& fact) { applier.apply(fact); }, txn.facts[next]);
    budget.spend(2 * cost::kUpdate + partial.earlier.take_cost());
  }
  return true;
}

void Applier::finish_multi() {
  Budget all = Budget::unlimited();
  prepare_multi(state_, txn_, all);
  const std::unique_ptr<PartialMulti> partial = std::move(state_.partial);
  for (const std::string_view path : partial->deleted_locks) state_.forget_lock(path);
  applied_ = std::move(partial->applied);
  partial->earlier.discard(state_.garbage);
}

void Applier::outcome(OpKind kind, std::string_view path, const Node* with_stat) {
  if (!has_outcomes_ && kind != OpKind::set_acl) return;
  OpOutcome& out = applied_.outcome.ops.emplace_back();
  out.kind = kind;
  out.path = path;
  if (with_stat != nullptr) out.stat = state_.stat_of(*with_stat);
}

void Applier::event(NodeEventKind kind, std::string_view path, const Node& node) {
  const SessionId owner(node.lifetime() == Lifetime::ephemeral ? node.owner() : 0);
  applied_.events.push_back({kind, path, state_.acls.get(node.acl), owner});
}

void Applier::apply(const EpochStartTxn& fact) {
  CONCLAVE_ASSERT(fact.secret.empty() || state_.secret.empty());
  if (!fact.secret.empty()) state_.secret = fact.secret;
  if (!fact.record.empty()) state_.cell_record = fact.record;
  outcome(OpKind::none, {});
}

void Applier::apply(const CellTxn& fact) {
  state_.cell_record = fact.record;
  outcome(OpKind::none, {});
}

void Applier::apply(const CreateTxn& fact) {
  const std::string_view parent_at = parent_path(fact.path);
  Node* parent = state_.tree.find(parent_at);
  CONCLAVE_ASSERT(parent != nullptr);
  state_.before_change(parent);
  const uint64_t parent_hash = path_hash(parent_at);
  state_.leave_children(*parent, parent_hash);
  if (!state_.frozen.empty()) state_.frozen.before_child_changes(*parent, name_of(fact.path), nullptr);
  if (state_.partial != nullptr) state_.partial->earlier.before_child_is_created(*parent);
  Node* node = state_.tree.insert(parent, name_of(fact.path), fact.data, fact.data_is_null);
  CONCLAVE_ASSERT(node != nullptr);
  parent->extension->creates = fact.parent_sequence;
  parent->extension->pzxid = txn_.zxid;
  CONCLAVE_ASSERT(parent->cversion() == fact.parent_cversion);
  state_.enter_children(*parent, parent_hash);

  node->czxid = node->mzxid = txn_.zxid;
  node->ctime_ms = node->mtime_ms = txn_.time_ms;
  node->set_lifetime(static_cast<Lifetime>(fact.kind));
  if (fact.kind == NodeKind::ephemeral) node->extend().owner = fact.owner.value;
  if (fact.kind == NodeKind::ttl) node->extend().owner = fact.ttl_ms;
  node->acl = state_.acquire_acl(fact.acl);
  state_.changes.born(node);
  if (!CONCLAVE_PLANT(newborn_not_scrubbed)) state_.scrub.add(node);
  state_.enter(*node, path_hash(fact.path));
  state_.list(*node, fact.path);

  outcome(OpKind::create, fact.path, node);
  if (const auto subtree = quota_stat_subtree(fact.path)) count_subtree(*subtree);
  charge_quota(fact.path, static_cast<int64_t>(fact.data.size()), 1);
  event(NodeEventKind::created, fact.path, *node);
  event(NodeEventKind::children_changed, parent_at, *parent);
}

void Applier::apply(const DeleteTxn& fact) {
  remove(fact);
  outcome(OpKind::remove, fact.path);
}

void Applier::remove(const DeleteTxn& fact) {
  Node* node = state_.tree.find(fact.path);
  CONCLAVE_ASSERT(node != nullptr);
  CONCLAVE_ASSERT(node->parent != nullptr);
  Node* parent = node->parent;
  const std::string_view parent_at = parent_path(fact.path);
  state_.before_change(parent);
  state_.before_erase(node, fact.path);
  event(NodeEventKind::deleted, fact.path, *node);
  if (const Lock* lock = state_.locks.find(fact.path); lock != nullptr && node->czxid != txn_.zxid) {
    for (const LockPlace& place : lock->places()) {
      if (!place.lost) applied_.removed_locks.push_back({fact.path, place.holder});
    }
  }
  state_.leave(*node, path_hash(fact.path));
  state_.unlist(*node, fact.path);
  state_.release_acl(node->acl);
  const auto bytes = static_cast<int64_t>(node->data_size);

  const uint64_t parent_hash = path_hash(parent_at);
  state_.leave_children(*parent, parent_hash);
  state_.tree.erase(node);
  parent->extension->pzxid = txn_.zxid;
  CONCLAVE_ASSERT(parent->cversion() == fact.parent_cversion);
  state_.enter_children(*parent, parent_hash);

  charge_quota(fact.path, -bytes, -1);
  event(NodeEventKind::children_changed, parent_at, *parent);
}

void Applier::apply(const SetDataTxn& fact) {
  Node* node = state_.tree.find(fact.path);
  CONCLAVE_ASSERT(node != nullptr);
  prefetch(node->data());
  state_.before_change(node);
  const uint64_t hash = path_hash(fact.path);
  const auto grown = static_cast<int64_t>(fact.data.size()) - static_cast<int64_t>(node->data_size);
  state_.leave_own(*node, hash);
  if (!state_.frozen.empty()) state_.frozen.before_data_changes(*node);
  if (state_.partial != nullptr) state_.partial->earlier.before_data_changes(*node);
  state_.tree.set_data(node, fact.data, fact.data_is_null);
  if (state_.cursor == nullptr || !CONCLAVE_PLANT(local_dependence)) node->mtime_ms = txn_.time_ms;
  node->mzxid = txn_.zxid;
  node->version = fact.version;
  state_.enter_own(*node, hash);

  outcome(OpKind::set_data, fact.path, node);
  charge_quota(fact.path, grown, 0);
  event(NodeEventKind::data_changed, fact.path, *node);
}

void Applier::apply(const SetAclTxn& fact) {
  Node* node = state_.tree.find(fact.path);
  CONCLAVE_ASSERT(node != nullptr);
  state_.before_change(node);
  const uint64_t hash = path_hash(fact.path);
  state_.leave_own(*node, hash);
  const uint32_t old = node->acl;
  node->acl = state_.acquire_acl(fact.acl);
  state_.release_acl(old);
  node->aversion = fact.aversion;
  state_.enter_own(*node, hash);
  outcome(OpKind::set_acl, fact.path, node);
}

void Applier::apply(const CheckTxn& fact) {
  outcome(OpKind::check, fact.path);
}

void Applier::apply(const CreateSessionTxn& fact) {
  state_.before_change(&TablesWalk::sessions, fact.id);
  state_.sessions.open(fact.id, fact.timeout_ms, fact.password, fact.owner, fact.caching);
  if (applied_.ending_session == fact.id) applied_.closed_sessions.clear();  // It has more locks to give up (S5).
  outcome(OpKind::create_session, {});
}

void Applier::apply(const MoveSessionTxn& fact) {
  state_.before_change(&TablesWalk::sessions, fact.id);
  state_.sessions.move(fact.id, fact.owner, fact.timeout_ms);
  applied_.moved_sessions.push_back(fact);
  outcome(OpKind::resume_session, {});
}

void Applier::apply(const CloseSessionTxn& fact) {
  for (const DeleteTxn& ephemeral : fact.ephemerals) {
    if (&ephemeral == &fact.ephemerals.back() && CONCLAVE_PLANT(ephemeral_left_behind)) {
      state_.unlist(*state_.tree.find(ephemeral.path), ephemeral.path);
      continue;
    }
    remove(ephemeral);
  }
  for (const CloseSessionTxn::Lock& lock : fact.locks) {
    if (lock.lost) {
      state_.before_change(&TablesWalk::locks, lock.path);
      state_.locks.lose(lock.path, {fact.id, lock.handle});
      applied_.lost_locks.push_back({lock.path, {fact.id, lock.handle}});
    } else {
      release_lock(lock.path, {fact.id, lock.handle});
    }
  }
  const SessionRecord* const session = state_.sessions.find(fact.id);
  applied_.session_end = {.timeout_ms = session->timeout_ms, .owner = session->owner};
  state_.before_change(&TablesWalk::calls, fact.id);
  state_.before_change(&TablesWalk::sessions, fact.id);
  state_.calls.forget(fact.id);
  state_.sessions.close(fact.id);
  applied_.closed_sessions.push_back(fact.id);
  applied_.ending_session = fact.id;
  outcome(OpKind::close_session, {});
}

void Applier::apply(const AcquireLockTxn& fact) {
  CONCLAVE_ASSERT(state_.tree.find(fact.path) != nullptr);
  state_.before_change(&TablesWalk::locks, fact.path);
  state_.locks.acquire(fact.path, {fact.session, fact.handle}, fact.exclusive ? LockMode::exclusive : LockMode::shared,
                       fact.delay_ms, txn_.zxid);
  applied_.acquired_locks.push_back(fact.path);
  outcome(OpKind::acquire_lock, fact.path);
}

void Applier::apply(const ReleaseLockTxn& fact) {
  release_lock(fact.path, {fact.session, fact.handle});
  outcome(OpKind::release_lock, fact.path);
}

bool Applier::make_room(ServiceState& state, size_t at_least, Budget& budget) {
  keys::Keyspace& keyspace = state.keyspace;
  if (state.bytes_before_sweep == 0 && keyspace.can_sweep()) state.bytes_before_sweep = state.memory_bytes();
  for (size_t swept = 0; keyspace.can_sweep(); ++swept) {
    const bool has_grown = state.memory_bytes() > state.bytes_before_sweep;
    if (budget.is_spent() || (swept >= at_least && !has_grown)) return !has_grown;
    budget.spend(keyspace.sweep(1));
  }
  state.bytes_before_sweep = 0;
  return true;
}

bool Applier::prepare(ServiceState& state, const KeysTxn& fact, Budget& budget) {
  // These few make progress where no replica ticks, as in a restore. More would slow down applying until the sweep
  // ends, and a follower that is also writing a snapshot would then fall seconds behind.
  constexpr size_t kSweptVersions = 2;
  if (!state.keyspace.is_applying() && !make_room(state, kSweptVersions, budget)) return false;
  if (!state.packer.keep_up(state.keyspace, budget)) return false;
  const auto decoded = keys::decode_fact(fact.encoded);
  CONCLAVE_ASSERT(decoded.has_value());
  state.keys_verdict = state.keyspace.apply(*decoded, budget);
  return state.keys_verdict.has_value();
}

void Applier::apply(const KeysTxn& fact) {
  if (Budget all = Budget::unlimited(); !state_.keys_verdict) prepare(state_, fact, all);
  if (has_outcomes_) outcome(OpKind::keys, encode(*state_.keys_verdict));
  state_.keys_verdict.reset();
  if (const auto end = keys::lease_end_of(fact.encoded)) applied_.ended_lease = end->lease;
}

// Sessions that wait for the lock may try again.
void Applier::release_lock(std::string_view path, LockHolder holder) {
  state_.before_change(&TablesWalk::locks, path);
  state_.locks.release(path, holder);
  applied_.released_locks.emplace_back(path);
}

void Applier::charge_quota(std::string_view path, int64_t bytes, int64_t nodes) {
  state_.meter.charge(path, SubtreeMeter::bytes_of(path, bytes, nodes), txn_.zxid);
  const auto subtree = state_.quotas.covering(path);
  if (!subtree) return;
  const std::string stat_path = quota_stat_path(*subtree);
  Node* stat = state_.tree.find(stat_path);
  if (stat == nullptr) return;  // a limit without figures yet: nothing to keep (ZooKeeper logs and goes on)
  QuotaFigures figures(stat->data());
  figures.add(nodes, bytes);
  state_.overwrite_data(stat, stat_path, figures.text());
}

void Applier::count_subtree(std::string_view subtree) {
  QuotaFigures figures;
  const Totals totals = Tree::totals_of(state_.tree.find(subtree));
  figures.set_count(static_cast<int64_t>(totals.nodes));
  figures.set_bytes(static_cast<int64_t>(totals.data_bytes));
  const std::string stat_path = quota_stat_path(subtree);
  state_.overwrite_data(state_.tree.find(stat_path), stat_path, figures.text());
}

}  // namespace conclave::state
