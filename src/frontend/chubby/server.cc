#include "frontend/chubby/server.h"

#include <fmt/format.h>

#include "base/log.h"
#include "frontend/chubby/costs.h"
#include "wire/chubby/datagram.h"
#include "wire/chubby/relay.h"

namespace conclave::frontend::chubby {
namespace {

constexpr Duration kTick = Duration::millis(50);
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

void Server::forward_through(env::PeerNetwork& peers, bool requires_tls) {
  tunnels_.emplace(executor_, peers, entropy_, [this, requires_tls](std::unique_ptr<env::Stream> stream) {
    if (!listeners_.empty() && (stream->encrypted() || !requires_tls)) accept(std::move(stream));
  });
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
  if (const auto left_out = too_many_lines_.admit(clock_.now())) {
    log::warning("chubby",
                 max < settings_.limits.connections_max ? "too many connections: the memory limit is reached"
                                                        : "too many connections: chubby.connections_max is reached",
                 {{"client", env::to_string(stream->peer())}, {"max", max}, {"left_out", *left_out}});
  }
  if (turned_away_.size() >= kTurnedAwayMax) return;
  wire::ServerMessage message;
  message.mutable_elsewhere()->set_reason(fmt::format("the server has reached its limit of {} connections", max));
  stream->write(wire::frame_of(message));
  stream->close_after_writes();
  turned_away_.push_back(std::move(stream));
}

void Server::log_failure(const Connection& connection, std::string_view reason) {
  if (const auto left_out = failure_lines_.admit(clock_.now())) {
    log::warning("chubby", "closed a connection",
                 {{"client", connection.peer()},
                  {"session", to_string(connection.session())},
                  {"reason", reason},
                  {"left_out", *left_out}});
  }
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
  if (buried_.size() == 1)
    executor_.post(alive_.guard([this] {
      for (const auto& buried : buried_) forwardings_.erase(buried->number());
      buried_.clear();
    }));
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
  members_.invalidate();
  if (epoch) {
    master_ = std::make_unique<Master>(clock_, executor_, replica_, settings_, unsettled_, calls_, *epoch,
                                       [this] { upkeep_.wake(); });
  }
  proxy_links_.finish_all();
  next_dismissed_ = 0;
  upkeep_.wake();
}

void Server::on_role(const replica::RoleReport& report) {
  if (tunnels_) tunnels_->keep_only(report.master);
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
    if (waiting_.contains(next->first) || forwardings_.contains(next->first)) continue;
    send_elsewhere(connection, "the master has changed");
    budget.spend(2 * kSendCost);
  }
  next_dismissed_.reset();
  return true;
}

bool Server::answer_waiting(Budget& budget) {
  for (; !waiting_.empty() && (master_ == nullptr || has_room_for_handshake()); budget.spend(kSubmitCost + kSendCost)) {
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

void Server::on_message(Connection* connection, wire::ClientMessage message) {
  const SessionId session = connection->session();
  // Its session has ended, or its master: the connection is about to be closed.
  if (master_ == nullptr || connection->term() != term_ || !master_->has(session)) return;
  switch (message.body_case()) {
    case wire::ClientMessage::kKeepAlive:
      master_->on_keep_alive(session, message.keep_alive());
      if (const auto update = members_.update_for(*connection)) connection->send(*update);
      return;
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
  proxy_links_.update_members(members_);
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
          .forwarded = forwardings_.size(),
          .master = master_ != nullptr ? master_->figures() : MasterFigures()};
}

}  // namespace conclave::frontend::chubby
