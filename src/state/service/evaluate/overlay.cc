#include "state/service/evaluate/overlay.h"

#include <algorithm>

#include "base/assert.h"
#include "base/plant.h"
#include "commit/names.h"
#include "state/tree/path.h"

namespace conclave::state {
namespace {
constexpr size_t kDeletionBytes = 64;  // with its share of the work: it is not the bytes alone that take time
constexpr int64_t kDroppedAtOnce = 2048;
constexpr int64_t kDroppedWhileBehind = 16;  // A turn may apply hundreds of small transactions.
}  // namespace

Overlay::Overlay(const ServiceState& state, bool with_quotas)
    : state_(state), with_quotas_(with_quotas), calls_(state.calls) {
  if (with_quotas_) quotas_ = state.quotas;
}

NodeState Overlay::applied_state(std::string_view path) const {
  const Node* node = state_.tree.find(path);
  if (node == nullptr) return {};
  NodeState state{.exists = true,
                  .kind = static_cast<NodeKind>(node->lifetime()),
                  .mtime_ms = state_.used_ms(*node, state_.last_time_ms),
                  .creates = node->creates(),
                  .version = node->version,
                  .aversion = node->aversion,
                  .czxid = node->czxid,
                  .mzxid = node->mzxid,
                  .children = node->child_count(),
                  .data_size = node->data_size,
                  .acl = state_.acls.get(node->acl)};
  if (state.kind == NodeKind::ephemeral) state.owner = SessionId(node->owner());
  if (state.kind == NodeKind::ttl) state.ttl_ms = node->owner();
  if (const Lock* lock = state_.locks.find(path)) state.lock = std::make_shared<const Lock>(*lock);
  if (keeps_data(path)) state.data = std::make_shared<const Bytes>(node->data());
  return state;
}

const NodeState* Overlay::find(std::string_view path, NodeState* scratch) const {
  if (path.empty()) path = kRootPath;
  if (const auto it = records_.find(path); it != records_.end() && !CONCLAVE_PLANT(evaluated_on_applied_state))
    return it->second->state.exists ? &it->second->state : nullptr;
  *scratch = applied_state(path);
  return scratch->exists ? scratch : nullptr;
}

bool Overlay::keeps_data(std::string_view path) const {
  // The last one by its beginning alone: this is asked several times for each change.
  return is_acl_file(path) || (with_quotas_ && within(path, kQuotaPath)) || path.starts_with(commit::kHeldDirectory);
}

BytesView Overlay::acl_file(std::string_view name) const {
  const auto record = records_.find(std::string(kAclDirectory).append("/").append(name));
  if (record == records_.end()) return state_.acl_file(name);
  const NodeState& state = record->second->state;
  return state.exists && state.data != nullptr ? BytesView(*state.data) : BytesView();
}

void Overlay::begin() {
  CONCLAVE_ASSERT(touched_.empty());
  ++bracket_;
}

NodeState& Overlay::edit(std::string_view path) {
  return touch(path, /*is_new=*/false);
}

NodeState& Overlay::add(std::string_view path) {
  return touch(path, /*is_new=*/true);
}

NodeState& Overlay::touch(std::string_view path, bool is_new) {
  auto it = records_.find(path);
  const bool made = it == records_.end();
  if (made) {
    auto record = std::make_unique<Record>();
    record->path = path;
    if (!is_new) record->state = applied_state(path);
    const std::string_view key = record->path;
    it = records_.emplace(key, std::move(record)).first;
  }
  Record* record = it->second.get();
  if (record->bracket != bracket_) {
    record->bracket = bracket_;
    touched_.push_back({record, made ? NodeState() : record->state});
  }
  return record->state;
}

void Overlay::note_ephemeral(SessionId owner, std::string_view path) {
  note(pending_ephemerals_, records_.find(path)->second->owners, owner, path);
}

void Overlay::note_lock(SessionId session, std::string_view path) {
  note(pending_locks_, records_.find(path)->second->lockers, session, path);
}

void Overlay::note(Pending& pending, std::vector<SessionId>& sessions, SessionId session, std::string_view path) {
  if (std::ranges::find(sessions, session) != sessions.end()) return;
  sessions.push_back(session);
  pending[session].emplace(path);
}

void Overlay::drop(Pending& pending, const std::vector<SessionId>& sessions, std::string_view path) {
  for (const SessionId session : sessions) {
    const auto paths = pending.find(session);
    paths->second.erase(paths->second.find(path));
    if (paths->second.empty()) pending.erase(paths);
  }
}

void Overlay::commit(Zxid zxid) {
  for (const Touched& touched : touched_) {
    ++touched.record->transactions;
    proposed_.emplace_back(zxid, touched.record);
  }
  const size_t added = touched_.size();
  touched_.clear();
  // What is left of applied transactions must not grow.
  if (Budget as_many(static_cast<int64_t>(added * cost::kUpdate / 2)); added > kDroppedWhileBehind) drop_some(as_many);
  quota_changes_.clear();
  growth_.commit(zxid);
}

void Overlay::reserve(size_t paths) {
  records_.reserve(records_.size() + paths);
  touched_.reserve(paths);
}

bool Overlay::undo_some(Budget& budget) {
  for (; !touched_.empty() && !budget.is_spent(); touched_.pop_back(), budget.spend(cost::kUpdate / 2)) {
    Touched& touched = touched_.back();
    touched.record->bracket = 0;
    if (touched.record->transactions == 0)
      forget(touched.record);
    else
      touched.record->state = std::move(touched.before);
  }
  return touched_.empty();
}

void Overlay::rollback() {
  Budget all = Budget::unlimited();
  undo_some(all);
  growth_.rollback();
  for (auto change = quota_changes_.rbegin(); change != quota_changes_.rend(); ++change) {
    if (change->second)
      quotas_.on_deleted(change->first);
    else
      quotas_.on_created(change->first);
  }
  quota_changes_.clear();
}

bool Overlay::drop_some(Budget& budget) {
  for (; !proposed_.empty() && proposed_.front().first <= applied_; budget.spend(cost::kUpdate / 2)) {
    if (budget.is_spent()) return false;
    Record* record = proposed_.front().second;
    proposed_.pop_front();
    const bool is_being_edited = !touched_.empty() && record->bracket == bracket_;
    if (--record->transactions == 0 && !is_being_edited) forget(record);
  }
  return true;
}

void Overlay::drop_through(Zxid zxid) {
  const bool is_behind = !proposed_.empty() && proposed_.front().first <= applied_;
  applied_ = zxid;
  Budget at_once((is_behind ? kDroppedWhileBehind : kDroppedAtOnce) * int64_t{cost::kUpdate / 2});
  drop_some(at_once);
  calls_.drop_through(zxid);
  growth_.drop_through(zxid);
  absl::erase_if(sessions_, [&](const auto& change) { return change.second.zxid <= zxid; });
}

void Overlay::forget(Record* record) {
  drop(pending_ephemerals_, record->owners, record->path);
  drop(pending_locks_, record->lockers, record->path);
  records_.erase(records_.find(record->path));
}

std::optional<SessionState> Overlay::session(SessionId id) const {
  if (const auto it = sessions_.find(id); it != sessions_.end()) {
    const SessionChange& change = it->second;
    if (!change.open) return std::nullopt;
    return SessionState{change.owner, change.password, change.timeout_ms};
  }
  const SessionRecord* record = state_.sessions.find(id);
  if (record == nullptr) return std::nullopt;
  return SessionState{record->owner, record->password, record->timeout_ms};
}

void Overlay::open_session(SessionId id, BytesView password, ReplicaId owner, int64_t timeout_ms, Zxid zxid) {
  sessions_[id] = {.zxid = zxid, .open = true, .owner = owner, .password = Bytes(password), .timeout_ms = timeout_ms};
}

void Overlay::move_session(SessionId id, ReplicaId owner, int64_t timeout_ms, Zxid zxid) {
  const auto before = session(id);
  CONCLAVE_ASSERT(before.has_value());
  open_session(id, Bytes(before->password), owner, timeout_ms, zxid);  // a copy: it may be a view of what is replaced
}

void Overlay::close_session(SessionId id, Zxid zxid) {
  sessions_[id] = {.zxid = zxid};
  calls_.forget(id, zxid);
}

std::vector<std::string> Overlay::ephemerals_of(SessionId id) const {
  std::vector<std::string> candidates;
  if (const SessionRecord* record = state_.sessions.find(id); record != nullptr)
    candidates.assign(record->ephemerals.begin(), record->ephemerals.end());
  if (const auto pending = pending_ephemerals_.find(id); pending != pending_ephemerals_.end()) {
    candidates.insert(candidates.end(), pending->second.begin(), pending->second.end());
    std::ranges::sort(candidates);
    candidates.erase(std::unique(candidates.begin(), candidates.end()), candidates.end());
  }
  std::erase_if(candidates, [&](const std::string& path) { return !is_ephemeral_of(id, path); });
  return candidates;
}

std::vector<std::string> Overlay::surplus_of(SessionId id, size_t bytes_max) const {
  std::vector<std::string> surplus;
  size_t bytes = 0;
  const auto take = [&](const std::string& path) {
    if (!is_ephemeral_of(id, path)) return;
    surplus.push_back(path);
    bytes += path.size() + kDeletionBytes;
  };
  const SessionRecord* record = state_.sessions.find(id);
  if (record != nullptr) {
    for (auto path = record->ephemerals.begin(); path != record->ephemerals.end() && bytes < bytes_max; ++path) {
      take(*path);
    }
  }
  if (const auto pending = pending_ephemerals_.find(id); pending != pending_ephemerals_.end()) {
    for (auto path = pending->second.begin(); path != pending->second.end() && bytes < bytes_max; ++path) {
      if (record == nullptr || !record->ephemerals.contains(*path)) take(*path);
    }
  }
  if (bytes < bytes_max) surplus.clear();
  return surplus;
}

bool Overlay::is_ephemeral_of(SessionId id, const std::string& path) const {
  const auto record = records_.find(path);
  if (record == records_.end()) return true;
  const NodeState& state = record->second->state;
  return state.exists && state.kind == NodeKind::ephemeral && state.owner == id;
}

std::vector<Overlay::HeldLock> Overlay::locks_of(SessionId id, size_t bytes_max) const {
  std::vector<HeldLock> held;
  size_t bytes = 0;
  const auto has_room = [&] { return held.empty() || bytes < bytes_max; };
  const auto take = [&](std::string_view path) {
    NodeState scratch;
    const NodeState* node = find(path, &scratch);
    if (node == nullptr || node->lock == nullptr) return;
    for (const LockPlace& place : node->lock->places()) {
      if (place.holder.session != id || place.lost || !has_room()) continue;
      held.push_back({std::string(path), place});
      bytes += path.size() + kDeletionBytes * node->lock->weight();
    }
  };
  const auto pending = pending_locks_.find(id);
  const bool any_pending = pending != pending_locks_.end();
  for (auto path = state_.locks.held_after(id, ""); path && has_room(); path = state_.locks.held_after(id, *path)) {
    if (!any_pending || !pending->second.contains(*path)) take(*path);
  }
  if (!any_pending) return held;
  for (auto path = pending->second.begin(); path != pending->second.end() && has_room(); ++path) take(*path);
  std::ranges::stable_sort(held, {}, &HeldLock::path);
  return held;
}

size_t Overlay::lock_bytes_of(SessionId id) const {
  size_t bytes = state_.locks.path_bytes_held_by(id);
  if (const auto pending = pending_locks_.find(id); pending != pending_locks_.end()) {
    for (const std::string& path : pending->second) bytes += path.size();
  }
  return bytes;
}

void Overlay::note_created(std::string_view path) {
  if (!with_quotas_ || !quota_limit_subtree(path)) return;
  quotas_.on_created(path);
  quota_changes_.emplace_back(path, true);
}

void Overlay::note_deleted(std::string_view path) {
  if (!with_quotas_ || !quota_limit_subtree(path)) return;
  quotas_.on_deleted(path);
  quota_changes_.emplace_back(path, false);
}

Overlay::Counts Overlay::count_subtree(std::string_view subtree) const {
  Counts counts;
  Node* top = state_.tree.find(subtree);
  for (Walk walk(top, top); walk.node() != nullptr; walk.next()) {
    if (records_.contains(Tree::path_of(walk.node()))) continue;
    ++counts.nodes;
    counts.bytes += static_cast<int64_t>(walk.node()->data_size);
  }
  ++visit_;
  const auto add = [&](const Record& record) {
    if (record.visit == visit_ || !within(record.path, subtree)) return;
    record.visit = visit_;
    if (!record.state.exists) return;
    ++counts.nodes;
    counts.bytes += static_cast<int64_t>(record.state.data_size);
  };
  for (const auto& [zxid, record] : proposed_) add(*record);
  for (const Touched& touched : touched_) add(*touched.record);
  return counts;
}

}  // namespace conclave::state
