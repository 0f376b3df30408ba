#include "state/service/evaluate/held_nodes.h"

#include <type_traits>
#include <utility>

#include "base/log.h"
#include "commit/names.h"
#include "state/tree/path.h"

namespace conclave::state {
namespace {

template <class Change, class... Kinds>
constexpr bool kIsOneOf = (std::is_same_v<Change, Kinds> || ...);

std::vector<MultiRequest::Op> changes_in(const std::string& node, const Acl& acl, BytesView data) {
  if (!is_promise(acl)) return {};  // anybody's
  auto request = decode_promise(data);
  if (request) return std::move(std::get<MultiRequest>(request->body).ops);
  log::error("state",
             "cannot decode a prepared transaction (two-phase commit), so the znodes that it changes are not "
             "locked against other writes",
             {{"node", node}, {"reason", request.error().message}});
  return {};
}

}  // namespace

std::string held_node(std::string_view name) {
  return std::string(commit::kHeldDirectory).append("/").append(name);
}

Bytes encode_promise(MultiRequest changes) {
  Bytes out;
  encode({.session = {}, .identities = {}, .body = std::move(changes), .guard = {}, .call = {}}, &out);
  return out;
}

Result<Request> decode_promise(BytesView data) {
  auto request = decode_request(data);
  if (request && !std::holds_alternative<MultiRequest>(request->body))
    return fail(ErrorKind::corrupt, "the prepared transaction has no list of changes");
  return request;
}

template <class Change, class Visit>
void HeldNodes::visit_needs(const Change& change, Visit visit) {
  if constexpr (kIsOneOf<Change, CreateTxn, CreateRequest>) {
    visit(parent_path(change.path), Need::stays);
    visit(change.path, Need::makes_or_deletes);
  } else if constexpr (kIsOneOf<Change, DeleteTxn, DeleteRequest>) {
    visit(change.path, Need::makes_or_deletes);
  } else if constexpr (kIsOneOf<Change, SetDataTxn, SetDataRequest, SetAclTxn>) {
    visit(change.path, Need::changes);
  } else if constexpr (kIsOneOf<Change, CheckTxn, CheckRequest>) {
    visit(change.path, Need::reads);
  }
}

HeldNodes::HeldNodes(const ServiceState& state) : state_(state) {
  const Node* const directory = state.tree.find(commit::kHeldDirectory);
  if (directory == nullptr || !directory->extension) return;
  for (const Node* const node : directory->extension->children) unread_nodes_.push_back(held_node(node->name()));
}

bool HeldNodes::read_some(Budget& budget) {
  for (; !unread_nodes_.empty(); budget.spend(2 * cost::kUpdate)) {
    if (budget.is_spent()) return false;
    const std::string& path = unread_nodes_.back();
    if (unread_changes_.empty()) {
      const Node& node = *state_.tree.find(path);
      unread_changes_ = changes_in(path, *state_.acls.get(node.acl), node.data());
      budget.spend(unread_changes_.size() * cost::kItem + node.data().size());
    } else {
      hold(path, unread_changes_.back());
      unread_changes_.pop_back();
    }
    if (unread_changes_.empty()) unread_nodes_.pop_back();
  }
  return true;
}

const std::string* HeldNodes::in_the_way_of(const FactBody& fact) const {
  const std::string* found = nullptr;
  const auto look = [&](std::string_view path, Need need) {
    const auto promise = need == Need::changes ? promises_.find(path) : promises_.end();
    if (promise != promises_.end()) found = &promise->first;  // it is given up or kept, but not changed
    const auto weakest_in_the_way = static_cast<Need>(3 - std::to_underlying(need));
    const auto held = holds_.lower_bound({std::string(path), weakest_in_the_way, {}});
    if (held != holds_.end() && held->path == path) found = &promises_.find(held->node)->first;
  };
  std::visit([&](const auto& change) { visit_needs(change, look); }, fact);
  return found;
}

void HeldNodes::proposed(const Transaction& txn) {
  for (const FactBody& fact : txn.facts) {
    const auto* const made = std::get_if<CreateTxn>(&fact);
    if (made != nullptr && made->path.starts_with(commit::kHeldDirectory)) begin(made->path, made->acl, made->data);
    const auto* const deleted = any() ? std::get_if<DeleteTxn>(&fact) : nullptr;
    if (deleted != nullptr) end(deleted->path);
  }
}

void HeldNodes::begin(const std::string& node, const Acl& acl, BytesView data) {
  if (node == ahead_) return ahead_.clear();
  for (const MultiRequest::Op& op : changes_in(node, acl, data)) hold(node, op);
}

void HeldNodes::hold(const std::string& node, const MultiRequest::Op& op) {
  const auto promise = promises_.try_emplace(node).first;
  const auto take = [&](std::string_view path, Need need) {
    const auto [hold, is_new] = holds_.insert({std::string(path), need, promise->first});
    if (is_new) promise->second.push_back(hold);
  };
  std::visit([&](const auto& change) { visit_needs(change, take); }, op);
}

void HeldNodes::end(const std::string& node) {
  const auto promise = promises_.find(node);
  if (promise == promises_.end()) return;
  for (const auto hold : promise->second) holds_.erase(hold);
  promises_.erase(promise);
}

}  // namespace conclave::state
