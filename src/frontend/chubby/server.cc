#include "frontend/chubby/server.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/crypto/secret.h"
#include "base/log.h"
#include "frontend/chubby/costs.h"
#include "frontend/chubby/login/session_password.h"
#include "frontend/chubby/proxies/trust.h"
#include "security/login/identities.h"
#include "wire/chubby/datagram.h"
#include "wire/chubby/relay.h"

namespace conclave::frontend::chubby {
namespace {

constexpr Duration kTick = Duration::millis(50);
constexpr size_t kCredentialsMax = 16;
constexpr size_t kUserBytesMax = 4'096;   // with the password
constexpr size_t kTurnedAwayMax = 1'000;  // at once; more are closed without a word

}  // namespace

Server::Server(env::Clock& clock, env::Executor& executor, env::Entropy& entropy, replica::ReplicaPort& replica,
               Settings settings)
    : clock_(clock),
      executor_(executor),
      entropy_(entropy),
      replica_(replica),
      settings_(std::move(settings)),
      passwords_(clock, executor, entropy, settings_.login.worker),
      disposal_(executor),
      upkeep_(
          executor, "checking lock service connections",
          [this](Budget& budget) {
            return env::done_if(
                proxy_links_.disconnect_clients(master_ == nullptr ? nullptr : &master_->proxies(), budget) &&
                dismiss_former_clients(budget) && answer_waiting(budget) && close_silent_connections(budget));
          },
          env::Lane::events) {
  replica_.add_observer(this);
  replica_.set_gate(this);
}

Server::~Server() {
  alive_.end();
  executor_.cancel(timer_);
  replica_.set_gate(nullptr);
  replica_.remove_observer(this);
}

Result<> Server::listen(env::Network& network) {
  for (const env::Address& address : settings_.listen) {
    if (auto bound = listen_at(network, address); !bound) {
      listeners_.clear();
      sockets_.clear();
      return fail(bound.error().kind,
                  "cannot listen for Chubby clients on " + env::to_string(address) + ": " + bound.error().message);
    }
  }
  tick();
  return {};
}

// Datagrams have the port of the streams.
Result<> Server::listen_at(env::Network& network, const env::Address& address) {
  auto listener =
      network.listen(address, alive_.guard([this](std::unique_ptr<env::Stream> stream) { accept(std::move(stream)); }));
  if (!listener) return std::unexpected(listener.error());
  auto socket = network.open_datagrams(
      {.host = address.host, .port = (*listener)->local().port},
      [this, place = sockets_.size()](const env::Address& from, BytesView bytes) { on_datagram(place, from, bytes); });
  if (!socket) return std::unexpected(socket.error());
  listeners_.push_back(*std::move(listener));
  sockets_.push_back(*std::move(socket));
  return {};
}

std::vector<env::Address> Server::addresses() const {
  std::vector<env::Address> out;
  out.reserve(listeners_.size());
  for (const auto& listener : listeners_) out.push_back(listener->local());
  return out;
}

void Server::stop() {
  listeners_.clear();
  sockets_.clear();
  for (auto& [number, connection] : connections_) connection->finish();
}

void Server::accept(std::unique_ptr<env::Stream> stream, Route route) {
  if (connections_.size() >= settings_.limits.connections_max || !buffers_.has_room_for_connection()) {
    return turn_away(std::move(stream));
  }
  const uint64_t number = ++last_number_;
  auto connection =
      std::make_unique<Connection>(static_cast<ConnectionHost*>(this), executor_, buffers_, number, std::move(stream),
                                   settings_.limits.unsent_bytes_max, clock_.now(), route);
  Connection* const started = connection.get();
  connections_.emplace(number, std::move(connection));
  newcomers_.push_back(number);
  started->start();
}

// Told why, so that it can say so, but within TLS, whose handshakes cost too much for that; what is not on its way by
// the next tick is dropped.
void Server::turn_away(std::unique_ptr<env::Stream> stream) {
  const size_t max = connections_.size();
  log::warning("chubby",
               max < settings_.limits.connections_max ? "too many connections: the memory limit is reached"
                                                      : "too many connections: chubby.connections_max is reached",
               {{"client", env::to_string(stream->peer())}, {"max", max}});
  if (turned_away_.size() >= kTurnedAwayMax) return;
  wire::ServerMessage message;
  message.mutable_elsewhere()->set_reason(fmt::format("the server has reached its limit of {} connections", max));
  stream->write(wire::frame_of(message));
  stream->close_after_writes();
  turned_away_.push_back(std::move(stream));
}

void Server::gone(Connection* connection) {
  const uint64_t number = connection->number();
  waiting_.erase(number);
  passwords_.forget(number);
  if (connection->greeted_in_plain()) --plain_connections_;
  if (const auto holder = holders_.find(connection->claimed()); holder != holders_.end() && holder->second == number) {
    holders_.erase(holder);
  }
  if (proxy_links_.contains(number)) {
    proxy_links_.gone(std::move(connections_.extract(number).mapped()));
    return upkeep_.wake();
  }
  if (master_ != nullptr && connection->session() != SessionId()) master_->detach(connection->session(), connection);
  if (settings_.connection_ended && connection->session() != SessionId() && !connection->why_closed().empty()) {
    settings_.connection_ended(connection->session(), connection->peer(), connection->why_closed());
  }
  const auto self = connections_.find(number);
  buried_.push_back(std::move(self->second));
  connections_.erase(self);
  if (buried_.size() == 1) executor_.post(alive_.guard([this] { buried_.clear(); }));
}

std::string Server::client_of(SessionId session) const {
  const auto holder = holders_.find(session);
  const auto connection = holder == holders_.end() ? connections_.end() : connections_.find(holder->second);
  return connection == connections_.end() ? "" : connection->second->peer();
}

// --- the replica speaks

void Server::on_mastership(std::optional<Epoch> epoch) {
  if (master_ != nullptr) master_->dispose(disposal_);
  master_.reset();
  disposal_.take(holders_);
  ++term_;
  if (epoch) {
    master_ = std::make_unique<Master>(clock_, executor_, replica_, settings_, unsettled_, *epoch,
                                       [this] { upkeep_.wake(); });
  }
  proxy_links_.finish_all();
  next_dismissed_ = 0;
  upkeep_.wake();
}

// The clients of the former master reconnect, here or elsewhere.
bool Server::dismiss_former_clients(Budget& budget) {
  while (next_dismissed_) {
    if (budget.is_spent()) return false;
    const auto next = connections_.lower_bound(*next_dismissed_);
    if (next == connections_.end()) break;
    Connection* const connection = next->second.get();
    next_dismissed_ = next->first + 1;
    budget.spend(cost::kItem);
    if (!connection->greeted() || connection->term() == term_ || !connection->route().direct()) continue;
    if (waiting_.contains(next->first)) continue;
    send_elsewhere(connection, "the master has changed");
    budget.spend(2 * kSendCost);
  }
  next_dismissed_.reset();
  return true;
}

bool Server::answer_waiting(Budget& budget) {
  for (; !waiting_.empty() && (master_ == nullptr || master_->ready()); budget.spend(kSubmitCost + kSendCost)) {
    if (budget.is_spent()) return false;
    const auto first = waiting_.extract(waiting_.begin());
    Connection* const connection = connections_.at(first.key()).get();
    if (master_ != nullptr) {
      answer_hello(connection, first.mapped());
    } else {
      send_elsewhere(connection, "this replica is not the master");
    }
  }
  return true;
}

void Server::on_applied(const state::Applied& applied) {
  if (master_ != nullptr) master_->on_applied(applied);
}

bool Server::admit(const state::Transaction& txn, uint64_t ticket) {
  return master_ == nullptr || master_->admit(txn, ticket);
}

// --- connections speak

void Server::on_hello(Connection* connection, const wire::Hello& hello) {
  if (connection->greeted_in_plain()) ++plain_connections_;
  if (hello.protocol() != wire::kProtocol) {
    return refuse(connection, fmt::format("this server requires protocol version {}", wire::kProtocol));
  }
  if (!hello.cell().empty() && hello.cell() != settings_.cell) {
    return refuse(connection, "this is the cell " + settings_.cell);
  }
  if (master_ == nullptr) return send_elsewhere(connection, "this replica is not the master");
  if (!master_->ready()) {
    master_->client_waits();
    waiting_.emplace(connection->number(), hello);
    return;
  }
  answer_hello(connection, hello);
}

void Server::answer_hello(Connection* connection, const wire::Hello& hello) {
  connection->set_term(term_);
  if (is_of_proxy(hello)) return answer_proxy(connection, hello);
  const Login& rules = settings_.login;
  Asked asked{.session = SessionId(hello.session()),
              .password = hello.password(),
              .who = {{"ip", login::ip_id(connection->host_name())}},
              .user = {}};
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
      return refuse_login(connection, "credentials of a scheme that is not known, or malformed");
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
  const SessionId session = replica_.new_session_id();
  Bytes password = entropy_.bytes(Password::kBytes);
  if (!asked.user.empty()) {
    password = session_password_of(replica_.state().cell_secret(), session, asked.user, password);
  }
  const Duration lease = settings_.lease_beside(master_->sessions_beside(connection->route()));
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
  replica_.submit(std::move(request), alive_.guard(std::move(opened)));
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
  replica_.submit(std::move(request), alive_.guard(std::move(resumed)));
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
  log::info("chubby", "refused a client", {{"client", connection->peer()}, {"reason", reason}});
  wire::ServerMessage message;
  message.mutable_session_over()->set_reason(std::move(reason));
  connection->send(message);
  connection->finish();
}

// Says who is the master, if that is known here (CH-14).
void Server::send_elsewhere(Connection* connection, std::string reason) {
  wire::ServerMessage message;
  wire::Elsewhere& elsewhere = *message.mutable_elsewhere();
  elsewhere.set_reason(std::move(reason));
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

void Server::on_message(Connection* connection, wire::ClientMessage message) {
  const SessionId session = connection->session();
  // Its session has ended, or its master: the connection is about to be closed.
  if (master_ == nullptr || connection->term() != term_ || !master_->has(session)) return;
  switch (message.body_case()) {
    case wire::ClientMessage::kKeepAlive:
      return master_->on_keep_alive(session, message.keep_alive());
    case wire::ClientMessage::kCall:
      return master_->on_call(session, std::move(*message.mutable_call()));
    case wire::ClientMessage::kCancel:
      return master_->on_cancel(session, message.cancel().number());
    case wire::ClientMessage::kHello:
    case wire::ClientMessage::BODY_NOT_SET:
      return connection->fail("unexpected message");
  }
}

// What cannot be believed, or is another master's business, is not answered.
void Server::on_datagram(size_t socket, const env::Address& from, BytesView bytes) {
  const auto request = wire::open_request(bytes);
  if (!request || master_ == nullptr || !master_->ready() || request->message.epoch() != master_->epoch().value) return;
  const auto session = replica_.state().session(SessionId(request->message.session()));
  if (!session || !is_genuine(*request, session->password)) return;
  master_->on_lease_request(session->id, request->message.number(),
                            [this, socket, from, password = Bytes(session->password)](const wire::LeaseAnswer& answer) {
                              if (socket < sockets_.size()) (void)sockets_[socket]->send(from, seal(answer, password));
                            });
}

void Server::tick() {
  timer_ = executor_.schedule(kTick, alive_.guard([this] { tick(); }));
  turned_away_.clear();
  if (master_ != nullptr) master_->on_tick();
  if (!newcomers_.empty()) upkeep_.wake();
  proxy_links_.on_tick(kTick, settings_);
}

bool Server::close_silent_connections(Budget& budget) {
  const Instant late = clock_.now() - settings_.limits.hello_timeout;
  for (; !newcomers_.empty(); newcomers_.pop_front()) {
    if (budget.is_spent()) return false;
    budget.spend(cost::kItem);
    const auto found = connections_.find(newcomers_.front());
    if (found == connections_.end() || found->second->greeted()) continue;
    if (found->second->opened() >= late) break;
    found->second->fail("timed out waiting for the client's Hello message");
    budget.spend(2 * kSendCost);
  }
  return true;
}

ServerFigures Server::figures() const {
  return {.connections = connections_.size(),
          .plain_connections = plain_connections_,
          .waiting = waiting_.size(),
          .master = master_ != nullptr ? master_->figures() : MasterFigures()};
}

}  // namespace conclave::frontend::chubby
