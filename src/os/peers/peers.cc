#include "os/peers/peers.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/codec/text.h"
#include "base/log.h"
#include "base/server_number.h"
#include "os/peers/succession.h"

namespace conclave::os {
namespace {

// Their sockets come out of the reserve (open_files.h).
constexpr NewcomerLimits kNewcomers = {.in_all = 64, .per_address = 32};
constexpr Duration kLasting = Duration::seconds(1);
constexpr Duration kStrangersLogPause = Duration::seconds(1);  // they choose what their lines say
constexpr const char* kNumbers =
    "a server's id comes from the file myid in dataDir (zoo.cfg) or replica.id (conclave.toml)";

}  // namespace

Peers::Peers(Loop& loop, Network& network, uint64_t incarnation, PeerOptions options)
    : loop_(loop),
      network_(network),
      incarnation_(incarnation),
      options_(std::move(options)),
      random_(incarnation),
      newcomers_(std::make_shared<Newcomers>(kNewcomers, "the peer port")) {}

Peers::~Peers() {
  *alive_ = false;
}

Result<std::unique_ptr<Peers>> Peers::create(Loop& loop, Network& network, uint64_t incarnation, PeerOptions options) {
  if (options.self == ReplicaId()) return fail(ErrorKind::invalid_argument, "replica id 0 is not allowed");
  std::unique_ptr<Peers> peers(new Peers(loop, network, incarnation, std::move(options)));
  // GCC 16 wrongly reports that the temporary vector frees a pointer past its only element.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wfree-nonheap-object"
  auto addresses = network.local_addresses({peers->options_.listen});
#pragma GCC diagnostic pop
  if (!addresses) return std::unexpected(addresses.error());
  for (env::Address& address : *addresses) {
    if (!peers->listeners_.empty()) address.port = peers->local().port;  // the one that was free
    auto listener = network.listen(
        address,
        TcpOptions{.dead_after = peers->options_.dead_after, .may_use_reserve = true, .newcomers = peers->newcomers_},
        [raw = peers.get()](auto stream) { raw->accept(std::move(stream)); });
    if (!listener && listener.error().kind == ErrorKind::io) {  // it may be the address of another machine
      return fail(ErrorKind::io, listener.error().message + ", where replica " + name_of(peers->options_.self) +
                                     " is configured to listen; " + kNumbers);
    }
    if (!listener) return std::unexpected(listener.error());
    peers->listeners_.push_back(std::move(*listener));
  }
  return peers;
}

void Peers::start() {
  started_ = true;
  for (const auto& [id, peer] : peers_) dial_later(id, Duration{0});
  knock_at_all();
}

void Peers::set_peers(env::PeerTable table) {
  members_ = table.version;
  if (const auto self = table.replicas.extract(options_.self); !self.empty()) own_ = self.mapped();
  std::vector<ReplicaId> parted;
  for (auto& [id, peer] : peers_) {
    if (!table.replicas.contains(id) && peer.let_in_by <= members_) parted.push_back(id);
  }
  for (const ReplicaId id : parted) {
    log::info("os", "disconnecting from a replica that is no longer a member",
              {{"peer", name_of(id)}, {"members", members_}});
    take_down(id);
    peers_.erase(id);
  }
  for (auto& [id, address] : table.replicas) {
    Peer& peer = peers_[id];
    peer.let_in_by = 0;
    if (address.port != 0 && std::exchange(peer.address, std::move(address)) != peer.address)
      peer.backoff = Duration{0};
    if (started_) dial_later(id, Duration{0});
  }
}

void Peers::also_at(ReplicaId peer, env::Address address) {
  if (const auto it = peers_.find(peer); it != peers_.end()) it->second.also_at = std::move(address);
}

bool Peers::connected(ReplicaId id) const {
  const auto it = peers_.find(id);
  return it != peers_.end() && it->second.link != nullptr;
}

void Peers::disconnect(ReplicaId peer) {
  if (!connected(peer)) return;
  take_down(peer);
  dial_later(peer, options_.backoff_min);
}

uint64_t Peers::features(ReplicaId id) const {
  const auto it = peers_.find(id);
  return it != peers_.end() ? it->second.features : 0;
}

size_t Peers::queued_bytes(ReplicaId peer, env::PeerLane lane) const {
  return connected(peer) ? peers_.at(peer).link->lanes().queued_bytes(lane) : 0;
}

env::LinkTrouble Peers::trouble(ReplicaId peer) const {
  const auto it = peers_.find(peer);
  if (it == peers_.end()) return {};
  const PeerLink* const link = it->second.link.get();
  return {.resolver = link == nullptr ? network_.resolver_trouble(it->second.address.host) : "",
          .stalls = it->second.stalls.get(link == nullptr ? nullptr : &link->lanes(), clock_.now()),
          .saturated_bytes_per_second = link == nullptr ? std::nullopt : link->lanes().saturated_bytes_per_second()};
}

void Peers::transmit(ReplicaId to, Bytes frame, env::PeerLane lane) {
  const auto it = peers_.find(to);
  if (it == peers_.end()) return;
  Peer& peer = it->second;
  if (peer.link == nullptr) {
    ++peer.traffic.send_failures;
    return;
  }
  const bool too_long = frame.size() > peer.frame_bytes_max;
  // A long frame counts for half of the queue: it must leave some time.
  const size_t takes = std::min(frame.size(), options_.queue_bytes_max / 2);
  // Bulk data must not push a heartbeat out of the queue.
  const env::PeerLanes& lanes = peer.link->lanes();
  const size_t overtaken = lane == env::PeerLane::urgent ? lanes.queued_bytes() - lanes.queued_bytes(lane) : 0;
  if (too_long || peer.link->unsent_bytes() - overtaken + takes > options_.queue_bytes_max) {
    ++peer.frames_dropped;
    ++peer.traffic.send_failures;
    if (may_log("dropped " + to_string(to))) {
      log::warning("os",
                   too_long ? "dropped a message that is too large for the peer's release: upgrade the peer"
                            : "dropped a message because the send queue to a peer is full",
                   {{"peer", name_of(to)}, {"bytes", frame.size()}, {"dropped_so_far", peer.frames_dropped}});
    }
    return;
  }
  peer.traffic.sent_bytes += frame.size();
  peer.link->send_frame(std::move(frame), lane);
}

std::map<ReplicaId, PeerTraffic> Peers::traffic() const {
  std::map<ReplicaId, PeerTraffic> all;
  for (const auto& [id, peer] : peers_) all.emplace(id, peer.traffic);
  return all;
}

void Peers::dial_later(ReplicaId id, Duration pause) {
  Peer& peer = peers_.at(id);
  if (id > options_.self || peer.dialling || peer.link != nullptr || peer.address.port == 0)
    return;  // the higher id connects
  peer.dialling = true;
  peer.pause = loop_.schedule(jittered(pause), [this, alive = alive_, id] {
    if (*alive) dial(id);
  });
}

void Peers::dial(ReplicaId id) {
  const auto peer = peers_.find(id);
  if (peer == peers_.end() || peer->second.address.port == 0) return;  // parted from meanwhile
  peer->second.pause = 0;
  const bool elsewhere = peer->second.also_at.port != 0 && peer->second.failures % 2 == 1;
  const env::Address& address = elsewhere ? peer->second.also_at : peer->second.address;
  const std::string& member_host = peer->second.address.host;  // whose certificate it must have there, too
  network_.connect(address, options_.connect_timeout, dial_options(),
                   [this, alive = alive_, id, host = member_host](Result<std::unique_ptr<env::Stream>> stream) {
                     if (!*alive || !peers_.contains(id)) return;
                     if (!stream) return dial_failed(id, stream.error());
                     auto link = link_to(id, host, std::move(*stream));
                     link->send_hello(hello_to(id, Hello::Status::hello));
                     pending_.push_back(std::move(link));
                   });
}

std::unique_ptr<PeerLink> Peers::link_to(ReplicaId id, const std::string& host, std::unique_ptr<env::Stream> stream) {
  if (guard_ != nullptr) stream = guard_->connected(std::move(stream), host, /*refused=*/nullptr);
  return std::make_unique<PeerLink>(loop_, static_cast<PeerLinkOwner&>(*this), std::move(stream),
                                    options_.frame_bytes_max, options_.connect_timeout, id);
}

void Peers::knock_at_all() {
  for (const auto& [id, peer] : peers_) {
    if (peer.link == nullptr) knock(id);
  }
  for (const env::Address& address : former_) {
    const auto has_joined = [&](const auto& one) {
      return one.second.link != nullptr && one.second.address == address;
    };
    if (std::ranges::none_of(peers_, has_joined)) knock_at(address, ReplicaId());
  }
  loop_.schedule(options_.backoff_max, [this, alive = alive_] {
    if (*alive) knock_at_all();
  });
}

// It connects to us, and may have found nobody here for so long that it would pause for a second, or may not have heard
// of us.
void Peers::knock(ReplicaId id) {
  const Peer& peer = peers_.at(id);
  if (id > options_.self && peer.address.port != 0) knock_at(peer.address, id);
}

void Peers::knock_at(const env::Address& address, ReplicaId id) {
  network_.connect(address, options_.connect_timeout, dial_options(),
                   [this, alive = alive_, id, host = address.host](Result<std::unique_ptr<env::Stream>> stream) {
                     if (!*alive || !stream) return;  // not there: it will connect when it starts
                     Hello hello = hello_to(id, Hello::Status::knock);
                     hello.reason = std::to_string(own_.port) + " " + own_.host;
                     last_words(link_to(id, host, std::move(*stream)), encode(hello));
                   });
}

void Peers::on_knock(const PeerLink& link, const Hello& hello) {
  if (hello.cell != options_.cell) return;
  if (const std::string wrong = namesake(hello); !wrong.empty()) return log_refused(link, wrong);
  const auto peer = peers_.find(hello.from);
  if (peer == peers_.end()) return meet(hello);
  if (peer->second.pause == 0) return;
  loop_.cancel(peer->second.pause);
  peer->second.backoff = Duration{0};
  dial(hello.from);
}

// An unknown replica. If it knows a newer membership, it may be in that, and waits for our connection.
void Peers::meet(const Hello& hello) {
  std::string_view host = hello.reason;
  const auto port = parse_number<uint16_t>(take_until(' ', &host), 1);
  if (hello.members <= members_ || hello.from > options_.self || !port || host.empty()) return;
  Peer& peer = peers_[hello.from];
  peer.let_in_by = hello.members;
  peer.address = {.host = std::string(host), .port = *port};
  dial_later(hello.from, Duration{0});
}

// Gives them time to leave; then the link is closed, sent or not.
void Peers::last_words(std::unique_ptr<PeerLink> link, Bytes words) {
  link->send_raw(std::move(words));
  link->close_after_writes();
  loop_.schedule(options_.connect_timeout, [link = std::move(link)] { link->close(); });
}

void Peers::dial_failed(ReplicaId id, const Error& reason) {
  const auto known = peers_.find(id);
  if (known == peers_.end()) return;
  Peer& peer = known->second;
  peer.dialling = false;
  ++peer.failures;
  peer.backoff = std::clamp(peer.backoff * 2, options_.backoff_min, options_.backoff_max);
  if (may_log("unreachable " + to_string(id))) {
    log::info("os", "cannot reach a peer yet",
              {{"peer", name_of(id)}, {"reason", reason.message}, {"attempts", peer.failures}});
  }
  dial_later(id, peer.backoff);
}

void Peers::accept(std::unique_ptr<env::Stream> stream) {
  if (!started_ && !report_) return;  // the other side tries again
  if (guard_ != nullptr) {
    stream = guard_->accepted(std::move(stream), hosts(),
                              [this, alive = alive_](const env::Address& from, const Error& reason) {
                                if (*alive) on_refused(from, reason);
                              });
  }
  pending_.push_back(std::make_unique<PeerLink>(loop_, static_cast<PeerLinkOwner&>(*this), std::move(stream),
                                                options_.frame_bytes_max, options_.connect_timeout, ReplicaId()));
}

// Where members are found. What a replica says of itself that is not known as one does not count.
std::vector<std::string> Peers::hosts() const {
  std::vector<std::string> hosts;
  for (const auto& [id, peer] : peers_) {
    if (peer.let_in_by == 0 && !peer.address.host.empty()) hosts.push_back(peer.address.host);
  }
  return hosts;
}

void Peers::on_refused(const env::Address& from, const Error& reason) {
  if (!may_log("strangers", kStrangersLogPause) || !may_log("refused " + from.host + " " + reason.message)) return;
  log::warning("os", "refused a connection to the peer port",
               {{"address", to_string(from)}, {"reason", reason.message}});
}

Hello Peers::hello_to(ReplicaId peer, Hello::Status status) const {
  Hello hello;
  hello.status = status;
  hello.cell = options_.cell;
  hello.engine = options_.engine;
  hello.from = options_.self;
  hello.to = peer;
  hello.incarnation = incarnation_;
  hello.features = options_.features;
  hello.members = members_;
  hello.credentials = credentials_for(peer);
  return hello;
}

// All servers may have been given one number: then each waits for the others for ever, and nobody else would tell.
std::string Peers::namesake(const Hello& hello) const {
  if (hello.from != options_.self) return {};
  const std::string own = name_of(options_.self);
  if (hello.incarnation != incarnation_) return "two servers are configured as replica " + own + "; " + kNumbers;
  return "this server is replica " + own + ", but it runs at the address of replica " + name_of(hello.to) + "; " +
         kNumbers;
}

void Peers::log_refused(const PeerLink& link, const std::string& reason) {
  if (!may_log("refused " + link.remote().substr(0, link.remote().rfind(':')))) return;
  log::warning("os", "refused a peer", {{"address", link.remote()}, {"reason", reason}});
}

// What is wrong with who is there, in words for both sides; empty if nothing is. `expected` is 0 for who connects here.
std::string Peers::objection(const Hello& hello, ReplicaId expected) const {
  if (hello.version < kPeerVersionMin || hello.version_min > kPeerVersion) {
    return "peer protocol versions " + std::to_string(hello.version_min) + " to " + std::to_string(hello.version) +
           " of replica " + name_of(hello.from) + " are incompatible with versions " + std::to_string(kPeerVersionMin) +
           " to " + std::to_string(kPeerVersion) + " of replica " + name_of(options_.self);
  }
  if (hello.cell != options_.cell) {
    return "replica " + name_of(hello.from) + " belongs to cell " + to_string(hello.cell) + ", replica " +
           name_of(options_.self) + " to cell " + to_string(options_.cell) +
           ": all replicas of a cell need the same cell.name, and the same cell.incarnation after a restore";
  }
  if (hello.engine != options_.engine) {
    return "replica " + name_of(hello.from) + " runs " + options_.engine_title(hello.engine) + ", replica " +
           name_of(options_.self) + " of this cell runs " + options_.engine_title(options_.engine) +
           ": all replicas of a cell must run the same engine (consensus.engine)";
  }
  if (std::string wrong = namesake(hello); !wrong.empty()) return wrong;
  if (hello.to != options_.self) {
    return "the connection was meant for replica " + name_of(hello.to) + ", but this is replica " +
           name_of(options_.self);
  }
  if (expected != ReplicaId() && hello.from != expected) {
    return "replica " + name_of(hello.from) + " answered where replica " + name_of(expected) + " was expected";
  }
  if (!peers_.contains(hello.from) && hello.members <= members_) {
    return "replica " + name_of(hello.from) + " is not a member of the cell, as far as replica " +
           name_of(options_.self) + " knows (members version " + std::to_string(members_) + ")";
  }
  if (expected == ReplicaId() && hello.from < options_.self) {
    return "replica " + name_of(hello.from) +
           " opened the connection, but between two replicas only the one with the higher id may do so";
  }
  return {};
}

void Peers::on_report_request(PeerLink& link) {
  last_words(take_pending(link), report_ ? report_() : Bytes());
}

void Peers::on_hello(PeerLink& link, const Hello& hello) {
  if (!started_) return bury(take_pending(link));
  if (on_successor_ && succeeds(hello.cell, options_.cell)) on_successor_(hello.cell);
  const bool is_for_us = hello.cell == options_.cell && hello.to == options_.self && hello.from != options_.self;
  const std::string not_admitted =
      is_for_us ? objection_to(hello.from, hello.features, hello.credentials) : std::string();
  const bool answer = link.dialled();
  if (!answer && hello.status == Hello::Status::knock) {
    on_knock(link, hello);
    return bury(take_pending(link));
  }
  if (answer && hello.status == Hello::Status::refused) {
    if (may_log("refused by " + to_string(link.peer()))) {
      log::warning("os", "a peer refused the connection",
                   {{"peer", name_of(link.peer())}, {"address", link.remote()}, {"reason", hello.reason}});
    }
    const ReplicaId id = link.peer();
    bury(take_pending(link));
    back_off(id);
    return dial_failed(id, Error{ErrorKind::unavailable, "refused: " + hello.reason});
  }
  const bool right_kind = hello.status == (answer ? Hello::Status::welcome : Hello::Status::hello);
  std::string wrong = right_kind ? not_admitted : "unexpected handshake message";
  if (wrong.empty()) wrong = objection(hello, link.peer());
  if (wrong.empty()) {
    if (!answer) link.send_hello(hello_to(hello.from, Hello::Status::welcome));
    return adopt(link, hello.from, hello);
  }
  log_refused(link, wrong);
  auto refused = take_pending(link);
  if (answer) {
    const ReplicaId id = link.peer();
    bury(std::move(refused));
    back_off(id);
    return dial_failed(id, Error{ErrorKind::unavailable, wrong});
  }
  Hello refusal = hello_to(hello.from, Hello::Status::refused);
  refusal.reason = wrong;
  last_words(std::move(refused), encode(refusal));
}

// After a refusal: only a change of the members helps.
void Peers::back_off(ReplicaId id) {
  if (const auto peer = peers_.find(id); peer != peers_.end()) peer->second.backoff = options_.backoff_max;
}

void Peers::adopt(PeerLink& link, ReplicaId id, const Hello& hello) {
  auto owned = take_pending(link);
  if (!peers_.contains(id)) peers_[id].let_in_by = hello.members;
  take_down(id);  // a connection that its other end has left
  Peer& peer = peers_.at(id);
  peer.dialling = false;
  peer.failures = 0;
  peer.opened = clock_.now();
  peer.features = hello.features;
  const bool takes_long_frames = (hello.features & env::kTakesLongFrames) != 0;
  peer.frame_bytes_max = std::min(options_.frame_bytes_max, takes_long_frames ? SIZE_MAX : kFrameBytesOnce);
  link.open(id, (hello.features & options_.features & env::kSplitsFrames) != 0);
  peer.link = std::move(owned);
  logged_.erase("unreachable " + to_string(id));
  log::info("os", "connected to a peer",
            {{"peer", name_of(id)}, {"address", link.remote()}, {"incarnation", hello.incarnation}});
  tell_up(id);
}

void Peers::take_down(ReplicaId id) {
  Peer& peer = peers_.at(id);
  if (peer.link == nullptr) return;
  bury(std::move(peer.link));
  tell_down(id);
}

void Peers::on_frame(PeerLink& link, BytesView frame) {
  if (const auto it = peers_.find(link.peer()); it != peers_.end()) it->second.traffic.received_bytes += frame.size();
  deliver(link.peer(), frame);
}

void Peers::on_link_closed(PeerLink& link, const Error& reason) {
  const ReplicaId id = link.peer();
  if (auto was_pending = take_pending(link)) {
    bury(std::move(was_pending));
    if (id != ReplicaId()) return dial_failed(id, reason);
    if (started_ && reason.kind != ErrorKind::closed && may_log("stranger")) {
      log::warning("os", "closed a connection to the peer port during the handshake",
                   {{"address", link.remote()}, {"reason", reason.message}});
    }
    return;
  }
  log::info("os", "lost the connection to a peer", {{"peer", name_of(id)}, {"reason", reason.message}});
  peers_.at(id).stalls.on_closed(reason, link.lanes(), clock_.now());
  take_down(id);
  // A connection that did not last is dialled again with growing pauses: another process with our id may be taking it.
  Peer& peer = peers_.at(id);
  const bool lasted = clock_.now() - peer.opened >= kLasting;
  peer.backoff = lasted ? Duration{0} : std::clamp(peer.backoff * 2, options_.backoff_min, options_.backoff_max);
  dial_later(id, peer.backoff);
}

// Takes the link out of those in their handshake; null if it is not there.
std::unique_ptr<PeerLink> Peers::take_pending(PeerLink& link) {
  const auto it = std::find_if(pending_.begin(), pending_.end(), [&](const auto& one) { return one.get() == &link; });
  if (it == pending_.end()) return nullptr;
  auto taken = std::move(*it);
  pending_.erase(it);
  return taken;
}

// Closes a link that may be in the middle of a call.
void Peers::bury(std::unique_ptr<PeerLink> link) {
  link->close();
  loop_.post([link = std::move(link)] {});
}

bool Peers::may_log(const std::string& key, Duration pause) {
  const Instant now = clock_.now();
  const auto [it, first] = logged_.try_emplace(key, now);
  if (!first && now - it->second < pause) return false;
  it->second = now;
  if (logged_.size() > 1000) logged_.clear();  // a stranger with many addresses must not fill the memory
  return true;
}

// Between half of `pause` and one and a half.
Duration Peers::jittered(Duration pause) {
  if (pause <= Duration{0}) return pause;
  return pause / 2 + Duration::micros(static_cast<int64_t>(random_.below(static_cast<uint64_t>(pause.us))));
}

}  // namespace conclave::os
