// The part of the pipeline by which clients prove who they are. Its requests are answered at once, as in ZooKeeper.
#include <algorithm>

#include "base/log.h"
#include "frontend/zookeeper/requests/pipeline.h"
#include "frontend/zookeeper/requests/record.h"

namespace conclave::frontend::zookeeper {

void Pipeline::authenticate_now(int32_t xid, wire::Reader* in, Instant received) {
  const auto packet = in->get<wire::AuthPacket>();
  // Each write carries all identities. A few short ones are taken however little memory is left.
  const size_t bytes_after = identity_bytes_ + packet.auth.size();
  const bool fits =
      bytes_after <= 1024 || (bytes_after <= 1 << 20 && hub_->identity_memory.may_keep(packet.auth.size()));
  const bool room = fits && client_->identities.size() < hub_->settings.limits.identities_max;
  const size_t known = client_->identities.size();
  const bool proved =
      in->ok() && room && authenticate(packet.scheme, packet.auth, hub_->settings.super_digest, &client_->identities);
  for (size_t i = known; i < client_->identities.size(); ++i) {
    const size_t bytes = sizeof(state::Identity) + client_->identities[i].id.size();
    identity_bytes_ += bytes;
    hub_->identity_memory.add(bytes);
  }
  put_reply(wire::OpCode::auth, received,
            {.xid = xid, .zxid = Zxid(), .error = proved ? wire::ErrorCode::ok : wire::ErrorCode::auth_failed});
  if (proved) return record_login(wire::ErrorCode::ok);
  end_refused_login(packet.scheme, room ? "the addAuth request has an unknown scheme or invalid credentials"
                                        : "the connection has too many authenticated identities");
}

// ZooKeeperServer.processSasl
void Pipeline::answer_sasl_now(int32_t xid, wire::Reader* in, Instant received) {
  const auto request = in->get<wire::SaslRequest>();
  if (!in->ok() || !request.token) {
    closed_ = true;
    return host_->drop("the client sent a SASL request without a token");
  }
  if (client_->identities.size() >= hub_->settings.limits.identities_max) {
    return answer_sasl(xid, received, fail(ErrorKind::limit, "the connection has too many authenticated identities"));
  }
  logging_in_ = true;
  sasl_.step(*request.token, hub_->settings.login, hub_->entropy,
             [this, xid, received](const Result<sasl::Answer>& answer) { answer_sasl(xid, received, answer); });
}

void Pipeline::answer_sasl(int32_t xid, Instant received, const Result<sasl::Answer>& answer) {
  logging_in_ = false;
  if (closed_) return;
  const Login& login = hub_->settings.login;
  if (answer) {
    if (!answer->user.empty()) {
      add_user(answer->user, login, &client_->identities);
      record_login(wire::ErrorCode::ok);
    }
    put_reply(wire::OpCode::sasl, received, {.xid = xid, .zxid = Zxid()},
              wire::SaslResponse{.token = answer->token ? std::optional<BytesView>(*answer->token) : std::nullopt});
    return host_->progressed();
  }
  const bool needed = std::ranges::find(login.schemes, "sasl") != login.schemes.end();
  put_reply(wire::OpCode::sasl, received,
            {.xid = xid,
             .zxid = Zxid(),
             .error = needed ? wire::ErrorCode::session_closed_require_sasl_auth : wire::ErrorCode::auth_failed},
            wire::SaslResponse{.token = std::nullopt});
  end_refused_login("sasl", answer.error().message);
}

// AuthenticationHelper.enforceAuthentication
void Pipeline::refuse_stranger(const wire::RequestHeader& header, Instant received) {
  put_reply(header.op, received,
            {.xid = header.xid, .zxid = Zxid(), .error = wire::ErrorCode::session_closed_require_sasl_auth});
  std::string schemes;
  for (const std::string& scheme : hub_->settings.login.schemes) schemes += (schemes.empty() ? "" : " or ") + scheme;
  end_refused_login(schemes, "the client sent a request without authenticating");
}

// Nothing more is read of this client: it must come again.
void Pipeline::end_refused_login(std::string_view scheme, std::string_view reason) {
  record_login(wire::ErrorCode::auth_failed);
  ++hub_->statistics.auth_failed;
  closed_ = true;
  if (const auto left_out = hub_->refusals.admit(Refusal::authentication, hub_->clock.now())) {
    log::warning("zookeeper", "refused a login",
                 {{"client", client_->identities.front().id},  // its address
                  {"scheme", scheme},
                  {"reason", reason},
                  {"left_out", *left_out}});
  }
  host_->finish("authentication failed");
}

void Pipeline::record_login(wire::ErrorCode code) {
  record(hub_->settings.audit_log, audit::Operation::authenticate, {client_->session, client_->identities}, code);
}

}  // namespace conclave::frontend::zookeeper
