// How the server answers Hello: it authenticates the client, and opens or resumes its session.
#include <algorithm>
#include <fmt/format.h>

#include "base/crypto/secret.h"
#include "base/log.h"
#include "base/probe.h"
#include "frontend/chubby/login/session_password.h"
#include "frontend/chubby/proxies/trust.h"
#include "frontend/chubby/server.h"
#include "security/login/identities.h"
#include "wire/chubby/relay.h"

namespace conclave::frontend::chubby {
namespace {

constexpr size_t kCredentialsMax = 16;
constexpr size_t kHandshakesMax = 1'024;
constexpr size_t kUserBytesMax = 4'096;  // with the password

}  // namespace

void Server::on_hello(Connection* connection, const wire::Hello& hello) {
  if (connection->greeted_in_plain()) ++plain_connections_;
  // The client's session may be alive in its own cell, so this is no reason for a SessionOver.
  if (are_different_cells(CellUid(hello.cell_uid()), members_.cell_uid())) {
    return send_elsewhere(connection, "this replica belongs to another cell");
  }
  if (hello.protocol() != wire::kProtocol && !hello.members_only()) {
    return refuse(connection, fmt::format("this server requires protocol version {}", wire::kProtocol));
  }
  if (!hello.cell().empty() && hello.cell() != settings_.cell) {
    return refuse(connection, fmt::format("{}{}", wire::kOtherCellRefusal, settings_.cell));
  }
  if (hello.members_only()) return send_elsewhere(connection, "no session was requested");
  if (master_ == nullptr) {
    if (!forward(connection, hello)) send_elsewhere(connection, "this replica is not the master");
    return;
  }
  // A proxy does not queue behind the clients, because many others wait for it.
  if (is_of_proxy(hello) ? master_->ready() : waiting_.empty() && has_room_for_handshake())
    return answer_hello(connection, hello);
  if (!master_->ready()) master_->client_waits();
  waiting_.emplace(connection->number(), hello);
}

bool Server::forward(Connection* connection, const wire::Hello& hello) {
  if (!hello.forward() || !tunnels_ || !connection->route().direct() || !replica_.serving()) return false;
  const replica::Status status = replica_.status();
  const auto master = std::ranges::find(status.peers, status.master, &replica::PeerStatus::id);
  if (master == status.peers.end() || master->id == replica_.id() || !master->front_ends.contains(kLockService))
    return false;
  auto tunnel = tunnels_->open(master->id, {.host = connection->address().host,
                                            .port = connection->address().port,
                                            .encrypted = !connection->greeted_in_plain(),
                                            .subject = connection->certified_subject()});
  if (tunnel == nullptr) return false;
  CONCLAVE_PROBE("chubby.client-forwarded");
  forwardings_[connection->number()] = std::make_unique<Forwarding>(executor_, *connection, std::move(tunnel), hello);
  return true;
}

// The others wait outside the log, where a handshake is dropped if its client gives up.
bool Server::has_room_for_handshake() const {
  return master_->ready() && handshakes_ < kHandshakesMax;
}

void Server::submit_handshake(state::Request request, replica::Completion done) {
  ++handshakes_;
  replica_.submit(std::move(request), alive_.guard([this, done = std::move(done)](replica::Reply reply) mutable {
    --handshakes_;
    if (!waiting_.empty()) upkeep_.wake();
    done(std::move(reply));
  }));
}

void Server::answer_hello(Connection* connection, const wire::Hello& hello) {
  connection->set_term(term_);
  if (is_of_proxy(hello)) return answer_proxy(connection, hello);
  const Login& rules = settings_.login;
  Asked asked{.session = SessionId(hello.session()),
              .password = hello.password(),
              .who = {{"ip", login::ip_id(connection->host_name())}},
              .user = {},
              .lease = Duration::millis(hello.lease_ms()),
              .no_cache = hello.no_cache()};
  login::add_certified(connection->certified_subject(), rules.super_subject, &asked.who);
  if (static_cast<size_t>(hello.credentials_size()) > kCredentialsMax) {
    return refuse_login(connection, "too many credentials");
  }
  BytesView user_and_password;
  for (const wire::Credential& credential : hello.credentials()) {
    const BytesView secret = credential.secret();
    const bool whole = secret.contains(':') && !secret.starts_with(':');
    if (whole && credential.scheme() == "digest") {
      login::add_digest(secret, rules.super_digest, &asked.who);
    } else if (whole && credential.scheme() == "sasl" && user_and_password.empty() && secret.size() <= kUserBytesMax) {
      user_and_password = secret;
    } else {
      return refuse_login(connection, fmt::format("{}, or malformed", wire::kUnknownSchemeRefusal));
    }
  }
  if (user_and_password.empty()) return let_in(connection, std::move(asked));
  check_user(connection, user_and_password, std::move(asked));
}

// A proxy says who its clients are, so neither a password nor the rights of a super user make a connection one.
void Server::answer_proxy(Connection* connection, const wire::Hello& hello) {
  state::Identities who = {{"ip", login::ip_id(connection->host_name())}};
  std::string shown = "ip:" + who.front().id;
  if (const std::string subject = connection->certified_subject(); !subject.empty()) {
    who.push_back({"x509", subject});
    shown = "x509:" + subject + " or " + shown;
  }
  if (!connection->route().direct()) return refuse(connection, "a proxy cannot be the client of another proxy");
  if (!is_trusted(settings_.proxies, who, replica_.state())) {
    return refuse_login(connection, "this proxy is not allowed: chubby.proxies does not list " + shown);
  }
  if (hello.credentials(0).secret() != wire::kRelayVersion) {
    return refuse(connection, fmt::format("this server requires proxy protocol version {}", wire::kRelayVersion));
  }
  wire::ServerMessage message;
  wire::Welcome& welcome = *message.mutable_welcome();
  welcome.set_epoch(master_->epoch().value);
  welcome.set_lease_ms(static_cast<uint32_t>(settings_.lease.ms()));
  welcome.set_cell(settings_.cell);
  *welcome.mutable_members() = members_.tell(*connection);
  connection->send(message);
  const uint64_t number = connection->number();
  master_->proxies().opened(number, connection);
  auto relay = std::make_unique<Relay>(
      executor_, number, *connection, master_->proxies(),
      [this](std::unique_ptr<env::Stream> stream, Route route) { accept(std::move(stream), route); });
  proxy_links_.add(connection, std::move(relay));
}

void Server::check_user(Connection* connection, BytesView user_and_password, Asked asked) {
  const auto accounts = settings_.login.accounts ? settings_.login.accounts() : nullptr;
  if (accounts == nullptr) return refuse_login(connection, "password login is not configured (login.lock_users)");
  const size_t colon = user_and_password.find(':');
  const std::string user(user_and_password.substr(0, colon));
  if (const std::string mark = accounts->mark_of(user); !mark.empty()) asked.user = user + ':' + mark;
  const auto proved = [this, user](Connection* here, Asked who) {
    login::add_user(user, settings_.login.super_users, &who.who);
    let_in(here, std::move(who));
  };
  const bool showed_it_before =
      !asked.user.empty() && asked.session != SessionId() &&
      is_session_password_of(replica_.state().cell_secret(), asked.session, asked.user, asked.password);
  if (showed_it_before) return proved(connection, std::move(asked));
  auto decided = [this, number = connection->number(), epoch = master_->epoch(), user, asked = std::move(asked),
                  proved](login::PasswordChecks::Verdict verdict) mutable {
    Connection* const here = still_here(number, epoch);
    if (here == nullptr) return;
    if (verdict == login::PasswordChecks::Verdict::good) return proved(here, std::move(asked));
    if (verdict == login::PasswordChecks::Verdict::later) {
      return send_elsewhere(here, "too many password attempts from this address or from all clients: wait a minute");
    }
    // Which of the two is for the log alone. Where there is no such user the name may be a password.
    if (!asked.user.empty())
      log::info("chubby", "login failed: wrong password", {{"client", here->peer()}, {"user", user}});
    refuse_login(here, "wrong user or password");
  };
  passwords_.check(connection->number(),
                   {.user = user,
                    .password = Bytes(user_and_password.substr(colon + 1)),
                    .address = login::ip_id(connection->host_name())},
                   accounts, std::move(decided));
}

void Server::let_in(Connection* connection, Asked asked) {
  if (!login::is_let_in(asked.who, settings_.login.schemes)) {
    return refuse_login(connection, "authentication is required (see login.schemes)");
  }
  if (asked.session == SessionId()) return open_session(connection, std::move(asked));
  resume_session(connection, asked.session, asked.password, std::move(asked.who));
}

Connection* Server::still_here(uint64_t number, Epoch epoch) const {
  const auto found = connections_.find(number);
  if (found == connections_.end() || master_ == nullptr || master_->epoch() != epoch) return nullptr;
  return found->second.get();
}

void Server::open_session(Connection* connection, Asked asked) {
  const Duration lease =
      asked.lease != Duration() ? asked.lease : settings_.lease_beside(master_->sessions_beside(connection->route()));
  if (lease < settings_.shortest_lease() || lease > settings_.longest_lease()) {
    return refuse(connection, fmt::format("the cell does not allow a lease (TTL) of {} ms: choose {} to {} ms, or "
                                          "change chubby.lease_min_ms or chubby.lease_max_ms",
                                          lease.ms(), settings_.shortest_lease().ms(), settings_.longest_lease().ms()));
  }
  const SessionId session = replica_.new_session_id();
  Bytes password = entropy_.bytes(Password::kBytes);
  if (asked.no_cache) password = with_no_cache_mark(replica_.state().cell_secret(), session, password);
  if (!asked.user.empty()) {
    password = session_password_of(replica_.state().cell_secret(), session, asked.user, password);
  }
  state::Request request{
      .session = SessionId(),
      .identities = asked.who,
      .body =
          state::CreateSessionRequest{.id = session, .password = password, .timeout_ms = lease.ms(), .caching = true},
      .guard = std::nullopt,
      .call = {}};
  auto opened = [this, number = connection->number(), epoch = master_->epoch(), session, password,
                 who = std::move(asked.who)](const replica::Reply& reply) mutable {
    Connection* const here = still_here(number, epoch);
    if (here == nullptr) return;
    if (reply.outcome.code != state::Code::ok) return send_elsewhere(here, "the master failed to open the session");
    holders_[session] = number;
    here->claim(session);
    welcome(here, session, password, std::move(who));
  };
  submit_handshake(std::move(request), std::move(opened));
}

// The older connection is closed before the request to resume is made (ADR 10).
void Server::resume_session(Connection* connection, SessionId session, const Bytes& password, state::Identities who) {
  const auto known = replica_.state().session(session);
  if (known && (!known->caching || !same_secret(known->password, password))) {
    return refuse_login(connection, "the session belongs to another client");
  }
  const auto holder = holders_.find(session);
  const uint64_t before = holder == holders_.end() ? 0 : holder->second;
  holders_[session] = connection->number();
  connection->claim(session);
  if (const auto older = connections_.find(before); older != connections_.end()) {
    older->second->fail("the client reconnected on another connection");
  }
  state::Request request{.session = session,
                         .identities = who,
                         .body = state::ResumeSessionRequest{password},
                         .guard = std::nullopt,
                         .call = {}};
  auto resumed = [this, number = connection->number(), epoch = master_->epoch(), session, password,
                  who = std::move(who)](const replica::Reply& reply) mutable {
    Connection* const here = still_here(number, epoch);
    if (here == nullptr) return;
    const auto now_at = holders_.find(session);
    if (now_at == holders_.end() || now_at->second != number) return here->fail("the client has a newer connection");
    if (reply.outcome.code == state::Code::session_expired) return refuse(here, "the session has expired");
    if (reply.outcome.code != state::Code::ok) return send_elsewhere(here, "the master failed to resume the session");
    welcome(here, session, password, std::move(who));
  };
  submit_handshake(std::move(request), std::move(resumed));
}

void Server::welcome(Connection* connection, SessionId session, BytesView password, state::Identities who) {
  // It may have ended since the request was answered.
  const auto known = replica_.state().session(session);
  if (!known) return refuse(connection, "the session has expired");
  connection->welcome(session);
  wire::ServerMessage message;
  wire::Welcome& welcome = *message.mutable_welcome();
  welcome.set_session(session.value);
  welcome.set_password(std::string(password));
  welcome.set_epoch(master_->epoch().value);
  welcome.set_lease_ms(static_cast<uint32_t>(known->timeout_ms));
  welcome.set_cell(settings_.cell);
  *welcome.mutable_members() = members_.tell(*connection);
  // A lease that the cell has lengthened to save KeepAlives also keeps their slower schedule.
  welcome.set_strict(connection->chose_lease() || known->timeout_ms <= settings_.lease.ms());
  welcome.set_features(wire::FEATURE_GUARDS);
  welcome.set_calls_max(static_cast<uint32_t>(settings_.limits.calls_max));
  connection->send(message);
  master_->attach(session, connection, std::move(who), connection->route());
}

void Server::refuse_login(Connection* connection, std::string reason) {
  audit::Log* const log = settings_.audit_log;
  if (log != nullptr && log->wants(audit::Operation::authenticate, "")) {
    log->add({.operation = audit::Operation::authenticate,
              .result = audit::Result::failure,
              .who = {{"ip", connection->host_name()}},
              .reason = reason});
  }
  refuse(connection, std::move(reason));
}

void Server::refuse(Connection* connection, std::string reason) {
  if (const auto left_out = refusal_lines_.admit(clock_.now())) {
    log::info("chubby", "refused a client",
              {{"client", connection->peer()}, {"reason", reason}, {"left_out", *left_out}});
  }
  wire::ServerMessage message;
  message.mutable_session_over()->set_reason(std::move(reason));
  message.mutable_session_over()->set_cell_uid(members_.cell_uid().value);
  connection->send(message);
  connection->finish();
}

// Says who is the master, if that is known here (CH-14).
void Server::send_elsewhere(Connection* connection, std::string reason) {
  wire::ServerMessage message;
  wire::Elsewhere& elsewhere = *message.mutable_elsewhere();
  elsewhere.set_reason(std::move(reason));
  *elsewhere.mutable_members() = members_.tell(*connection);
  const replica::Status status = replica_.status();
  const auto master = std::ranges::find(status.peers, status.master, &replica::PeerStatus::id);
  if (master != status.peers.end() && master->id != replica_.id()) {
    const auto at = master->front_ends.find(kLockService);
    if (at != master->front_ends.end() && at->second.port != 0) {
      elsewhere.set_master_host(at->second.host);
      elsewhere.set_master_port(at->second.port);
    }
  }
  connection->send(message);
  connection->finish();
}

}  // namespace conclave::frontend::chubby
