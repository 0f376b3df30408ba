#include "state/service/scrub/state_dump.h"

#include <fmt/format.h>

#include "base/printing/json.h"
#include "state/service/scrub/scrub.h"
#include "state/service/scrub/walk_paths.h"
#include "state/service/service_state.h"
#include "state/tree/node_digest.h"

namespace conclave::state {
namespace {

constexpr uint64_t kLineBytes = 256;  // of a node, beside its path and data

std::string text_of(const Acl& acl) {
  std::string text;
  for (const AclEntry& entry : acl) {
    text += fmt::format("{}{}:{}:{}", text.empty() ? "" : ",", entry.scheme, entry.id, entry.permissions);
  }
  return text;
}

}  // namespace

StateDump::StateDump(Service& service)
    : state_(Scrub::state_of(service)), zxid_(state_.last_zxid), turn_(state_.tree.root()) {
  digests_.reserve(2 * state_.tree.node_count());
}

uint64_t StateDump::bytes() const {
  return 2 * state_.tree.data_bytes() + state_.tree.node_count() * kLineBytes + 2 * state_.keyspace.plain_bytes();
}

bool StateDump::next(size_t size_hint, Bytes* out) {
  const size_t end = out->size() + size_hint;
  WalkPaths paths;
  Walk walk(turn_);
  for (; walk.node() != nullptr && out->size() < end; walk.next()) add_node(*walk.node(), paths.of(*walk.node()), out);
  turn_ = walk.node();
  return turn_ != nullptr || add_keys(end, out) || add_tables(end, out);
}

bool StateDump::add_keys(size_t end, Bytes* out) {
  bool more = false;
  if (!key_turn_) return false;
  const Bytes first = *std::exchange(key_turn_, std::nullopt);
  Bytes buffer;
  Budget all = Budget::unlimited();
  state_.keyspace.for_each({first, keys::Span::kToTheEnd}, {}, [&](const keys::Version& version) {
    keys::Entry entry = version.fields();
    if (more = out->size() > end; more) {
      key_turn_ = Bytes(entry.key);
      return false;
    }
    entry.value = state_.keyspace.values().read(version, &buffer, all).value_or(BytesView());  // It may be damaged.
    *out += fmt::format(R"({{{},{},"create_revision":{},"mod_revision":{},"version":{},"lease":"{:x}"}})"
                        "\n",
                        json_data("key", entry.key), json_data("value", entry.value), entry.create_revision,
                        entry.mod_revision, entry.version, entry.lease);
    return true;
  });
  return more;
}

void StateDump::add_node(const Node& node, std::string_view path, Bytes* out) {
  const uint64_t hash = path_hash(path);
  const bool has_acl = state_.acls.holds(node.acl);
  if (has_acl && data_is_intact(node, hash)) digests_.insert(own_digest(node, hash, state_.acls.hash(node.acl)));
  digests_.insert(children_digest(node, hash));
  *out += fmt::format(R"({{{},{},{},"kind":{},"owner":{},"czxid":"{:#x}","mzxid":"{:#x}","pzxid":"{:#x}","ctime":{},)"
                      R"("mtime":{},"version":{},"cversion":{},"aversion":{}}})"
                      "\n",
                      json_data("path", path), node.data_is_null() ? R"("data":null)" : json_data("data", node.data()),
                      has_acl ? json_data("acl", text_of(*state_.acls.get(node.acl))) : R"("acl":null)",
                      static_cast<int>(node.lifetime()), node.owner(), node.czxid.value, node.mzxid.value,
                      node.pzxid().value, node.ctime_ms, node.mtime_ms, node.version, node.cversion(), node.aversion);
}

bool StateDump::add_tables(size_t end, Bytes* out) {
  const auto& sessions = state_.sessions.all();
  for (auto one = last_session_ ? sessions.upper_bound(*last_session_) : sessions.begin(); one != sessions.end();
       ++one) {
    if (out->size() > end) return true;
    const auto& [id, session] = *one;
    last_session_ = id;
    *out += fmt::format("{{\"session\":\"{:#x}\",\"timeout_ms\":{},\"replica\":{}}}\n", static_cast<uint64_t>(id.value),
                        session.timeout_ms, session.owner.value);
  }
  for (auto one = state_.locks.all().upper_bound(last_lock_); one != state_.locks.all().end(); ++one) {
    if (out->size() > end) return true;
    const auto& [path, lock] = *one;
    last_lock_ = path;
    for (const LockPlace& place : lock.places()) {
      *out += fmt::format("{{{},\"holder\":\"{:#x}\",\"handle\":{},\"exclusive\":{},\"lost\":{}}}\n",
                          json_data("lock", path), static_cast<uint64_t>(place.holder.session.value),
                          place.holder.handle, place.mode == LockMode::exclusive, place.lost);
    }
  }
  return false;
}

StateDump::Differences StateDump::differences(size_t paths_max) const {
  Differences found;
  Budget all = Budget::unlimited();
  find_differences(paths_max, all, &found);
  return found;
}

bool StateDump::find_differences(size_t paths_max, Budget& budget, Differences* found) const {
  WalkPaths paths;
  for (Walk walk(found->next.value_or(state_.tree.root())); walk.node() != nullptr; walk.next()) {
    if (budget.is_spent()) return found->next = walk.node(), false;
    budget.spend(cost::kUpdate);
    const Node& node = *walk.node();
    const std::string_view path = paths.of(node);
    const uint64_t hash = path_hash(path);
    const bool written = node.mzxid > zxid_ || quota_stat_subtree(path).has_value();  // those have no zxid either
    const bool differs = (!written && !digests_.contains(own_digest(node, hash, state_.acls.hash(node.acl)))) ||
                         (node.pzxid() <= zxid_ && !digests_.contains(children_digest(node, hash)));
    if (differs && ++found->count <= paths_max) found->paths.emplace_back(path);
  }
  return true;
}

}  // namespace conclave::state
