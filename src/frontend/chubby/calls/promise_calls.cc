#include "frontend/chubby/calls/promise_calls.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "frontend/chubby/translate.h"
#include "state/tree/path.h"

namespace conclave::frontend::chubby {
namespace {

state::MultiRequest::Op op_of(const wire::Change& change) {
  switch (change.kind()) {
    case wire::Change::CREATE: {
      state::CreateRequest create{.path = change.path(), .data = change.contents()};
      create.kind = change.directory() ? state::NodeKind::directory : state::NodeKind::file;
      create.inherit_acl = !change.has_acl();
      if (change.has_acl()) create.acl = to_acl(change.acl());
      return create;
    }
    case wire::Change::SET_CONTENTS:
      return state::SetDataRequest{.path = change.path(), .data = change.contents()};
    case wire::Change::DELETE:
      return state::DeleteRequest{.path = change.path()};
    default:
      return state::CheckRequest{.path = change.path()};
  }
}

// For a person, if the code does not say it.
std::string_view explained(state::Code code) {
  switch (code) {
    case state::Code::lock_held:
      return "the file or directory is locked by another transaction";
    case state::Code::bad_arguments:
      return "ephemeral, sequential, container, TTL and system nodes cannot be part of a transaction";
    case state::Code::quota_exceeded:
      return kNoRoom;
    default:
      return "";
  }
}

}  // namespace

wire::Code PromiseCalls::fault_of(const wire::Change& change) const {
  if (change.path().size() > wire::kPathBytesMax || !wire::Change::Kind_IsValid(change.kind())) {
    return wire::BAD_ARGUMENT;
  }
  if (change.contents().size() > wire::kFileBytesMax) return wire::TOO_LARGE;
  if (change.kind() == wire::Change::CREATE) {
    return change.directory() && !change.contents().empty() ? wire::BAD_ARGUMENT : wire::OK;
  }
  const auto node = state().get(change.path(), state::super_identities());
  const bool sets_directory = change.kind() == wire::Change::SET_CONTENTS && node && !is_file(node->kind);
  return sets_directory ? wire::NOT_A_FILE : wire::OK;
}

bool PromiseCalls::prepare(const AskedPtr& asked, state::PrepareRequest* request, Budget& budget) {
  const wire::Prepare& prepare = asked->call.prepare();
  const auto answer = [&](wire::Code code, std::string message) {
    replies_.answer(*asked, code, std::move(message));
    return true;
  };
  if (requests_.done_before(*asked) != nullptr) return answer(wire::OK, "");
  if (prepare.name().empty() || prepare.name().contains('/') || !state::valid_path("/" + prepare.name())) {
    return answer(wire::BAD_ARGUMENT, "the name of a prepared transaction must be a valid file name");
  }
  if (prepare.changes().empty()) return answer(wire::BAD_ARGUMENT, "the transaction has no changes to prepare");
  auto& ops = request->changes.ops;
  ops.reserve(static_cast<size_t>(prepare.changes_size()));
  for (; std::ssize(ops) < prepare.changes_size(); budget.spend(cost::kUpdate)) {
    if (budget.is_spent()) return false;
    const wire::Change& change = prepare.changes(static_cast<int>(ops.size()));
    if (const wire::Code fault = fault_of(change); fault != wire::OK) return answer(fault, change.path());
    ops.push_back(op_of(change));
    request->contents.emplace_back(change.generation());
  }
  request->name = prepare.name();
  requests_.propose(asked, std::move(*request), std::nullopt, [this, asked](const state::Outcome& outcome) {
    if (outcome.code == state::Code::ok) return replies_.answer(*asked, wire::OK);
    refuse(*asked, outcome);
  });
  return true;
}

void PromiseCalls::refuse(const Asked& asked, const state::Outcome& outcome) {
  if (outcome.code == state::Code::unimplemented) {
    return replies_.answer(
        asked, wire::BAD_ARGUMENT,
        "before a cell's first transaction, all replicas must be up and run a release that supports transactions");
  }
  if (outcome.code == state::Code::too_large) {
    return replies_.answer(asked, wire::TOO_LARGE, "the changes are too large for one transaction");
  }
  const auto culprit = std::ranges::find(outcome.ops, outcome.code, &state::OpOutcome::code);
  if (culprit == outcome.ops.end() || culprit->kind == state::OpKind::none) {  // it is not about a change
    const bool taken = outcome.code == state::Code::node_exists;
    if (!taken) return replies_.answer(asked, outcome.code);
    return replies_.answer(asked, wire::NODE_EXISTS, "a prepared transaction with this name already exists");
  }
  const wire::Change& change = asked.call.prepare().changes(static_cast<int>(culprit - outcome.ops.begin()));
  const std::string_view why = explained(outcome.code);
  replies_.answer(asked, to_wire(outcome.code), fmt::format("{}{}{}", change.path(), why.empty() ? "" : ": ", why));
}

// Not numbered in the state: it may overtake what waits for it. Done again it finds nothing.
void PromiseCalls::decide(const AskedPtr& asked) {
  const wire::Decide& decide = asked->call.decide();
  requests_.propose_unnumbered(
      asked, state::DecideRequest{.name = decide.name(), .commit = decide.commit()},
      [this, asked](const state::Outcome& outcome) {
        const bool broken = outcome.code == state::Code::runtime_inconsistency;
        if (!broken) return replies_.answer(*asked, outcome.code);
        replies_.answer(*asked, wire::BAD_ARGUMENT,
                        "the files of the prepared transaction were changed by another client: see the master's log");
      });
}

void PromiseCalls::list(const AskedPtr& asked) {
  requests_.confirm(asked, [this, asked] { answer_list(*asked); });
}

void PromiseCalls::answer_list(const Asked& asked) {
  wire::Reply reply;
  wire::Promises& promises = *reply.mutable_promises();
  for (const auto& [name, since_ms] : state().promises()) {
    wire::Promises::Promise& promise = *promises.add_promises();
    promise.set_name(std::string(name));
    promise.set_age_ms(static_cast<uint64_t>(std::max<int64_t>(0, clock_.wall_ms() - since_ms)));
    executor_.jobs().charge(2 * cost::kItem);
  }
  replies_.answer(asked, std::move(reply));
}

}  // namespace conclave::frontend::chubby
