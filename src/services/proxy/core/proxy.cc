#include "services/proxy/core/proxy.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "services/proxy/core/cachers.h"
#include "services/proxy/core/calls.h"
#include "services/proxy/core/framed_stream.h"
#include "services/proxy/core/handshake_window.h"
#include "services/proxy/core/leases.h"
#include "services/proxy/core/shared_cache.h"

namespace conclave::proxy {
namespace {

constexpr Duration kTick = Duration::millis(100);
// Clients wait so long for a new master. They give up on a Hello after two seconds.
constexpr Duration kElection = Duration::millis(1'500);
// While no handshake waits, so many stranded clients are sent on in each tick, and one for each that is welcomed.
constexpr size_t kStrandedEachTick = 100;

}  // namespace

class Proxy::Client final : private env::ClientHoldings, public FramedStream {
 public:
  Client(Proxy* proxy, uint64_t order, std::unique_ptr<env::Stream> stream)
      : FramedStream(proxy->buffers_.track(std::move(stream), *this), wire::kClientFrameBytesMax),
        number(order),
        opened(proxy->clock_.now()),
        proxy_(proxy) {}

  const uint64_t number;
  Instant opened;                              // or recalled
  std::unique_ptr<wire::ClientMessage> hello;  // until it is answered
  bool greeted = false;                        // its Hello has come
  bool welcomed = false;
  bool stays = false;
  bool is_recalled = false;  // it was sent Again, and is not welcomed yet
  uint32_t lease_ms = 0;
  std::optional<uint32_t> members_version;  // that it has; nothing: it does not follow changes
  ClientId id = 0;                          // 0: the master does not know of it, or no longer

 private:
  size_t held_bytes() const override { return pending_bytes(); }
  std::optional<size_t> expected_bytes() const override { return pending_bytes(); }
  size_t queued_bytes() const override { return 0; }
  void on_message(BytesView message) override { proxy_->on_message(*this, message); }
  void on_end(const std::string&) override { proxy_->on_end(*this); }

  Proxy* proxy_;
};

// What is good for one link.
struct Proxy::Relaying {
  Relaying(Proxy& proxy, uint64_t linked_epoch, Duration lease)
      : epoch(linked_epoch),
        usual_lease(lease),
        confirmed(proxy.clock_.now()),
        cache(proxy.settings_.cache_bytes_max),
        leases(proxy.clock_, proxy.executor_, proxy, proxy.figures_, epoch, lease),
        calls(proxy.executor_, proxy, cache, cachers, proxy.figures_, epoch) {}

  const uint64_t epoch;
  const Duration usual_lease;
  Instant confirmed;  // when the master last showed that it is the master
  absl::btree_map<ClientId, Client*> clients;
  ClientId last_id = 0;
  HandshakeWindow handshakes;  // until the master's Welcome
  HandshakeWindow returns;     // of recalled clients, until their first KeepAlive
  SharedCache cache;
  Cachers cachers;
  Leases leases;
  Calls calls;
};

Proxy::Proxy(const Surroundings& around, Settings settings)
    : clock_(around.clock),
      executor_(around.executor),
      settings_(std::move(settings)),
      uplink_(around.clock, around.executor, around.network, settings_, around.entropy.u64(), *this),
      unlinked_since_(around.clock.now()),
      timer_(around.executor),
      job_(
          around.executor, "proxy client handshakes", [this](Budget& budget) { return answer_waiting(budget); },
          env::Lane::events) {}

Proxy::~Proxy() = default;

// Datagrams have the port of the streams.
Result<> Proxy::listen(env::Network& network) {
  for (const env::Address& address : settings_.listen) {
    const auto refuse = [&](const Error& why) {
      listeners_.clear();
      sockets_.clear();
      return fail(why.kind, fmt::format("cannot listen on {}: {}", env::to_string(address), why.message));
    };
    auto listener = network.listen(
        address, alive_.guard([this](std::unique_ptr<env::Stream> stream) { accept(std::move(stream)); }));
    if (!listener) return refuse(listener.error());
    auto receive = [this, place = sockets_.size()](const env::Address& from, BytesView bytes) {
      if (relaying_ == nullptr) return;
      relaying_->leases.on_datagram(
          bytes, [this, place, from](const Bytes& answer) { (void)sockets_[place]->send(from, answer); });
    };
    auto socket = network.open_datagrams({.host = address.host, .port = (*listener)->local().port}, std::move(receive));
    if (!socket) return refuse(socket.error());
    listeners_.push_back(*std::move(listener));
    sockets_.push_back(*std::move(socket));
  }
  uplink_.start();
  tick();
  return {};
}

std::vector<env::Address> Proxy::addresses() const {
  std::vector<env::Address> out;
  out.reserve(listeners_.size());
  for (const auto& listener : listeners_) out.push_back(listener->local());
  return out;
}

void Proxy::stop() {
  relaying_.reset();
  uplink_.stop();
  listeners_.clear();
  sockets_.clear();
  for (const auto& [number, client] : clients_) {
    client->id = 0;
    send_elsewhere(*client, "this proxy is shutting down");
  }
}

size_t Proxy::cache_bytes() const {
  return relaying_ == nullptr ? 0 : relaying_->cache.bytes();
}

void Proxy::tick() {
  timer_.arm(kTick, [this] { tick(); });
  const Instant now = clock_.now();
  for (; !newcomers_.empty(); newcomers_.pop_front()) {
    const auto client = clients_.find(newcomers_.front());
    if (client == clients_.end() || client->second->greeted) continue;
    if (now - client->second->opened < settings_.hello_timeout) break;
    expel(*client->second, "timed out waiting for the client's Hello message");
  }
  if (relaying_ != nullptr) {
    relaying_->handshakes.forget_slow_ones(now);
    relaying_->returns.forget_slow_ones(now);
    if (waiting_.empty() && relaying_->handshakes.has_room()) send_stranded_elsewhere(kStrandedEachTick);
    relaying_->calls.on_tick();
  }
  if (!waiting_.empty() || !returning_.empty() || !stranded_.empty()) job_.run_now();
}

// Returns whether a client no longer waits for a link. One that was recalled has a third of its lease for that.
bool Proxy::has_given_up(uint32_t lease_ms) const {
  const Duration patience = std::max(kElection, Duration::millis(lease_ms) / 3);
  return relaying_ == nullptr && (clock_.now() - unlinked_since_ >= patience || uplink_.refusing_master());
}

// New sessions go last, because they have no lease to lose. Of the others the latest goes first: in a long queue, the
// earliest are about to give up, and the master's work for them would be wasted.
void Proxy::add_waiting(const Client& client) {
  client.hello->hello().session() == 0 ? waiting_.push_front(client.number) : waiting_.push_back(client.number);
}

// Where thousands of clients share a busy machine, more Welcomes would only delay the leases of the clients that are in
// the greatest hurry. Clients that hang look the same, so only a lease that is longer than usual is held back, and for
// at most half of what a new master grants.
bool Proxy::is_held_back(uint32_t lease_ms) const {
  const Duration lease = Duration::millis(lease_ms);
  if (relaying_ == nullptr || relaying_->epoch == former_epoch_ || lease <= relaying_->usual_lease) return false;
  return !relaying_->returns.has_room() && clock_.now() - former_confirmed_ < lease / 2;
}

// Returns a client whose Hello can be answered now. New connections give up sooner, but must not starve the others.
std::optional<uint64_t> Proxy::next_waiting() {
  const auto is_due = [this](uint32_t lease_ms) {
    return relaying_ != nullptr ? relaying_->handshakes.has_room() : has_given_up(lease_ms);
  };
  const bool may_return = !returning_.empty() && !is_held_back(returning_.begin()->first);
  const bool is_turn_of_new = relaying_ == nullptr || relaying_->last_id % 2 == 0 || !may_return;
  if (!waiting_.empty() && is_turn_of_new && is_due(0)) {
    const uint64_t number = waiting_.back();
    waiting_.pop_back();
    return number;
  }
  if (!may_return || !is_due(returning_.begin()->first)) return std::nullopt;
  return returning_.extract(returning_.begin()).value().second;
}

env::Progress Proxy::answer_waiting(Budget& budget) {
  for (; !to_recall_.empty(); to_recall_.pop_front(), budget.spend(kSendCost)) {
    if (budget.is_spent()) return env::Progress::more;
    if (const auto client = clients_.find(to_recall_.front()); client != clients_.end()) recall(*client->second);
  }
  for (; !stranded_.empty() && has_given_up(); budget.spend(2 * kSendCost)) {
    if (budget.is_spent()) return env::Progress::more;
    send_stranded_elsewhere(1);
  }
  for (; !budget.is_spent(); budget.spend(kSendCost)) {
    const auto number = next_waiting();
    if (!number) return env::Progress::done;
    const auto client = clients_.find(*number);
    if (client == clients_.end() || !client->second->is_open()) continue;
    relaying_ != nullptr ? introduce(*client->second) : turn_away(*client->second);
  }
  return env::Progress::more;
}

// --- clients speak

void Proxy::accept(std::unique_ptr<env::Stream> stream) {
  const uint64_t number = ++last_number_;
  Client& client = *(clients_[number] = std::make_unique<Client>(this, number, std::move(stream)));
  newcomers_.push_back(number);
  client.start();
  if (clients_.size() <= settings_.connections_max) return;
  ++figures_.turned_away;
  send_elsewhere(client,
                 fmt::format("limit reached: {} connections are open at this proxy", settings_.connections_max));
}

void Proxy::on_message(Client& client, BytesView bytes) {
  auto message = wire::decode_client_message(bytes);
  if (!message) return expel(client, message.error().message);
  if (client.is_recalled && !client.greeted && !message->has_hello()) return;  // It was sent before Again arrived.
  if (message->has_hello() ? client.greeted : !client.welcomed) {
    return expel(client, "the client repeated the Hello handshake, or sent a request before the handshake completed");
  }
  if (message->has_hello()) return on_hello(client, *std::move(message));
  if (client.id == 0) return;  // stranded
  if (message->has_keep_alive()) return on_keep_alive(client, message->keep_alive());
  if (uplink_.unsent_bytes() > settings_.unsent_bytes_max) {
    return send_elsewhere(client, "this proxy is overloaded: its send buffer to the master is full");
  }
  if (message->has_call()) return relaying_->calls.on_call(client.id, *std::move(message));
  relay(client.id, *message);
}

void Proxy::on_hello(Client& client, wire::ClientMessage message) {
  client.greeted = true;
  client.stream().keep();
  client.hello = std::make_unique<wire::ClientMessage>(std::move(message));
  client.stays = client.hello->hello().stays();
  if (client.is_recalled) {
    returning_.emplace(client.lease_ms, client.number);
  } else {
    add_waiting(client);
  }
  job_.run_now();
}

void Proxy::recall(Client& client) {
  // If the former master has hung, the next one may have begun long ago, and much of the lease that it granted is gone.
  const bool is_lease_fresh = clock_.now() - former_confirmed_ < Duration::millis(client.lease_ms) / 6;
  wire::ServerMessage message;
  message.mutable_again()->set_epoch(relaying_ != nullptr && is_lease_fresh ? relaying_->epoch : 0);
  client.write(wire::frame_of(message));
  client.is_recalled = true;
  client.greeted = client.welcomed = false;
  client.opened = clock_.now();
  newcomers_.push_back(client.number);
}

void Proxy::introduce(Client& client) {
  client.id = ++relaying_->last_id;
  relaying_->clients.emplace(client.id, &client);
  relaying_->handshakes.begin(client.id, clock_.now());
  if (client.is_recalled) relaying_->returns.begin(client.id, clock_.now());
  const env::Stream& stream = client.stream();
  wire::FromProxy message;
  wire::Accepted& accepted = *message.mutable_accepted();
  accepted.set_client(client.id);
  accepted.set_host(stream.peer().host);
  accepted.set_port(stream.peer().port);
  accepted.set_encrypted(stream.encrypted());
  accepted.set_subject(stream.certified_subject());
  to_master(message);
  relay(client.id, *client.hello);
}

void Proxy::on_keep_alive(Client& client, const wire::KeepAlive& keep_alive) {
  relaying_->returns.succeed(client.id, clock_.now());
  if (!returning_.empty()) job_.wake();
  const auto dropped = relaying_->leases.on_keep_alive(client.id, keep_alive);
  if (!dropped) return expel(client, dropped.error().message);
  for (const std::string& path : *dropped) {
    if (relaying_->cachers.acknowledged(client.id, path)) tell_dropped(path);
  }
  if (client.members_version && client.members_version != uplink_.members_version()) {
    client.members_version = uplink_.members_version();
    to_client(client.id, uplink_.members_frame());
  }
}

void Proxy::turn_away(Client& client) {
  ++figures_.turned_away;
  send_elsewhere(client, "this proxy is not connected to a master (" + uplink_.trouble() + ")");
}

void Proxy::send_stranded_elsewhere(size_t most) {
  for (; most > 0 && !stranded_.empty(); stranded_.pop_front()) {
    const auto client = clients_.find(stranded_.front());
    if (client == clients_.end()) continue;
    send_elsewhere(*client->second, "this proxy has lost its connection to the master");
    --most;
  }
}

void Proxy::send_elsewhere(Client& client, std::string reason) {
  wire::ServerMessage message;
  wire::Elsewhere& elsewhere = *message.mutable_elsewhere();
  elsewhere.set_reason(std::move(reason));
  if (const auto& master = uplink_.refusing_master()) {
    elsewhere.set_master_host(master->host);
    elsewhere.set_master_port(master->port);
  }
  client.write(wire::frame_of(message));
  client.finish();
}

void Proxy::expel(Client& client, const std::string& reason) {
  if (const auto left_out = expulsion_lines_.admit(clock_.now())) {
    log::warning("proxy", "closed a connection",
                 {{"client", env::to_string(client.stream().peer())}, {"reason", reason}, {"left_out", *left_out}});
  }
  client.fail(reason);
}

// A part may be sending to it, so the parts hear of it later.
void Proxy::on_end(Client& client) {
  ended_.push_back(client.number);
  if (ended_.size() == 1) executor_.post(alive_.guard([this] { bury_ended(); }));
}

void Proxy::bury_ended() {
  for (const uint64_t number : std::exchange(ended_, {})) {
    if (const ClientId id = clients_.at(number)->id; id != 0) {
      wire::FromProxy message;
      message.mutable_disconnected()->set_client(id);
      to_master(message);
      disconnect(id);
    }
    clients_.erase(number);
  }
}

// One answer may be longer than the limit: what counts is what was left unread before it.
void Proxy::to_client(ClientId client, Bytes frame) {
  const auto known = relaying_->clients.find(client);
  if (known == relaying_->clients.end() || !known->second->is_open()) return;
  if (known->second->stream().unsent_bytes() > settings_.unsent_bytes_max) {
    return expel(*known->second, "the client is not reading its replies");
  }
  known->second->write(std::move(frame));
}

// --- the master speaks

void Proxy::on_linked(uint64_t epoch, Duration lease) {
  ++figures_.links;
  relaying_ = std::make_unique<Relaying>(*this, epoch, lease);
  job_.run_now();
  send_stranded_elsewhere(kStrandedEachTick);
}

void Proxy::on_unlinked() {
  unlinked_since_ = clock_.now();
  const std::unique_ptr<Relaying> former = std::move(relaying_);
  former_epoch_ = former->epoch;
  former_confirmed_ = former->confirmed;
  std::vector<std::pair<uint32_t, uint64_t>> by_lease;  // the shortest has least time to come back
  by_lease.reserve(former->clients.size());
  for (const auto& [id, client] : former->clients) {
    client->id = 0;
    if (!client->welcomed) {
      add_waiting(*client);  // The next master gets its Hello.
    } else if (client->stays) {
      to_recall_.push_back(client->number);
    } else {
      by_lease.emplace_back(client->lease_ms, client->number);
    }
  }
  std::ranges::sort(by_lease);
  for (const auto& [lease_ms, number] : by_lease) stranded_.push_back(number);
  job_.wake();
}

Result<> Proxy::on_master(wire::FromMaster message) {
  switch (message.body_case()) {
    case wire::FromMaster::kRelayed:
      return on_relayed(message.relayed().client(), std::move(*message.mutable_relayed()->mutable_frame()));
    case wire::FromMaster::kDisconnected:
      disconnect(message.disconnected().client());
      break;
    case wire::FromMaster::kIdentified:
      relaying_->calls.on_identified(message.identified());
      break;
    case wire::FromMaster::kRenewed:
      relaying_->confirmed = clock_.now();
      return relaying_->leases.on_renewed(message.renewed());
    case wire::FromMaster::kCacheable:
      relaying_->calls.on_cacheable(std::move(*message.mutable_cacheable()));
      break;
    case wire::FromMaster::kDrop:
      on_drop(message.drop().path());
      break;
    case wire::FromMaster::kReleased:
      disconnect(message.released().client());  // so that it caches nothing more
      for (const std::string& path : relaying_->cachers.released(message.released().client())) tell_dropped(path);
      break;
    case wire::FromMaster::BODY_NOT_SET:
      break;
  }
  return {};
}

Result<> Proxy::on_relayed(ClientId id, Bytes frame) {
  const auto message = wire::decode_server_message(BytesView(frame).substr(std::min(frame.size(), kFrameLengthBytes)));
  if (!message) return std::unexpected(message.error());
  // The master's answer to a KeepAlive is no lease here: it only brings notices.
  if (message->has_keep_alive()) {
    for (const wire::Notice& notice : message->keep_alive().notices()) relaying_->leases.pass_on(id, notice);
    return {};
  }
  to_client(id, std::move(frame));
  if (message->has_reply()) relaying_->calls.on_reply(id, message->reply());
  const auto known = relaying_->clients.find(id);
  if (!message->has_welcome() || known == relaying_->clients.end()) return {};
  Client& client = *known->second;
  if (std::exchange(client.welcomed, true))
    return fail(ErrorKind::invalid_argument, "the master answered a client's handshake twice");
  client.lease_ms = message->welcome().lease_ms();
  uplink_.serve_lease(Duration::millis(client.lease_ms));
  ++figures_.sessions;
  client.is_recalled = false;
  relaying_->handshakes.succeed(id, clock_.now());
  if (waiting_.empty()) send_stranded_elsewhere(1);
  if (!waiting_.empty() || !returning_.empty()) job_.wake();
  relaying_->leases.welcomed(id, message->welcome());
  if (client.hello->hello().learns_members()) client.members_version = uplink_.members_version();
  relaying_->calls.welcomed(id, std::exchange(client.hello, nullptr)->hello());
  return {};
}

void Proxy::on_drop(const std::string& path) {
  ++figures_.drops;
  relaying_->cache.drop(path);
  const std::vector<ClientId> clients = relaying_->cachers.invalidate(path);
  relaying_->leases.invalidate(clients, path);
  if (clients.empty() || CONCLAVE_PLANT(proxy_acknowledges_early)) tell_dropped(path);
}

void Proxy::tell_dropped(const std::string& path) {
  wire::FromProxy message;
  message.mutable_dropped()->set_path(path);
  to_master(message);
}

// What it may have cached is remembered until the master releases it (Y2).
void Proxy::disconnect(ClientId id) {
  const auto known = relaying_->clients.extract(id);
  if (known.empty()) return;
  known.mapped()->id = 0;
  known.mapped()->finish();
  relaying_->handshakes.end(id, clock_.now());
  relaying_->returns.end(id, clock_.now());
  if (!waiting_.empty() || !returning_.empty()) job_.wake();
  relaying_->leases.forget(id);
  relaying_->calls.forget(id);
}

}  // namespace conclave::proxy
