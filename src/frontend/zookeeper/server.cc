#include "frontend/zookeeper/server.h"

#include <algorithm>
#include <ranges>

#include "base/log.h"
#include "base/probe.h"
#include "frontend/zookeeper/authentication.h"
#include "frontend/zookeeper/four_letter/four_letter_words.h"
#include "frontend/zookeeper/requests/changes_frame.h"

namespace conclave::frontend::zookeeper {
namespace {

constexpr Duration kSweepEvery = Duration::millis(250);

}  // namespace

Server::Server(env::Clock& clock, env::Executor& executor, env::Entropy& entropy, replica::ReplicaPort& replica,
               Settings settings)
    : hub_{.clock = clock,
           .executor = executor,
           .entropy = entropy,
           .replica = replica,
           .settings = std::move(settings),
           .delivery_host = *this},
      self_(std::make_shared<Server*>(this)),
      started_(clock.now()),
      flushing_(
          executor, "sending to ZooKeeper clients", [this](Budget& budget) { return flush_all(budget); },
          env::Lane::events),
      burying_(
          executor, "closing ZooKeeper connections", [this](Budget& budget) { return bury(budget); },
          env::Lane::events),
      sweeping_(executor, "checking ZooKeeper client timeouts", [this](Budget& budget) { return sweep(budget); }) {
  replica.add_observer(this);
}

Server::~Server() {
  *self_ = nullptr;
  hub_.replica.remove_observer(this);
  hub_.executor.cancel(sweep_timer_);
  if (hub_.delivery.is_busy()) hub_.replica.pause_applying(false);
}

Result<> Server::listen(env::Network& network, const std::vector<env::Address>& addresses) {
  for (const env::Address& address : addresses) {
    auto listener = network.listen(address, [self = std::weak_ptr(self_)](std::unique_ptr<env::Stream> stream) {
      if (const auto alive = self.lock(); alive && *alive != nullptr) (*alive)->accept(std::move(stream));
    });
    if (!listener) {
      listeners_.clear();
      return fail(listener.error().kind,
                  "cannot listen for ZooKeeper clients on " + to_string(address) + ": " + listener.error().message);
    }
    (*listener)->admit_operators();
    listeners_.push_back(std::move(*listener));
  }
  return {};
}

std::vector<env::Address> Server::addresses() const {
  std::vector<env::Address> out;
  for (const auto& listener : listeners_) out.push_back(listener->local());
  return out;
}

bool Server::is_full() const {
  const size_t limit = hub_.settings.limits.connections_max;
  return !hub_.buffers.has_room_for_connection() || (limit > 0 && connections_.size() - reserved_.size() >= limit) ||
         hub_.settings.lacks_descriptors();
}

bool Server::admit(const env::Address& peer, WatcherId number) {
  constexpr size_t kReservedConnections = 32;
  const Limits& limits = hub_.settings.limits;
  const auto known = per_address_.find(peer.host);
  const size_t here = known == per_address_.end() ? 0 : known->second.connections;
  const bool address_full = limits.connections_per_address_max > 0 && here >= limits.connections_per_address_max;
  if (address_full && !make_room(known->second.greeting)) return note_refusal(peer, address_full), false;
  if (!is_full()) return true;
  if (reserved_.size() >= kReservedConnections) {
    if (make_ordinary_room()) return true;
    if (!make_room(reserved_)) {
      note_refusal(peer, /*is_address_full=*/false);
      return false;
    }
  }
  reserved_.insert(number);
  return true;
}

bool Server::make_ordinary_room() {
  auto ordinary = with_deadline_ | std::views::filter([this](WatcherId one) { return !reserved_.contains(one); });
  return make_room(ordinary);
}

bool Server::admits_application(const Connection& connection) {
  if (!reserved_.contains(connection.number())) return true;
  if (!is_full() || make_ordinary_room()) {
    reserved_.erase(connection.number());
    return true;
  }
  note_refusal(connection.peer(), /*is_address_full=*/false);
  return false;
}

void Server::note_refusal(const env::Address& peer, bool is_address_full) {
  const bool lacks_memory = !hub_.buffers.has_room_for_connection();
  ++hub_.statistics.connections_rejected;
  if (const auto left_out = hub_.refusals.admit(Refusal::too_many, hub_.clock.now())) {
    log::warning("zookeeper",
                 is_address_full                     ? "too many connections from one address"
                 : lacks_memory                      ? "too many connections: memory.bytes is too low"
                 : hub_.settings.lacks_descriptors() ? "refused a client: too many open files"
                                                     : "too many connections",
                 {{"client", to_string(peer)},
                  {"max", is_address_full ? hub_.settings.limits.connections_per_address_max
                                          : connections_.size() - reserved_.size()},
                  {"left_out", *left_out}});
  }
}

// The oldest that has asked for nothing yet is closed: who holds connections open keeps nobody out who has a question.
template <class Numbers>
bool Server::make_room(Numbers& among) {
  for (const WatcherId number : among) {
    const auto found = connections_.find(number);
    if (found == connections_.end() || !found->second->is_greeting()) continue;
    found->second->close_now("this connection had not sent a request yet, and was closed to admit a new connection",
                             log::Level::info);
    return true;
  }
  return false;
}

void Server::accept(std::unique_ptr<env::Stream> stream, const state::Identities& proved) {
  if (!admit(stream->peer(), last_number_ + 1)) return;  // destroying the stream closes it
  const WatcherId number = ++last_number_;
  FromAddress& here = per_address_[stream->peer().host];
  ++here.connections;
  if (hub_.settings.limits.connections_per_address_max > 0) {
    std::erase_if(here.greeting, [this](WatcherId one) {
      const auto found = connections_.find(one);
      return found == connections_.end() || !found->second->is_greeting();
    });
    here.greeting.push_back(number);
  }
  auto connection =
      std::make_unique<Connection>(&hub_, static_cast<ConnectionHost*>(this), number, std::move(stream), proved);
  Connection* started = connection.get();
  connections_.emplace(number, std::move(connection));
  started->start();
}

ServerFigures Server::figures() const {
  ServerFigures figures{.connections = connections_.size(),
                        .closing = buried_.size(),
                        .sessions = sessions_.size(),
                        .local_sessions = hub_.local_sessions.size(),
                        .addresses = per_address_.size(),
                        .watches = hub_.watches.watch_count(),
                        .watchers = hub_.watches.watcher_count(),
                        .outstanding = hub_.statistics.outstanding};
  for (const auto& [number, connection] : connections_) {
    if (connection->is_closed()) ++figures.closing;
    figures.requests += connection->outstanding();
    figures.requests_most = std::max(figures.requests_most, connection->outstanding());
    figures.unread_bytes_most = std::max(figures.unread_bytes_most, connection->unread_bytes());
    figures.unsent_bytes_most = std::max(figures.unsent_bytes_most, connection->unsent_bytes());
  }
  for (const auto& connection : buried_) figures.requests += connection->outstanding();
  return figures;
}

template <class Which>
size_t Server::close_all(std::string_view reason, Which which) {
  const size_t before = silenced_.size();
  for (const auto& [number, connection] : connections_) {
    if (connection->is_closed() || !which(*connection)) continue;
    connection->silence();
    silenced_.emplace_back(number, reason);
  }
  hub_.jobs.charge(connections_.size() * cost::kStep);
  if (!silenced_.empty()) burying_.wake();
  return silenced_.size() - before;
}

void Server::stop() {
  listeners_.clear();
  close_all("the server is shutting down", [](const Connection&) { return true; });
}

void Server::continue_in_cell(Settings settings) {
  listeners_.clear();
  hub_.settings = std::move(settings);
  close_all("the ensemble has become a cell", [this](const Connection& connection) {
    if (!connection.is_established()) return false;
    const auto session = hub_.replica.state().session(connection.session());
    // A connection is assigned to its tenant when it is established.
    return !session || session->owner != hub_.replica.id() || hub_.settings.tenants != nullptr;
  });
}

std::optional<SeenClient> Server::client_of(SessionId session) const {
  const Connection* const connection = connection_of(session);
  if (connection == nullptr) return std::nullopt;
  return SeenClient{.peer = connection->peer(), .user = user_of(connection->identities())};
}

// --- the replica speaks

void Server::on_applied(const state::Applied& applied) {
  hub_.long_reads.on_applied(applied);
  hub_.delivery.on_applied(applied);
  if (!hub_.followers.empty()) tell_followers(applied);
  for (const SessionId id : applied.closed_sessions) {
    Connection* connection = connection_of(id);
    // One that asked for this itself still has its reply to get.
    if (connection != nullptr && !connection->is_closing_session()) connection->finish_expired();
  }
  for (const state::MoveSessionTxn& moved : applied.moved_sessions) {
    // Its client has gone, and we do not know it yet: half-open, or what it sent is still on its way. A connection that
    // the session moves to is established only behind this.
    // Or it asked for the end of the session, which has begun (S3), and still has its reply to get.
    Connection* connection = connection_of(moved.id);
    if (connection != nullptr && !connection->is_closing_session()) {
      connection->close_now("the session moved to another replica", log::Level::info);
    }
  }
}

// Unless the node's access list hides the event (CVE-2024-23944).
void Server::tell_watcher(WatcherId watcher, BytesView frame, const state::Acl& acl) {
  Connection* const connection = find_watcher(connections_, watcher);
  if (connection == nullptr) return;
  if (!hub_.replica.state().permitted(acl, state::kRead, hub_.rights_of(connection->identities()))) {
    ++hub_.statistics.watch_events_hidden;
    return;
  }
  ++hub_.statistics.watch_events;
  if (!hub_.delivery.is_busy()) return connection->send_event(frame);
  if (connection->gather_event(frame)) gathering_.push_back(watcher);
}

void Server::pause_applying(bool is_paused) {
  hub_.replica.pause_applying(is_paused);
  if (is_paused || gathering_.empty()) return;
  gathered_ = gathering_.size();
  flushing_.wake();
}

// The frames show the state after this transaction, so they cannot wait for memory. A follower that is closed reads its
// subtree again.
void Server::tell_followers(const state::Applied& applied) {
  size_t bytes = 0;
  for (const auto& [number, changed] : hub_.followers.concerned(applied)) {
    Connection& connection = *connections_.at(number);
    if (!connection.is_established()) continue;
    if (bytes > hub_.buffers.unsent_bytes_max()) {
      connection.close_now(
          "the changes queued for clients that subscribe to a subtree, such as mirrors, exceed the limit "
          "clients.long_answers_bytes_max",
          log::Level::info);
      continue;
    }
    hub_.delivery.catch_up(number);
    const Bytes frame = changes_frame(changed, hub_.replica.state(), hub_.rights_of(connection.identities()),
                                      connection.marks_ephemerals());
    if (!frame.empty()) connection.send_event(frame);
    bytes += frame.size();
    hub_.jobs.charge(changed.size() * cost::kUpdate + frame.size() * cost::kByte);
  }
}

Connection* Server::connection_of(SessionId session) const {
  const auto found = sessions_.find(session);
  return found != sessions_.end() && found->second->is_established() ? found->second : nullptr;
}

// What fired in between cannot be told from two states alone, so do as ZooKeeper's followers do after a snapshot: let
// the clients come again and tell us, with setWatches, what they have seen.
void Server::on_state_replaced() {
  const size_t closed = close_all("the replica loaded a peer's snapshot", [this](const Connection& connection) {
    if (!connection.is_established()) return false;
    const WatcherId number = connection.number();
    if (connection.is_answering() || hub_.watches.watch_count(number) > 0 || hub_.followers.has(number)) return true;
    const auto session = hub_.replica.state().session(connection.session());
    return !connection.is_local() && (!session || session->owner != hub_.replica.id());
  });
  if (closed > 0) {
    CONCLAVE_PROBE("zookeeper.watches-dropped-for-a-snapshot");
    log::info("zookeeper",
              "closed the client connections that had watches, because this replica's state was replaced by a snapshot",
              {{"connections", closed}});
  }
}

void Server::on_serving_changed(bool serving) {
  // Read-only clients look for a replica that serves again; all others for one that still does.
  const size_t closed = close_all(serving ? "read-only mode has ended" : "this replica has stopped serving clients",
                                  [serving](Connection& connection) {
                                    if (serving) return connection.is_read_only();
                                    return !connection.is_parting() && !connection.waits_for_master();
                                  });
  if (closed > 0) {
    log::info("zookeeper",
              serving ? "closed read-only connections: read-only mode ended"
                      : "closed client connections because this replica stopped serving requests",
              {{"connections", closed}});
  }
}

void Server::on_touches_confirmed(uint64_t batch, std::span<const SessionId> except) {
  hub_.confirmed_batch = batch;
  hub_.unconfirmed_sessions.assign(except.begin(), except.end());
  if (withholding_.empty()) return;
  gathering_.insert(gathering_.begin(), withholding_.begin(), withholding_.end());
  gathered_ += withholding_.size();
  withholding_.clear();
  flushing_.wake();
}

// --- the connections speak

void Server::holds_session(Connection* connection) {
  Connection*& holder = sessions_[connection->session()];
  Connection* before = std::exchange(holder, connection);
  if (before != nullptr && before != connection && !before->is_closed()) {
    before->close_now("the client reconnected on another connection");
  }
}

void Server::gone(Connection* connection) {
  if (const auto held = sessions_.find(connection->session()); held != sessions_.end() && held->second == connection) {
    sessions_.erase(held);
  }
  withholding_.erase(connection->number());
  reserved_.erase(connection->number());
  const auto at = per_address_.find(connection->peer().host);
  if (--at->second.connections == 0) per_address_.erase(at);
  const auto self = connections_.find(connection->number());
  buried_.push_back(std::move(self->second));
  connections_.erase(self);
  burying_.wake();
}

void Server::needs_flush(Connection* connection) {
  if (to_flush_.empty()) flushing_.wake();
  to_flush_.push_back(connection);
}

void Server::has_deadline(Connection* connection) {
  with_deadline_.insert(connection->number());
  sweep_later();
}

// A replica outside of its cell has an old tree or none, and nothing that its clients could wait for. One that
// waits for a new cell serves its empty tree, as a new ZooKeeper server does.
bool Server::read_only_mode() const {
  if (!hub_.settings.read_only_mode_enabled || hub_.replica.serving() || hub_.replica.healing()) return false;
  const replica::Status status = hub_.replica.status();
  return (!status.outside || status.bootstrapping) && !status.witness && !status.is_withdrawn;
}

Bytes Server::report(std::string_view word) {
  return report_of(word, {.hub = hub_,
                          .connections = connections_,
                          .addresses = addresses(),
                          .started = started_,
                          .read_only = read_only_mode()});
}

std::unique_ptr<LongAnswer> Server::four_letter_word(std::string_view word, BytesView argument,
                                                     const Connection& asked) {
  return answer_four_letter_word(word, ServerView{.hub = hub_,
                                                  .connections = connections_,
                                                  .addresses = addresses(),
                                                  .started = started_,
                                                  .read_only = read_only_mode(),
                                                  .encrypted = asked.is_encrypted(),
                                                  .argument = argument,
                                                  .subject = asked.certified_subject()});
}

// --- turns and timers

env::Progress Server::flush_all(Budget& budget) {
  while ((!to_flush_.empty() || gathered_ > 0) && !budget.is_spent()) {
    if (to_flush_.empty()) {
      if (Connection* const connection = find_watcher(connections_, gathering_.front())) connection->ask_for_flush();
      gathering_.pop_front();
      --gathered_;
      budget.spend(cost::kItem);
      continue;
    }
    if (to_flush_.size() > 6) Connection::prefetch_for_flush(*to_flush_[2], *to_flush_[4], *to_flush_[6]);
    Connection* const connection = to_flush_.front();
    to_flush_.pop_front();
    const size_t bytes = connection->flush_as_asked();
    // TLS encrypts each frame by itself. Without it, the buffer is only handed over.
    budget.spend(2 * cost::kUpdate + (connection->is_encrypted() ? bytes * 4 * cost::kByte : 0));
  }
  return env::done_if(to_flush_.empty() && gathered_ == 0);
}

env::Progress Server::bury(Budget& budget) {
  constexpr size_t kCloseSocket = 20 * cost::kUpdate;
  while (!budget.is_spent()) {
    if (!buried_.empty()) {
      if (buried_.front()->has_asked_for_flush()) flush_all(budget);
      if (buried_.front()->has_asked_for_flush()) break;
      buried_.pop_front();
      budget.spend(kCloseSocket);
    } else if (!silenced_.empty()) {
      const auto [number, reason] = silenced_.front();
      silenced_.pop_front();
      if (const auto found = connections_.find(number); found != connections_.end()) found->second->close_now(reason);
      budget.spend(cost::kItem);
    } else {
      return env::Progress::done;
    }
  }
  return env::Progress::more;
}

void Server::sweep_later() {
  if (sweep_timer_ != 0) return;
  sweep_timer_ = hub_.executor.schedule(kSweepEvery, [this] {  // cancelled when we are destroyed
    sweep_timer_ = 0;
    sweeping_.wake();
  });
}

env::Progress Server::sweep(Budget& budget) {
  const Instant now = hub_.clock.now();
  for (auto next = with_deadline_.upper_bound(swept_); next != with_deadline_.end();
       next = with_deadline_.upper_bound(swept_)) {
    if (budget.is_spent()) return env::Progress::more;
    budget.spend(2 * cost::kItem);
    swept_ = *next;
    const auto found = connections_.find(swept_);
    if (found == connections_.end() || !found->second->check_deadlines(now)) with_deadline_.erase(swept_);
  }
  const bool has_expired_all = hub_.local_sessions.expire(now, budget, [this](SessionId id) {
    if (Connection* connection = connection_of(id)) connection->finish_expired();
  });
  if (!has_expired_all) return env::Progress::more;
  swept_ = 0;
  if (hub_.settings.read_only_mode_enabled && !hub_.replica.serving() && !read_only_mode()) {
    // The replica was waiting for a new cell, and has learned that the cell exists without it.
    close_all("read-only mode has ended", [](const Connection& connection) { return connection.is_read_only(); });
  }
  if (!with_deadline_.empty() || hub_.local_sessions.size() > 0) sweep_later();
  return env::Progress::done;
}

}  // namespace conclave::frontend::zookeeper
