#include "services/ensemble/core/facts/tree_sum.h"

#include <algorithm>
#include <type_traits>
#include <variant>

#include "state/tree/path.h"
#include "wire/apache/snapshot.h"
#include "wire/apache/tree_digest.h"

namespace conclave::ensemble {
namespace {

// A node as a snapshot of ZooKeeper has it; nothing: there is none. `known` becomes false for one whose numbers are not
// all to be seen.
std::optional<wire::apache::SnapshotNode> node_at(const state::Service& state, const std::string& path, bool* known) {
  const auto node = state.get(path, state::super_identities());
  if (!node) return std::nullopt;
  const state::Stat& stat = node->stat;
  const auto children = static_cast<uint32_t>(stat.num_children);
  *known &= node->kind != state::NodeKind::ttl;
  return wire::apache::SnapshotNode{
      .path = path == state::kRootPath ? BytesView() : BytesView(path),
      .data = node->data_is_null ? std::nullopt : std::optional(node->data),
      .stat = {.czxid = stat.czxid,
               .mzxid = stat.mzxid,
               .ctime_ms = stat.ctime_ms,
               .mtime_ms = stat.mtime_ms,
               .version = stat.version,
               .cversion = static_cast<int32_t>((static_cast<uint32_t>(stat.cversion) + children) / 2),
               .aversion = stat.aversion,
               .owner = node->kind == state::NodeKind::container ? wire::apache::kContainerOwner : stat.ephemeral_owner,
               .pzxid = stat.pzxid}};
}

// The nodes that a transaction changes, makes or removes, and those above them.
class Changed {
 public:
  Changed(const wire::apache::TransactionHeader& header, const state::Service& state)
      : session_(header.session), state_(state) {}

  template <class Body>
  void operator()(const Body& body) {
    if constexpr (std::is_same_v<Body, wire::apache::Create> || std::is_same_v<Body, wire::apache::Delete>) {
      add_with_parent(body.path);
    } else if constexpr (std::is_same_v<Body, wire::apache::SetData> || std::is_same_v<Body, wire::apache::SetAcl>) {
      paths.emplace(body.path.empty() ? state::kRootPath : body.path);
    } else if constexpr (std::is_same_v<Body, wire::apache::CloseSession>) {
      for (const BytesView path : body.deleted.value_or(std::vector<BytesView>())) add_with_parent(path);
      for (const std::string& path : state_.ephemerals(session_)) add_with_parent(path);
    } else if constexpr (std::is_same_v<Body, wire::apache::Multi>) {
      for (const auto& part : body.parts) std::visit(*this, part.body);
    }
  }
  bool in_ascii() const {
    return std::ranges::none_of(paths, [](const std::string& path) {
      return std::ranges::any_of(path, [](char c) { return static_cast<uint8_t>(c) >= 0x80; });
    });
  }

  std::set<std::string> paths;

 private:
  void add_with_parent(BytesView path) {
    paths.emplace(path);
    paths.emplace(state::parent_path(path));
  }

  SessionId session_;
  const state::Service& state_;
};

std::optional<uint64_t> sum_of(const state::Service& state, const std::set<std::string>& paths) {
  uint64_t sum = 0;
  bool known = true;
  for (const std::string& path : paths) {
    const auto node = node_at(state, path, &known);
    if (node) sum += wire::apache::node_digest(node->path, node->data.value_or(BytesView()), node->stat);
  }
  return known ? std::optional(sum) : std::nullopt;
}

}  // namespace

void TreeSum::leave(const wire::apache::Transaction& transaction, const state::Service& state) {
  changed_.clear();
  if (!sum_) return;
  Changed changed(transaction.header, state);
  std::visit(changed, transaction.body);
  const auto before = sum_of(state, changed.paths);
  if (!before || !changed.in_ascii()) return sum_.reset();
  *sum_ -= *before;
  changed_ = std::move(changed.paths);
}

void TreeSum::enter(const state::Service& state) {
  if (!sum_) return;
  const auto behind = sum_of(state, changed_);
  if (!behind) return sum_.reset();
  *sum_ += *behind;
}

std::optional<uint64_t> ProposedSum::after(const wire::apache::Transaction& transaction, const state::Service& state) {
  if (!sum_) return std::nullopt;
  Changed changed(transaction.header, state);
  std::visit(changed, transaction.body);
  bool known = true;
  for (const std::string& path : changed.paths) {
    const auto [last, is_new] = open_.insert_or_assign(path, transaction.header.zxid);
    if (!is_new) continue;
    if (const auto node = node_at(state, path, &known)) tree_.add(*node);
  }
  const auto before = tree_.digest();
  tree_.apply(transaction);
  const auto behind = tree_.digest();
  if (!known || !before || !behind) {
    *this = {};
    return std::nullopt;
  }
  changes_.emplace_back(transaction.header.zxid, std::move(changed.paths));
  return *sum_ += *behind - *before;
}

void ProposedSum::applied(Zxid zxid) {
  for (; !changes_.empty() && changes_.front().first <= zxid; changes_.pop_front()) {
    for (const std::string& path : changes_.front().second) {
      const auto last = open_.find(path);
      if (last == open_.end() || last->second > zxid) continue;
      tree_.drop(path);
      open_.erase(last);
    }
  }
}

}  // namespace conclave::ensemble
