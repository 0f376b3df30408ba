// The part of Leading that turns requests, and the ends of sessions and containers, into transactions.
#include <utility>

#include "services/ensemble/core/facts/records.h"
#include "services/ensemble/core/facts/servers.h"
#include "services/ensemble/core/leading.h"
#include "state/tree/path.h"
#include "wire/apache/session.h"
#include "wire/apache/transaction.h"

namespace conclave::ensemble {

namespace apache = wire::apache;
using apache::OpCode;

namespace {

// It changes nothing and takes a number: for a request that is refused.
const state::Request& nothing() {
  static const state::Request request{
      .session = {},
      .identities = state::super_identities(),
      .body = state::MultiRequest{{state::CheckRequest{.path = std::string(state::kRootPath)}}},
      .guard = {},
      .call = {}};
  return request;
}

}  // namespace

// --- requests

Zxid Leading::decide(const Asker& asker, const state::Request& request) {
  if (!sessions_.owns(asker.link, request.session)) {
    return refuse({asker.link, asker.number}, request.session, {.code = state::Code::session_moved, .ops = {}});
  }
  const auto decided = evaluator_->evaluate(request, {.time_ms = world_.clock.wall_ms(), .origin = {}});
  if (const auto* refused = std::get_if<state::Refusal>(&decided)) {
    return refuse(asker, request.session, refused->outcome);
  }
  const auto* transaction = std::get_if<state::Transaction>(&decided);
  if (transaction == nullptr) {  // it waits for what a cell has promised: here nobody would end that
    return refuse({asker.link, asker.number}, request.session, {.code = state::Code::system_error, .ops = {}});
  }
  if (const auto* opening = std::get_if<state::CreateSessionRequest>(&request.body)) {
    sessions_.open(request.session, asker.link, opening->timeout_ms, world_.clock.now());
  } else if (std::holds_alternative<state::CloseSessionRequest>(request.body)) {
    sessions_.close(request.session);
  }
  auto record = std::make_shared<Bytes>(record_of(*transaction, asker.number, asker.op, asker.parts));
  add_digest(record.get());
  if (const auto* change = std::get_if<state::ReconfigRequest>(&request.body)) {
    host_.on_next_servers(change->config);
    know_servers(change->config);
  }
  leader_.propose({.zxid = transaction->zxid, .transaction = std::move(record)});
  return transaction->zxid;
}

std::expected<std::string, state::Code> Leading::next_servers(const state::ReconfigRequest& change) const {
  if (!settings_.takes_servers) return std::unexpected(state::Code::reconfig_disabled);
  if (settings_.next_servers) return std::unexpected(state::Code::reconfig_in_progress);
  auto next = changed_servers(settings_.servers, change, settings_.self);
  if (!next) return std::unexpected(next.error());
  if (!leader_.has_majority_of(Voters::of(*next))) return std::unexpected(state::Code::new_config_no_quorum);
  next->members.version = evaluator_->last_proposed().value + 1;  // the transaction that brings it
  return format_quorum_config(*next);
}

Zxid Leading::change_servers(const Asker& asker, state::Request request) {
  auto& change = std::get<state::ReconfigRequest>(request.body);
  auto next = next_servers(change);
  if (!next) return refuse(asker, request.session, {.code = next.error(), .ops = {}});
  change.config = *std::move(next);
  return decide(asker, request);
}

void Leading::know_servers(std::string config) {
  config_ = std::move(config);
  leader_.know(settings_.voters(), config_, settings_.config_version());
}

void Leading::add_digest(Bytes* record) {
  auto transaction = apache::decode_transaction(*record);
  if (!transaction || transaction->header.type == OpCode::error) return;
  const auto sum = proposed_.after(*transaction, state_.tree());
  // Behind a closed session without a list of its nodes it would be taken for that.
  const auto* closing = std::get_if<apache::CloseSession>(&transaction->body);
  if (!sum || (closing != nullptr && !closing->deleted)) return;
  transaction->digest = apache::TreeDigest{.sum = *sum};
  Bytes with_digest;
  encode(*transaction, &with_digest);
  *record = std::move(with_digest);
}

Zxid Leading::refuse(const Asker& asker, SessionId session, const state::Outcome& outcome) {
  const auto decided = evaluator_->evaluate(nothing(), {.time_ms = world_.clock.wall_ms(), .origin = {}});
  const auto& transaction = std::get<state::Transaction>(decided);
  const bool has_parts = asker.op == OpCode::multi && (!outcome.ops.empty() || outcome.code == state::Code::ok);
  leader_.propose({.zxid = transaction.zxid,
                   .transaction = std::make_shared<const Bytes>(
                       refusal_of(transaction, session, asker.number, outcome, has_parts))});
  return transaction.zxid;
}

// --- sessions

void Leading::expire_sessions() {
  for (const SessionId id : sessions_.expired(world_.clock.now())) {
    sessions_.move(id, kOurs, 0, world_.clock.now());
    decide({}, {.session = id,
                .identities = {},
                .body = state::CloseSessionRequest{.expired = true},
                .guard = {},
                .call = {}});
  }
}

void Leading::reap() {
  reaped_ = world_.clock.now();
  for (std::string& path : state_.tree().due_for_reaping(world_.clock.wall_ms())) {
    decide({}, {.session = {}, .identities = {}, .body = state::ReapRequest{std::move(path)}, .guard = {}, .call = {}});
  }
}

// --- our own clients

void Leading::answer_later(replica::Completion done, state::Code code) {
  world_.executor.post([done = std::move(done), code, zxid = state_.tree().last_zxid()]() mutable {
    done({.outcome = {.code = code, .ops = {}}, .zxid = zxid});
  });
}

void Leading::submit(state::Request request, replica::Completion done) {
  if (is_finishing()) return answer_later(std::move(done), state::Code::connection_loss);
  if (const auto* resume = std::get_if<state::ResumeSessionRequest>(&request.body)) {
    const bool valid = resume->password == apache::session_password(request.session) &&
                       sessions_.move(request.session, kOurs, resume->timeout_ms, world_.clock.now());
    return answer_later(std::move(done), valid ? state::Code::ok : state::Code::session_expired);
  }
  if (std::holds_alternative<state::ReconfigRequest>(request.body)) {
    const Asker asker{.link = kOurs, .number = 0, .op = OpCode::reconfig};
    own_.emplace(change_servers(asker, std::move(request)), std::move(done));
    return settle_soon();
  }
  if (std::holds_alternative<state::CheckRequest>(request.body) ||
      std::holds_alternative<state::CellRequest>(request.body)) {
    return answer_later(std::move(done), state::Code::unimplemented);
  }
  const bool is_multi = std::holds_alternative<state::MultiRequest>(request.body);
  own_.emplace(decide({.link = kOurs, .number = 0, .op = is_multi ? OpCode::multi : OpCode::error}, request),
               std::move(done));
  settle_soon();
}

// No confirmation is needed: a leader that is cut off resigns after syncLimit, and its followers wait as long before
// they elect a successor, which restarts every session timer.
uint64_t Leading::touch(SessionId session, int32_t timeout_ms) {
  sessions_.touch(session, timeout_ms, world_.clock.now());
  return 0;
}

void Leading::sync(replica::Completion done) {
  if (leader_.last_proposed() <= state_.tree().last_zxid()) return answer_later(std::move(done), state::Code::ok);
  syncs_.emplace(leader_.last_proposed(), std::move(done));
}

}  // namespace conclave::ensemble
