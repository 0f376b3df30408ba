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

std::expected<std::vector<FactBody>, Promises::Refused> Promises::try_out(const PrepareRequest& prepare,
                                                                          Planner& planner) {
  const auto& ops = prepare.changes.ops;
  if (ops.empty()) return std::unexpected(Refused{Code::bad_arguments, std::nullopt});
  NodeState scratch;
  if (overlay_.find(held_node(prepare.name), &scratch) != nullptr)  // else it would be in its own way
    return std::unexpected(Refused{Code::node_exists, std::nullopt});
  std::vector<FactBody> facts;
  changes_.ops.clear();
  for (size_t i = 0; i < ops.size(); ++i) {
    Code code = check(ops[i], prepare.contents[i]);
    if (code == Code::ok) {
      auto fact = std::visit([&](const auto& op) { return planner.plan(op); }, ops[i]);
      code = fact ? Code::ok : fact.error();
      if (fact && held_.in_the_way_of(*fact) != nullptr) code = Code::lock_held;
      if (fact) facts.push_back(*std::move(fact));
    }
    if (code != Code::ok) return std::unexpected(Refused{code, i});
    changes_.ops.push_back(ops[i]);
    std::visit(Overloaded{[&](CreateRequest& create) {
                            create.acl = std::get<CreateTxn>(facts.back()).acl;
                            create.inherit_acl = false;
                          },
                          [](auto& change) { change.version = kAnyVersion; }},
               changes_.ops.back());
  }
  facts.emplace_back(DeleteTxn{.path = held_node(prepare.name)});
  return facts;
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

Promises::Facts Promises::decide(const DecideRequest& decide, Planner& planner) {
  if (const Code code = planner.check_session(); code != Code::ok) return std::unexpected(code);
  const std::string at = held_node(decide.name);
  NodeState scratch;
  const auto node = planner.need(at, kDelete, &scratch);
  if (!node) return std::unexpected(node.error());
  if (!is_promise(*(*node)->acl)) return std::unexpected(Code::no_node);
  Planner cell = planner.for_cell();
  std::vector<FactBody> facts;
  if (decide.commit) {
    auto promise = decode_promise(*(*node)->data);
    changes_ = promise ? std::get<MultiRequest>(std::move(promise->body)) : MultiRequest();
    Code code = promise ? Code::ok : Code::runtime_inconsistency;
    for (const MultiRequest::Op& op : changes_.ops) {
      if (std::holds_alternative<CheckRequest>(op) || code != Code::ok) continue;
      auto fact = std::visit([&](const auto& change) { return cell.plan(change); }, op);
      code = fact ? Code::ok : fact.error();
      if (fact) facts.push_back(*std::move(fact));
    }
    if (code != Code::ok) {  // a master of an older release, or a super user, did not mind it
      log::error("state",
                 "a prepared transaction can no longer be committed: its operations are unreadable or conflict with "
                 "later changes",
                 {{"node", at}, {"code", std::to_underlying(code)}});
      return std::unexpected(Code::runtime_inconsistency);
    }
  }
  facts.emplace_back(cell.remove(at));
  return facts;
}

}  // namespace conclave::state
