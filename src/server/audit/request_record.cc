#include "server/audit/request_record.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "commit/names.h"
#include "wire/zookeeper/protocol.h"

namespace conclave::server {
namespace {

using audit::Operation;
using state::Code;
using Change = RequestRecord::Change;

// As ZooKeeper writes its create modes in lower case; it has none for the last four.
std::string_view type_of(state::NodeKind kind, bool sequential) {
  switch (kind) {
    case state::NodeKind::persistent:
      return sequential ? "persistent_sequential" : "persistent";
    case state::NodeKind::ephemeral:
      return sequential ? "ephemeral_sequential" : "ephemeral";
    case state::NodeKind::container:
      return "container";
    case state::NodeKind::ttl:
      return sequential ? "persistent_sequential_with_ttl" : "persistent_with_ttl";
    case state::NodeKind::file:
      return "file";
    case state::NodeKind::directory:
      return "directory";
    case state::NodeKind::open_file:
      return "ephemeral_file";
    case state::NodeKind::open_directory:
      return "ephemeral_directory";
  }
  return "";
}

Change part_of(const state::CreateRequest& request) {
  return {.operation = Operation::create,
          .node = request.path,
          .node_type = type_of(request.kind, request.sequential),
          .acl = request.inherit_acl ? std::nullopt : std::optional(request.acl)};
}
Change part_of(const state::DeleteRequest& request) {
  return {.operation = Operation::remove, .node = request.path};
}
Change part_of(const state::SetDataRequest& request) {
  return {.operation = Operation::set_data, .node = request.path};
}
Change part_of(const state::SetAclRequest& request) {
  return {.operation = Operation::set_acl, .node = request.path, .node_type = {}, .acl = request.acl};
}
Change part_of(const state::ReconfigRequest&) {
  return {.operation = Operation::reconfig, .node = "/zookeeper/config"};
}
Change part_of(const state::CellRequest&) {
  return {.operation = Operation::reconfig, .node = "/zookeeper/config"};
}
Change part_of(const state::AcquireLockRequest& request) {
  return {.operation = Operation::acquire_lock, .node = request.path};
}
Change part_of(const state::ReleaseLockRequest& request) {
  return {.operation = Operation::release_lock, .node = request.path};
}
Change part_of(const state::CreateSessionRequest&) {
  return {.operation = Operation::open_session};
}
Change part_of(const state::ResumeSessionRequest&) {
  return {.operation = Operation::open_session};
}
Change part_of(const state::CloseSessionRequest&) {
  return {.operation = Operation::close_session};
}
Change part_of(const state::CheckRequest& request) {
  return {.node = request.path};
}
template <class CellsOwn>
Change part_of(const CellsOwn&) {
  return {};
}

std::string_view reason_of(Code code) {
  switch (code) {
    case Code::lock_held:
      return "another client has the lock";
    case Code::lock_delayed:
      return "the lock's last holder was lost, and its lock-delay is not over";
    case Code::lock_not_held:
      return "the lock is not held";
    case Code::instance_gone:
      return "the node is gone, or another one by now";
    case Code::call_refused_before:
      return "refused before";
    default:
      return wire::zookeeper::to_string(static_cast<wire::zookeeper::ErrorCode>(code));
  }
}

bool was_done(Code code) {
  return code == Code::ok || code == Code::call_done;  // of one that is sent again the first answer may be unknown here
}

}  // namespace

RequestRecord::RequestRecord(const state::Request& request, const audit::Log& log) : session_(request.session) {
  // Those by which ZooKeeper's clients open and close sessions: they do not say who asks, and the front end tells of
  // it.
  const auto says_who = [](const state::Identity& one) { return one.scheme != state::kLocalSession; };
  if (std::ranges::none_of(request.identities, says_who)) return;
  if (const auto* decide = std::get_if<state::DecideRequest>(&request.body)) decides_ = decide->commit;
  const auto* const prepare = std::get_if<state::PrepareRequest>(&request.body);
  promises_ = prepare != nullptr;
  if (const auto* multi = promises_ ? &prepare->changes : std::get_if<state::MultiRequest>(&request.body)) {
    multi_ = true;
    for (const auto& op : multi->ops) {
      parts_.push_back(std::visit([](const auto& body) { return part_of(body); }, op));
    }
  } else {
    parts_.push_back(std::visit([](const auto& body) { return part_of(body); }, request.body));
  }
  const bool any = std::ranges::any_of(parts_, [&](const Change& part) {
    return (part.operation && log.wants(*part.operation, part.node)) ||
           (multi_ && log.wants(Operation::multi, part.node));
  });
  if (!any && !decides_) {
    parts_.clear();
    return;
  }
  if (request.identities != state::super_identities()) who_ = request.identities;  // else the cell itself asks
  std::erase_if(who_, [](const state::Identity& one) { return one.scheme == state::kLocalSession; });
  if (const auto* created = std::get_if<state::CreateSessionRequest>(&request.body)) session_ = created->id;
  // Opening a file of the lock service mostly creates it if it is missing.
  const auto* const create = std::get_if<state::CreateRequest>(&request.body);
  may_exist_ = create != nullptr && create->kind >= state::NodeKind::file;
}

void RequestRecord::finish(const replica::Reply& reply, audit::Log& log) {
  const state::Outcome& outcome = reply.outcome;
  if (may_exist_ && outcome.code == Code::node_exists) return;
  if (decides_) return add_promised(reply, log);
  if (promises_ && was_done(outcome.code)) return;
  if (multi_ && !was_done(outcome.code)) {  // nothing of it was
    const auto culprit = std::ranges::find(outcome.ops, outcome.code, &state::OpOutcome::code);
    const auto place = static_cast<size_t>(culprit - outcome.ops.begin());
    Change part;
    if (place < parts_.size() && place < outcome.ops.size()) part.node = parts_[place].node;
    return add(Operation::multi, std::move(part), reply, log);
  }
  for (size_t i = 0; i < parts_.size(); ++i) {
    Change& part = parts_[i];
    if (!part.operation) continue;
    // With its sequence number.
    if (part.operation == Operation::create && i < outcome.ops.size() && !outcome.ops[i].path.empty()) {
      part.node = outcome.ops[i].path;
    }
    const Operation operation = *part.operation;
    add(operation, std::move(part), reply, log);
  }
}

void RequestRecord::add_promised(const replica::Reply& reply, audit::Log& log) const {
  if (!was_done(reply.outcome.code)) return;
  for (const state::OpOutcome& done : reply.outcome.ops) {
    if (done.path.starts_with(commit::kHeldDirectory)) continue;  // the promise itself
    const Operation operation = done.kind == state::OpKind::create   ? Operation::create
                                : done.kind == state::OpKind::remove ? Operation::remove
                                                                     : Operation::set_data;
    add(operation, {.operation = operation, .node = done.path}, reply, log);
  }
}

void RequestRecord::add(Operation operation, Change part, const replica::Reply& reply, audit::Log& log) const {
  if (!log.wants(operation, part.node)) return;
  const Code code = reply.outcome.code;
  const bool done = was_done(code), unknown = code == Code::connection_loss;
  log.add({.operation = operation,
           .result = done      ? audit::Result::success
                     : unknown ? audit::Result::invoked
                               : audit::Result::failure,
           .session = session_,
           .who = who_,
           .node = std::move(part.node),
           .node_type = part.node_type,
           .acl = std::move(part.acl),
           .reason = done ? std::string() : std::string(reason_of(code)),
           .zxid = code == Code::ok ? reply.zxid : Zxid()});
}

}  // namespace conclave::server
