#include "state/service/service.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/assert.h"
#include "base/plant.h"
#include "commit/names.h"
#include "state/service/acl/acl_rules.h"
#include "state/service/applier.h"
#include "state/service/service_impl.h"
#include "state/service/service_state.h"
#include "state/service/snapshot_cursor.h"
#include "state/service/snapshot_loader.h"
#include "state/tree/path.h"
#include "state/txn/cell_record.h"

namespace conclave::state {

namespace {

// S2
bool is_next(Zxid last, Zxid zxid) {
  const bool next = zxid.epoch() == last.epoch() && uint64_t{zxid.counter()} == uint64_t{last.counter()} + 1;
  const bool first_of_higher = zxid.epoch() > last.epoch() && zxid.counter() == 1;
  return next || first_of_higher || CONCLAVE_PLANT(primary_order_ignored);
}

// Returns null unless an unfinished multi has changed ephemeral nodes of the session.
const PartialMulti::Ephemerals* changed_ephemerals(const ServiceState& state, SessionId id) {
  return state.partial != nullptr && state.partial->ephemerals.contains(id) ? &state.partial->ephemerals.at(id)
                                                                            : nullptr;
}

}  // namespace

Service::Service() : impl_(std::make_unique<Impl>()) {}

Service::~Service() {
  if (impl_->state.cursor != nullptr) impl_->state.cursor->detach();
}

Applied Service::apply(const Transaction& txn, Outcomes outcomes) {
  ServiceState& state = impl_->state;
  Applied applied{.zxid = txn.zxid, .session = txn.session, .origin = txn.origin};
  if (!is_next(state.last_zxid, txn.zxid)) {
    applied.skipped = true;
    return applied;
  }
  Applier(state, txn, &applied, outcomes).run();
  state.last_zxid = txn.zxid;
  if (txn.time_ms < state.last_time_ms) state.turned_back_ms = txn.time_ms;
  state.last_time_ms = txn.time_ms;
  return applied;
}

bool Service::prepare(const Transaction& txn, Budget& budget) {
  if (txn.facts.empty()) return true;
  if (const auto* const fact = std::get_if<KeysTxn>(&txn.facts.front())) {
    return !is_next(impl_->state.last_zxid, txn.zxid) || Applier::prepare(impl_->state, *fact, budget);
  }
  if (impl_->state.partial != nullptr) return Applier::prepare_multi(impl_->state, txn, budget);
  if (impl_->state.keyspace.can_sweep() && !Applier::make_room(impl_->state, 0, budget)) return false;
  const size_t work = 2 * cost::kUpdate * count_changes(txn);
  if (txn.facts.size() > 1 && std::cmp_greater(work, budget.left()) && is_next(last_zxid(), txn.zxid) &&
      Applier::can_slice(txn)) {
    return Applier::prepare_multi(impl_->state, txn, budget);
  }
  budget.spend(work);
  return true;
}

bool Service::is_applying() const {
  return impl_->state.partial != nullptr || impl_->state.keyspace.is_applying();
}

Discarded& Service::discarded() const {
  return impl_->state.garbage;
}

size_t Service::count_changes_with_locks(const FactBody& fact) const {
  const auto weight_of = [this](std::string_view path) {
    const Lock* const found = lock(path);
    return found == nullptr ? Lock().weight() : found->weight();
  };
  if (const auto* const acquire = std::get_if<AcquireLockTxn>(&fact)) return weight_of(acquire->path);
  if (const auto* const release = std::get_if<ReleaseLockTxn>(&fact)) return weight_of(release->path);
  const auto& close = std::get<CloseSessionTxn>(fact);
  size_t changes = 1 + close.ephemerals.size();
  for (const CloseSessionTxn::Lock& held : close.locks) changes += weight_of(held.path);
  return changes;
}

void Service::clear(Discarded& discarded) {
  impl_->state.reset(discarded);
}

bool Service::defragment(DefragmentPosition* at, Budget& budget) {
  if (!at->is_at_keys) {
    if (!impl_->state.defragment(&at->next, budget)) return false;
    *at = {.is_at_keys = true, .next = {}};
  }
  return impl_->state.keyspace.defragment(&at->next, budget);
}

uint64_t Service::snapshot_memory_bytes() const {
  const ServiceState& state = impl_->state;
  return state.changes.memory_bytes() + state.keyspace.bytes_held_by_snapshot() +
         (state.cursor == nullptr ? 0 : 2 * state.cursor->held_bytes());
}

Zxid Service::last_zxid() const {
  return impl_->state.last_zxid;
}
int64_t Service::last_time_ms() const {
  return impl_->state.last_time_ms;
}
BytesView Service::membership() const {
  return impl_->state.membership;
}

void Service::set_membership(BytesView payload) {
  impl_->state.membership = Bytes(payload);
}

DataFormat Service::data_format() const {
  return data_format_of(cell_record());
}
BytesView Service::cell_record() const {
  return impl_->state.cell_record;
}
BytesView Service::cell_secret() const {
  return impl_->state.secret;
}
uint64_t Service::digest() const {
  return impl_->state.digest();
}

uint64_t Service::nodes_digest() const {
  const Node* const config = impl_->state.tree.find(kConfigPath);
  return impl_->state.digest_sum - (config == nullptr ? 0 : impl_->state.digest_of(*config));
}

bool Service::permitted(const Acl& acl, uint32_t permission, const Identities& who) const {
  return acl_permits(acl, permission, who, impl_->state);
}

std::expected<Node*, Code> Service::Impl::readable(std::string_view path, uint32_t permissions,
                                                   const Identities& who) const {
  Node* node = state.tree.find(path);
  if (node == nullptr) return std::unexpected(Code::no_node);
  if (!acl_permits(*state.acls.get(node->acl), permissions, who, state)) return std::unexpected(Code::no_auth);
  return node;
}

std::expected<EarlierNode, Code> Service::Impl::readable_earlier(std::string_view path, uint32_t permissions,
                                                                 const Identities& who) const {
  auto node = state.partial->earlier.find(path);
  if (!node) return std::unexpected(Code::no_node);
  if (!acl_permits(*node->acl, permissions, who, state)) return std::unexpected(Code::no_auth);
  return *std::move(node);
}

std::expected<NodeView, Code> Service::get(std::string_view path, const Identities& who) const {
  if (impl_->state.partial != nullptr) [[unlikely]] {
    const auto earlier = impl_->readable_earlier(path, kRead, who);
    if (!earlier) return std::unexpected(earlier.error());
    return NodeView{earlier->data(), earlier->stat, earlier->data_is_null, static_cast<NodeKind>(earlier->lifetime)};
  }
  const auto node = impl_->readable(path, kRead, who);
  if (!node) return std::unexpected(node.error());
  return NodeView{(*node)->data(), impl_->state.stat_of(**node), (*node)->data_is_null(),
                  static_cast<NodeKind>((*node)->lifetime())};
}

std::expected<Stat, Code> Service::stat(std::string_view path, const Identities&) const {
  if (path.find('\0') != std::string_view::npos) return std::unexpected(Code::bad_arguments);
  if (impl_->state.partial != nullptr) [[unlikely]] {
    const auto earlier = impl_->state.partial->earlier.find(path);
    if (!earlier) return std::unexpected(Code::no_node);
    return earlier->stat;
  }
  const Node* node = impl_->state.tree.find(path);
  if (node == nullptr) return std::unexpected(Code::no_node);
  return impl_->state.stat_of(*node);
}

std::expected<std::unique_ptr<FrozenNode>, Code> Service::freeze(std::string_view path, const Identities& who,
                                                                 FrozenNode::Part part) const {
  if (impl_->state.partial != nullptr) [[unlikely]] {
    const auto earlier = impl_->readable_earlier(path, kRead, who);
    if (!earlier) return std::unexpected(earlier.error());
    return impl_->state.frozen.freeze(*earlier, impl_->state.partial->earlier.zxid(), part);
  }
  const auto node = impl_->readable(path, kRead, who);
  if (!node) return std::unexpected(node.error());
  return impl_->state.frozen.freeze(**node, impl_->state.stat_of(**node), part);
}

std::expected<std::vector<std::string_view>, Code> Service::children(std::string_view path,
                                                                     const Identities& who) const {
  if (const auto node = get(path, who); !node) return std::unexpected(node.error());
  return children_after(path, {}, SIZE_MAX);
}

std::vector<std::string_view> Service::children_after(std::string_view path, std::string_view after,
                                                      size_t most) const {
  std::vector<std::string_view> names;
  if (impl_->state.partial != nullptr) [[unlikely]] {
    const auto earlier = impl_->state.partial->earlier.find(path);
    return earlier ? impl_->state.partial->earlier.children_after(*earlier, after, most) : names;
  }
  const Node* const node = impl_->state.tree.find(path);
  if (node == nullptr || !node->extension) return names;
  const Children& children = node->extension->children;
  for (auto next = children.upper_bound(after); next != children.end() && names.size() < most; ++next) {
    names.push_back((*next)->name());
  }
  return names;
}

std::expected<Acl, Code> Service::acl(std::string_view path, const Identities& who) const {
  const auto shown = [&](const Acl& acl) { return permitted(acl, kAdmin, who) ? acl : without_secrets(acl); };
  if (impl_->state.partial != nullptr) [[unlikely]] {
    const auto earlier = impl_->readable_earlier(path, kRead | kAdmin, who);
    if (!earlier) return std::unexpected(earlier.error());
    return shown(*earlier->acl);
  }
  const auto node = impl_->readable(path, kRead | kAdmin, who);
  if (!node) return std::unexpected(node.error());
  return shown(*impl_->state.acls.get((*node)->acl));
}

std::expected<int32_t, Code> Service::count_descendants(std::string_view path, const Identities& who) const {
  if (impl_->state.partial != nullptr) [[unlikely]] {
    const auto earlier = impl_->readable_earlier(path, kRead, who);
    if (!earlier) return std::unexpected(earlier.error());
    return static_cast<int32_t>(earlier->totals.nodes - 1);
  }
  const auto top = impl_->readable(path, kRead, who);
  if (!top) return std::unexpected(top.error());
  return static_cast<int32_t>(Tree::totals_of(*top).nodes - 1);
}

std::vector<std::pair<std::string_view, int64_t>> Service::promises() const {
  std::vector<std::pair<std::string_view, int64_t>> out;
  if (impl_->state.partial != nullptr) [[unlikely]] {
    for (const std::string_view name : children_after(commit::kHeldDirectory, {}, SIZE_MAX)) {
      const auto earlier = impl_->state.partial->earlier.find(fmt::format("{}/{}", commit::kHeldDirectory, name));
      if (is_promise(*earlier->acl)) out.emplace_back(name, earlier->stat.ctime_ms);
    }
    return out;
  }
  const Node* const directory = impl_->state.tree.find(commit::kHeldDirectory);
  if (directory == nullptr || !directory->extension) return out;
  for (const Node* const node : directory->extension->children) {
    if (is_promise(*impl_->state.acls.get(node->acl))) out.emplace_back(node->name(), node->ctime_ms);
  }
  return out;
}

const keys::Keyspace& Service::keyspace() const {
  return impl_->state.keyspace;
}
keys::Keyspace& Service::keyspace_to_fill() {
  CONCLAVE_ASSERT(last_zxid() == Zxid());
  return impl_->state.keyspace;
}
bool Service::sweep_keys(Budget& budget) {
  keys::Keyspace& keyspace = impl_->state.keyspace;
  while (keyspace.can_sweep() && !budget.is_spent()) budget.spend(keyspace.sweep(1));
  if (!keyspace.can_sweep()) impl_->state.bytes_before_sweep = 0;
  return impl_->state.garbage.free_some(budget) && !keyspace.can_sweep();
}
bool Service::pack_keys(int64_t wall_ms, uint64_t state_bytes_max, const keys::PackingOptions& options,
                        Budget& budget) {
  ServiceState& state = impl_->state;
  return state.packer.pack_some(state.keyspace, {wall_ms, state.memory_bytes(), state_bytes_max, options}, budget);
}
void Service::postpone_packing(uint64_t state_bytes_max) {
  impl_->state.packer.postpone(impl_->state.keyspace, memory_bytes(), state_bytes_max);
}

const Lock* Service::lock(std::string_view path) const {
  return impl_->state.locks.find(path);
}
std::vector<LockClaim> Service::locks_held(SessionId id) const {
  return impl_->state.locks.held_by(id);
}
std::vector<LockClaim> Service::locks_lost(const LockClaim& after, size_t count) const {
  return impl_->state.locks.lost(after, count);
}
std::optional<std::string_view> Service::lock_held_after(SessionId id, std::string_view after) const {
  return impl_->state.locks.held_after(id, after);
}
const LockTable::Map& Service::locks() const {
  return impl_->state.locks.all();
}
size_t Service::lock_count() const {
  return impl_->state.locks.size();
}

bool Service::exists(std::string_view path) const {
  if (impl_->state.partial != nullptr) return impl_->state.partial->earlier.find(path).has_value();
  return impl_->state.tree.find(path) != nullptr;
}

std::optional<SessionView> Service::session(SessionId id) const {
  const SessionRecord* record = impl_->state.sessions.find(id);
  if (record == nullptr) return std::nullopt;
  return SessionView{id, record->timeout_ms, record->password, record->owner, record->caching};
}

size_t Service::session_count() const {
  return impl_->state.sessions.size();
}

std::vector<SessionView> Service::sessions() const {
  return sessions_after(std::nullopt, SIZE_MAX);
}

std::vector<SessionView> Service::sessions_after(std::optional<SessionId> after, size_t most) const {
  const auto& all = impl_->state.sessions.all();
  std::vector<SessionView> out;
  out.reserve(std::min(most, all.size()));
  for (auto next = after ? all.upper_bound(*after) : all.begin(); next != all.end() && out.size() < most; ++next) {
    const auto& [id, record] = *next;
    out.push_back({id, record.timeout_ms, record.password, record.owner, record.caching});
  }
  return out;
}

std::vector<std::string> Service::ephemerals(SessionId id) const {
  const std::vector<std::string_view> paths = ephemerals_after(id, {}, SIZE_MAX);
  return {paths.begin(), paths.end()};
}

std::vector<std::string_view> Service::ephemerals_after(SessionId id, std::string_view after, size_t most) const {
  std::vector<std::string_view> paths;
  const SessionRecord* const record = impl_->state.sessions.find(id);
  if (record == nullptr) return paths;
  const auto& all = record->ephemerals;
  const ServiceState& state = impl_->state;
  const PartialMulti::Ephemerals* const changed = changed_ephemerals(state, id);
  for (auto path = all.upper_bound(after); path != all.end() && paths.size() < most; ++path) {
    if (changed == nullptr || !state.partial->earlier.is_new(*state.tree.find(*path))) paths.emplace_back(*path);
  }
  if (changed == nullptr) return paths;
  auto path = changed->deleted.upper_bound(after);
  for (size_t taken = 0; path != changed->deleted.end() && taken < most; ++taken) paths.push_back(*path++);
  std::ranges::sort(paths);
  paths.resize(std::min(paths.size(), most));
  return paths;
}

size_t Service::ephemeral_count(SessionId id) const {
  const SessionRecord* const record = impl_->state.sessions.find(id);
  if (record == nullptr) return 0;
  const PartialMulti::Ephemerals* const changed = changed_ephemerals(impl_->state, id);
  return record->ephemerals.size() + (changed == nullptr ? 0 : changed->deleted.size() - changed->created);
}

const CallReply* Service::call_reply(SessionId id, uint64_t number) const {
  return impl_->state.calls.reply(id, number);
}

std::vector<std::pair<std::string, Zxid>> Service::nodes_that_live_while_open(std::string_view after,
                                                                              size_t most) const {
  const ServiceState& state = impl_->state;
  std::vector<std::pair<std::string, Zxid>> out;
  const auto& paths = state.live_while_open;
  for (auto path = paths.upper_bound(after); path != paths.end() && out.size() < most; ++path) {
    out.emplace_back(*path, state.tree.find(*path)->czxid);
  }
  return out;
}

std::vector<std::string> Service::due_for_reaping(int64_t now_ms) const {
  std::vector<std::string> due;
  ReapPosition at;
  Budget all = Budget::unlimited();
  find_due_for_reaping(now_ms, &at, all, &due);
  return due;
}

bool Service::find_due_for_reaping(int64_t now_ms, ReapPosition* at, Budget& budget,
                                   std::vector<std::string>* due) const {
  const ServiceState& state = impl_->state;
  const auto& paths = at->is_at_ttls ? state.ttls : state.containers;
  for (auto path = paths.upper_bound(at->last); path != paths.end(); at->last = *path++, budget.spend(cost::kUpdate)) {
    if (budget.is_spent()) return false;
    const Node* node = state.tree.find(*path);
    const ReapCandidate candidate{.lifetime = node->lifetime(),
                                  .children = node->child_count(),
                                  .creates = node->creates(),
                                  .mtime_ms = state.used_ms(*node, now_ms),
                                  .ttl_ms = node->owner()};
    if (is_reapable(candidate, now_ms)) due->push_back(*path);
  }
  if (at->is_at_ttls) return true;
  *at = {.is_at_ttls = true, .last = {}};
  return find_due_for_reaping(now_ms, at, budget, due);
}

bool is_reapable(const ReapCandidate& node, int64_t now_ms) {
  if (node.children > 0) return false;
  if (node.lifetime == Lifetime::container) return node.creates > 0;
  return node.lifetime == Lifetime::ttl && now_ms - node.mtime_ms > node.ttl_ms;
}

uint64_t Service::node_count() const {
  return impl_->state.tree.node_count();
}
uint64_t Service::ephemeral_count() const {
  return impl_->state.sessions.ephemeral_count();
}
uint64_t Service::approximate_data_bytes() const {
  return impl_->state.tree.data_bytes();
}
uint64_t Service::memory_bytes() const {
  return impl_->state.memory_bytes();
}
keys::Measure Service::measure() const {
  return impl_->state.measure();
}
uint64_t Service::counted_bytes() const {
  return impl_->state.counted_bytes();
}
keys::Sizes Service::counted_sizes() const {
  return impl_->state.counted_sizes();
}

void Service::limit_subtrees(std::vector<SubtreeLimit> limits) {
  std::vector<keys::Quotas::Definition> quotas;
  for (const SubtreeLimit& limit : limits) {
    if (!limit.key_prefixes.empty()) quotas.push_back({limit.name, limit.key_prefixes, limit.bytes_max});
  }
  impl_->state.key_quotas.define(quotas);
  impl_->state.meter.limit(std::move(limits), impl_->state.tree);
}
uint64_t Service::key_prefix_bytes(std::string_view name) const {
  const keys::Quotas::Account* const account = impl_->state.key_quotas.find(name);
  size_t looked_at = 0;
  return account == nullptr ? 0 : keys::Quotas::bytes_of(*account, keyspace(), &looked_at);
}
uint64_t Service::subtree_bytes(std::string_view name) const {
  const SubtreeMeter::Account* const account = impl_->state.meter.find(name);
  return account == nullptr ? 0 : static_cast<uint64_t>(account->bytes);
}

uint8_t Service::snapshot_version() const {
  if (data_format() == DataFormat::v4) return 5;
  if (data_format() == DataFormat::v3) return 4;
  if (data_format() == DataFormat::v2 || !keyspace().checkpoints().empty()) return 3;
  return keyspace().is_open() ? 2 : 1;
}
bool Service::knows_changes() const {
  return impl_->state.changes.known();
}
std::unique_ptr<SnapshotCursor> Service::begin_snapshot(SnapshotScope scope) {
  return std::make_unique<CopyOnUpdateCursor>(&impl_->state, scope);
}
std::unique_ptr<Service::Loader> Service::begin_load() {
  return std::make_unique<SnapshotLoader>(&impl_->state);
}

}  // namespace conclave::state
