#include "state/service/evaluate/promises.h"

#include <utility>

#include "base/log.h"
#include "base/overloaded.h"
#include "commit/names.h"
#include "state/tree/path.h"

namespace conclave::state {
namespace {

using commit::kDirectory;  // that of promises is in it

// Not so what goes by itself: nobody would ask us before it does.
bool stays(NodeKind kind) {
  return kind == NodeKind::persistent || kind == NodeKind::file || kind == NodeKind::directory;
}

}  // namespace

// Before it is planned, behind those that come before it.
Code Promises::check(const MultiRequest::Op& op, Zxid content) const {
  const std::string& path = std::visit([](const auto& any) -> const std::string& { return any.path; }, op);
  if (!valid_path(path) || within(path, kZooKeeperPath) || within(path, kDirectory)) return Code::bad_arguments;
  NodeState scratch;
  const NodeState* const node = overlay_.find(path, &scratch);
  if (node != nullptr && !stays(node->kind)) return Code::bad_arguments;
  if (node != nullptr && content != Zxid() && content != node->mzxid) return Code::bad_version;
  const auto* const create = std::get_if<CreateRequest>(&op);
  if (create == nullptr) return Code::ok;
  const NodeState* const parent = overlay_.find(parent_path(path), &scratch);
  const bool parent_stays = parent == nullptr || stays(parent->kind);
  return stays(create->kind) && !create->sequential && parent_stays ? Code::ok : Code::bad_arguments;
}

Code Promises::begin_trial(const PrepareRequest& prepare) {
  if (prepare.changes.ops.empty()) return Code::bad_arguments;
  NodeState scratch;
  if (overlay_.find(held_node(prepare.name), &scratch) != nullptr)  // else it would be in its own way
    return Code::node_exists;
  changes_.ops.clear();
  changes_.ops.reserve(prepare.changes.ops.size());
  changes_held_ = 0;
  return Code::ok;
}

std::expected<FactBody, Code> Promises::try_next(const PrepareRequest& prepare, Planner& planner) {
  const MultiRequest::Op& op = prepare.changes.ops[changes_.ops.size()];
  if (const Code code = check(op, prepare.contents[changes_.ops.size()]); code != Code::ok)
    return std::unexpected(code);
  auto fact = planner.plan_change(op);
  if (!fact) return fact;
  if (held_.in_the_way_of(*fact) != nullptr) return std::unexpected(Code::lock_held);
  std::visit(Overloaded{[&](CreateRequest& create) {
                          create.acl = std::get<CreateTxn>(*fact).acl;
                          create.inherit_acl = false;
                        },
                        [](auto& change) { change.version = kAnyVersion; }},
             changes_.ops.emplace_back(op));
  return fact;
}

bool Promises::hold_some(const PrepareRequest& prepare, Budget& budget) {
  const std::string node = held_node(prepare.name);
  for (; changes_held_ < changes_.ops.size(); budget.spend(cost::kUpdate)) {
    if (budget.is_spent()) return false;
    held_.hold_ahead(node, changes_.ops[changes_held_++]);
  }
  return true;
}

Promises::Facts Promises::promise(const PrepareRequest& prepare, Planner& planner) {
  made_.clear();
  NodeState scratch;
  if (overlay_.find(kDirectory, &scratch) == nullptr) {
    made_.push_back({.path = std::string(kDirectory), .data = {}, .acl = {}, .kind = NodeKind::directory});
    made_.back().inherit_acl = true;
  }
  const NodeState* const directory = overlay_.find(commit::kHeldDirectory, &scratch);
  if (directory == nullptr) {
    made_.push_back(
        {.path = std::string(commit::kHeldDirectory), .data = {}, .acl = read_only_acl(), .kind = NodeKind::directory});
  }
  made_.push_back({.path = held_node(prepare.name),
                   .data = encode_promise(std::exchange(changes_, {})),
                   .acl = promise_acl(planner.who()),
                   .kind = NodeKind::file});
  Planner cell = planner.for_cell();
  std::vector<FactBody> facts;
  if (directory != nullptr && *directory->acl != read_only_acl()) {  // who made it could delete promises of others
    auto fact = cell.plan(SetAclRequest{.path = std::string(commit::kHeldDirectory), .acl = read_only_acl()});
    if (!fact) return std::unexpected(fact.error());
    facts.push_back(*std::move(fact));
  }
  for (const CreateRequest& node : made_) {
    auto fact = cell.plan(node);
    if (!fact) return std::unexpected(fact.error());
    facts.push_back(*std::move(fact));
  }
  return facts;
}

std::expected<const MultiRequest*, Code> Promises::changes_of(const DecideRequest& decide, const Planner& planner) {
  if (const Code code = planner.check_session(); code != Code::ok) return std::unexpected(code);
  const std::string at = held_node(decide.name);
  NodeState scratch;
  const auto node = planner.need(at, kDelete, &scratch);
  if (!node) return std::unexpected(node.error());
  if (!is_promise(*(*node)->acl)) return std::unexpected(Code::no_node);
  changes_ = {};
  if (!decide.commit) return &changes_;
  auto promise = decode_promise(*(*node)->data);
  if (!promise) return std::unexpected(cannot_commit(decide, Code::runtime_inconsistency));
  changes_ = std::get<MultiRequest>(std::move(promise->body));
  std::erase_if(changes_.ops, [](const auto& op) { return std::holds_alternative<CheckRequest>(op); });
  return &changes_;
}

// A master of an older release, or a superuser, may have ignored the promise.
Code Promises::cannot_commit(const DecideRequest& decide, Code reason) {
  log::error("state",
             "a prepared transaction can no longer be committed: its operations are unreadable or conflict with "
             "later changes",
             {{"node", held_node(decide.name)}, {"code", std::to_underlying(reason)}});
  return Code::runtime_inconsistency;
}

}  // namespace conclave::state
