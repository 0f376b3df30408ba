#include "frontend/zookeeper/connection/handshake.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/assert.h"
#include "base/codec/frame.h"
#include "base/crypto/secret.h"
#include "base/plant.h"
#include "base/probe.h"
#include "frontend/zookeeper/authentication.h"
#include "frontend/zookeeper/requests/record.h"

namespace conclave::frontend::zookeeper {

void Handshake::on_request(BytesView message, Instant now) {
  CONCLAVE_ASSERT(is_greeting());
  wire::Reader in(message);
  const wire::ConnectRequest request = decode_connect_request(&in);
  if (!in.ok()) return host_.close_now("malformed connect request", log::Level::info);
  if (!admit(request)) return;
  knows_read_only_ = request.read_only.has_value();
  timeout_ms_ = std::clamp<int64_t>(request.timeout_ms, hub_.settings.session_timeout_min_ms,
                                    hub_.settings.session_timeout_max_ms);
  state_ = State::waiting;
  asked_at_ = now;
  ++hub_.statistics.connect_requests;
  request.session == SessionId() ? create_session() : resume_session(request);
}

bool Handshake::admit(const wire::ConnectRequest& request) {
  const auto refuse = [this](std::string_view reason, log::Level level) {
    host_.close_now(reason, level);
    return false;
  };
  if (request.password != wire::kOperatorPassword && !host_.admits_application()) {
    return refuse("too many connections", log::Level::debug);
  }
  stream_.keep();
  add_certified(stream_.certified_subject(), hub_.settings.login, &client_.identities);
  client_.read_only = host_.read_only_mode();
  if (!hub_.replica.serving() && !client_.read_only) {
    return refuse("refused a client: no master is known, or this replica has failed", log::Level::info);
  }
  if (client_.read_only && !request.read_only.value_or(false)) {
    return refuse("refused a client that does not accept read-only mode", log::Level::info);
  }
  const Zxid ours = hub_.replica.state().last_zxid();
  if (request.last_zxid_seen <= ours || CONCLAVE_PLANT(client_ahead_admitted)) return true;
  if (const auto left_out = hub_.refusals.admit(Refusal::client_ahead, hub_.clock.now())) {
    CONCLAVE_PROBE("zookeeper.client-is-ahead");
    log::info("zookeeper",
              "refused a client that has seen a later transaction (zxid) than this replica; the client must try "
              "another replica",
              {{"client", to_string(stream_.peer())},
               {"seen", fmt::format("{:#x}", request.last_zxid_seen.value)},
               {"ours", fmt::format("{:#x}", ours.value)},
               {"left_out", *left_out}});
  }
  return refuse("the client has seen a later transaction than this replica", log::Level::debug);
}

void Handshake::create_session() {
  client_.session = hub_.replica.new_session_id();
  const auto& password = hub_.settings.session_password;
  client_.password = password ? password(client_.session) : hub_.entropy.bytes(wire::kPasswordBytes);
  const bool local = hub_.settings.local_sessions_enabled && !hub_.replica.alone();
  if (local || client_.read_only) {
    client_.local = true;
    hub_.local_sessions.add(client_.session, client_.password, timeout_ms_, asked_at_);
    return grant(timeout_ms_);
  }
  state::CreateSessionRequest create{.id = client_.session, .password = client_.password, .timeout_ms = timeout_ms_};
  hub_.replica.submit({.session = client_.session, .identities = {}, .body = std::move(create)},
                      alive_.guard([this](const replica::Reply& reply) {
                        if (reply.outcome.code == state::Code::ok) return grant(timeout_ms_);
                        host_.close_now("the session could not be created", log::Level::info);
                      }));
}

void Handshake::resume_session(const wire::ConnectRequest& request) {
  ++hub_.statistics.sessions_resumed;
  resumes_ = true;
  client_.session = request.session;
  client_.password = Bytes(request.password);
  if (const auto* const local = hub_.local_sessions.find(request.session)) {
    if (!client_.read_only && !hub_.settings.local_sessions_enabled) {
      // The session began in read-only mode, which has ended, and the log has no record of it.
      hub_.local_sessions.remove(request.session);
      return refuse_expired();
    }
    client_.local = same_secret(local->password, request.password);
    if (!client_.local) return refuse_expired();
    hub_.local_sessions.add(client_.session, client_.password, timeout_ms_, asked_at_);
    return client_.read_only ? grant(timeout_ms_) : resume_local_session();
  }
  const auto known = hub_.replica.state().session(request.session);
  const bool has_password = known && same_secret(known->password, request.password);
  if (client_.read_only) {
    // There is no master to ask, and this replica may not have learned of the session yet (C4 of the client).
    if (!known) return host_.close_now("this replica does not know the session", log::Level::info);
    return has_password ? grant(known->timeout_ms) : refuse_expired();
  }
  if (has_password) host_.holds_session();  // C4
  if (!hub_.leads) ++hub_.statistics.sessions_confirmed;
  hub_.replica.submit({.session = request.session,
                       .identities = {},
                       .body = state::ResumeSessionRequest{client_.password, timeout_ms_}},
                      alive_.guard([this](const replica::Reply& reply) { on_resumed(reply.outcome.code); }));
}

// The master does not know a local session and refuses this request, but it drops the session's held requests (M7).
void Handshake::resume_local_session() {
  host_.holds_session();
  state::Request request{.session = SessionId(), .identities = {}, .body = state::ResumeSessionRequest{}};
  name_local_session(client_.session, &request.identities);
  hub_.replica.submit(std::move(request), alive_.guard([this](const replica::Reply& reply) {
    if (reply.outcome.code != state::Code::connection_loss) return grant(timeout_ms_);
    host_.close_now("the session could not be resumed", log::Level::info);
  }));
}

void Handshake::on_resumed(state::Code code) {
  if (code == state::Code::session_expired) return refuse_expired();
  if (code != state::Code::ok) return host_.close_now("the session could not be resumed", log::Level::info);
  const auto session = hub_.replica.state().session(client_.session);
  if (!session) return refuse_expired();
  if (session->owner != hub_.replica.id()) {
    return host_.close_now("the session moved to another replica", log::Level::debug);
  }
  grant(session->timeout_ms);
}

void Handshake::grant(int64_t timeout_ms) {
  timeout_ms_ = timeout_ms;
  client_.master_timeout = Duration::millis(timeout_ms) / 3;
  host_.on_granted();
}

void Handshake::refuse_expired() {
  record(hub_.settings.audit_log, audit::Operation::open_session, {client_.session, client_.identities},
         wire::ErrorCode::session_expired);
  if (const auto left_out = hub_.refusals.admit(Refusal::session, hub_.clock.now())) {
    CONCLAVE_PROBE("zookeeper.session-refused");
    log::info("zookeeper", "refused a session that is expired or whose password is wrong",
              {{"session", fmt::format("{:#x}", static_cast<uint64_t>(client_.session.value))},
               {"client", to_string(stream_.peer())},
               {"left_out", *left_out}});
  }
  host_.on_expired();
}

void Handshake::respond(bool is_granted, Bytes* out) {
  CONCLAVE_ASSERT(state_ == State::waiting);
  state_ = State::answered;
  hub_.calls.record(wire::OpCode::create_session, is_granted ? wire::ErrorCode::ok : wire::ErrorCode::session_expired,
                    hub_.clock.now() - asked_at_);
  const Bytes password = is_granted ? client_.password : Bytes(wire::kPasswordBytes, '\0');
  const wire::ConnectResponse response{.timeout_ms = is_granted ? static_cast<int32_t>(timeout_ms_) : 0,
                                       .session = is_granted ? client_.session : SessionId(),
                                       .password = password,
                                       .read_only = knows_read_only_ ? std::optional(client_.read_only) : std::nullopt};
  FrameWriter frame(out);
  wire::Writer writer(out);
  encode(response, &writer);
  frame.finish();
}

}  // namespace conclave::frontend::zookeeper
