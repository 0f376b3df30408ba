#include "sim/world/network/peers.h"

#include <algorithm>

#include "base/assert.h"
#include "env/link/peer_lanes.h"
#include "sim/world/network/names.h"

namespace conclave::sim {
namespace {

constexpr uint64_t kConnectMinUs = 500, kConnectMaxUs = 20'000;  // until the next attempt to connect succeeds
constexpr Duration kPauseAfterRefusal = Duration::seconds(1);
constexpr Duration kConnectTimeout = Duration::seconds(2);

// Digests and vitals draw no random numbers, so that their intervals do not change what a seed means.
bool draws_nothing(BytesView frame) {
  const auto channel = env::channel_of(frame);
  return channel == env::Channel::digests || channel == env::Channel::health;
}

}  // namespace

// One end of a peer connection. Shared, so that it outlives a callback that replaces it, and what waits for the loop.
class Peers::End final : public ChannelEnd,
                         private env::PeerLanes::Connection,
                         public std::enable_shared_from_this<Peers::End> {
 public:
  End(Peers& owner, const Peers& other, std::shared_ptr<Channel> channel, Channel::Side side)
      : owner_(owner),
        peer_(other.self_),
        let_in_by_(other.table_.version),
        channel_(std::move(channel)),
        side_(side),
        has_lanes_((owner.features_ & other.features_ & env::kSplitsFrames) != 0),
        lanes_(owner.clock_, *this, kQueueBytesMax) {
    channel_->attach(side_, this);
  }
  void send(Bytes frame, env::PeerLane lane) {
    if (queued_bytes() + frame.size() > kQueueBytesMax) return;
    if (!has_lanes_) return write(std::move(frame));
    lanes_.send(std::move(frame), lane);
  }
  const env::PeerLanes& lanes() const { return lanes_; }
  const LinkOptions& link() const { return channel_->options(side_); }
  size_t queued_bytes() const { return channel_->outstanding(side_) + lanes_.queued_bytes(); }
  void close() { channel_->finish(side_, Error{ErrorKind::closed, "closed by the other side"}); }
  void retire() { retired_ = true; }
  // Version of the members that the peer knew when it connected.
  uint64_t let_in_by() const { return let_in_by_; }

 private:
  void on_message(Bytes frame) override {
    owner_.life_->enter([end = shared_from_this(), moved = std::move(frame)] {
      end->channel_->consumed(end->side_, moved.size());
      if (end->retired_) return;
      if (!end->has_lanes_) return end->deliver(moved);
      const Result<> taken = end->lanes_.receive(moved);
      CONCLAVE_ASSERT(taken.has_value());
    });
  }
  void on_partial_message() override {
    owner_.life_->enter([end = shared_from_this()] {
      if (end->retired_) return;
      if (end->has_lanes_) end->lanes_.on_partial_frame();
      end->on_activity(env::LinkActivity::receiving);
    });
  }
  void on_end(const Error& reason) override {
    owner_.life_->enter([end = shared_from_this(), reason] {
      if (end->retired_) return;
      end->owner_.stalls_[end->peer_].on_closed(reason, end->lanes_, end->owner_.clock_.now());
      end->owner_.down(end->peer_);
    });
  }

  // env::PeerLanes::Connection
  void write(Bytes frame) override {
    const bool aside = draws_nothing(frame) || frame.starts_with('\0');
    channel_->send(side_, std::move(frame), aside);
  }
  void deliver(BytesView frame) override { owner_.deliver(peer_, frame); }
  void on_activity(env::LinkActivity activity) override { owner_.tell_activity(peer_, activity); }

  Peers& owner_;
  ReplicaId peer_;
  uint64_t let_in_by_;
  std::shared_ptr<Channel> channel_;
  Channel::Side side_;
  const bool has_lanes_;
  env::PeerLanes lanes_;
  bool retired_ = false;  // replaced or down: the receiver hears nothing of it any more
};

Peers::Peers(PeerMesh& mesh, std::shared_ptr<Life> life, const env::Clock& clock, env::Executor& executor)
    : mesh_(mesh),
      life_(std::move(life)),
      clock_(clock),
      self_(static_cast<uint8_t>(life_->host.value)),
      names_(clock, executor, [this, &executor](const std::string& name, env::NameCache::Done done) {
        executor.schedule(mesh_.resolver_delay(self_),
                          [name, done = std::move(done)]() mutable { done(env::NameCache::Hosts{name}); });
      }) {}

void Peers::set_peers(env::PeerTable table) {
  for (auto& [peer, address] : table.replicas) {
    const auto known = table_.replicas.find(peer);
    if (address.port == 0 && known != table_.replicas.end()) address = known->second;
  }
  table_ = std::move(table);
  if (!started_ || !life_->alive) return;
  std::vector<ReplicaId> parted;
  for (const auto& [peer, end] : ends_) {
    if (!table_.replicas.contains(peer) && end->let_in_by() <= table_.version) parted.push_back(peer);
  }
  for (const ReplicaId peer : parted) disconnect(peer);
  mesh_.renewed(*this);
}

void Peers::disconnect(ReplicaId peer) {
  if (!connected(peer)) return;
  ends_.at(peer)->close();
  down(peer);
}

void Peers::start() {
  if (!life_->alive) return;
  started_ = true;
  mesh_.join(*this);
}

void Peers::transmit(ReplicaId to, Bytes frame, env::PeerLane lane) {
  const auto it = ends_.find(to);
  if (it == ends_.end()) return;
  mesh_.note_sent(self_, to, frame);
  if (draws_nothing(frame) || mesh_.faults().carried(self_, to, it->second->link(), frame)) {
    it->second->send(std::move(frame), lane);
  }
}

size_t Peers::queued_bytes(ReplicaId peer, env::PeerLane lane) const {
  return connected(peer) ? ends_.at(peer)->lanes().queued_bytes(lane) : 0;
}

env::LinkTrouble Peers::trouble(ReplicaId peer) const {
  const env::PeerLanes* const lanes = connected(peer) ? &ends_.at(peer)->lanes() : nullptr;
  env::LinkTrouble trouble{.stalls = stalls_.contains(peer) ? stalls_.at(peer).get(lanes, clock_.now()) : 0};
  if (lanes != nullptr) {
    trouble.saturated_bytes_per_second = lanes->saturated_bytes_per_second();
  } else {
    trouble.resolver = names_.trouble_with(host_name(host_of(peer)));
  }
  return trouble;
}

size_t Peers::queued_bytes_most() const {
  size_t most = 0;
  for (const auto& [peer, end] : ends_) most = std::max(most, end->queued_bytes());
  return most;
}

void Peers::crash() {
  mesh_.leave(*this);
  ends_.clear();  // the fabric closes the channels of the whole host
}

// The end hears from now on, but what it hears waits behind the news that it is there.
void Peers::up(const Peers& other, std::shared_ptr<Channel> channel, Channel::Side side) {
  const ReplicaId peer = other.self_;
  auto end = std::make_shared<End>(*this, other, std::move(channel), side);
  life_->enter([this, peer, end] { install(peer, end); });
}

void Peers::install(ReplicaId peer, std::shared_ptr<End> end) {
  const auto it = ends_.find(peer);
  if (it != ends_.end()) {  // the old connection was half-open: the peer is back before its end was noticed
    it->second->close();
    down(peer);
    if (!life_->alive) return;
  }
  ends_[peer] = std::move(end);
  tell_up(peer);
}

void Peers::down(ReplicaId peer) {
  const auto keep = std::move(ends_.at(peer));
  keep->retire();
  ends_.erase(peer);
  tell_down(peer);
  mesh_.try_connect(self_, peer);
}

void PeerMesh::join(Peers& peers) {
  started_[peers.self_] = &peers;
  for (const auto& [other, there] : started_) try_connect(peers.self_, other);
}

void PeerMesh::renewed(Peers& peers) {
  for (const auto& [other, there] : started_) {
    if (other != peers.self_ && !peers.connected(other)) try_connect(peers.self_, other);
  }
}

void PeerMesh::leave(Peers& peers) {
  const auto it = started_.find(peers.self_);
  if (it != started_.end() && it->second == &peers) started_.erase(it);
}

void PeerMesh::try_connect(ReplicaId a, ReplicaId b) {
  if (a == b || !started_.contains(a) || !started_.contains(b)) return;
  const auto pair = std::minmax(a, b);
  const ReplicaId low = pair.first;
  const ReplicaId high = pair.second;
  if (!attempts_.emplace(low, high).second) return;
  const auto delay = Duration::micros(static_cast<int64_t>(random_.between(kConnectMinUs, kConnectMaxUs)));
  scheduler_.after(delay, [this, low, high] { resolve_and_connect(low, high); });
}

// A working resolver takes no time, so that the other faults of a seed do not depend on it.
void PeerMesh::resolve_and_connect(ReplicaId low, ReplicaId high) {
  const auto is_over = std::make_shared<bool>(false);
  const auto finish = [this, low, high, is_over](bool is_resolved) {
    if (std::exchange(*is_over, true)) return;
    attempts_.erase({low, high});
    is_resolved ? connect(low, high) : try_connect(low, high);
  };
  const auto dialler = started_.find(high);
  if (dialler == started_.end() || dialler->second->life_->paused()) return finish(true);  // It cannot connect.
  dialler->second->names_.resolve(host_name(host_of(low)), env::NameCache::IfUnknown::use_remembered,
                                  [this, finish](const Result<env::NameCache::Hosts>& /*hosts*/) {
                                    scheduler_.after(Duration{0}, [finish] { finish(true); });
                                  });
  if (resolver_delay(high) == Duration{0}) return finish(true);
  scheduler_.after(kConnectTimeout, [finish] { finish(false); });
}

void PeerMesh::connect(ReplicaId low, ReplicaId high) {
  const auto lower = started_.find(low);
  const auto higher = started_.find(high);
  if (lower == started_.end() || higher == started_.end()) return;  // joining tries again
  if (fabric_.is_cut(host_of(low), host_of(high)) || fabric_.is_cut(host_of(high), host_of(low)))
    return;  // healing does
  Peers& a = *lower->second;
  Peers& b = *higher->second;
  if (a.connected(high) && b.connected(low)) return;
  // The lower one knocks where it is not known, and says where it is itself.
  const auto itself = a.table_.replicas.find(low);
  const bool says_where = itself != a.table_.replicas.end() && itself->second.port != 0;
  const bool knocks = says_where && a.table_.replicas.contains(high) && !b.table_.replicas.contains(low) &&
                      a.table_.version > b.table_.version;
  const bool dials = (b.dials(a) && a.lets_in(b)) || knocks;
  if (!dials) return;  // when one of them has other peers, that tries again
  const bool clogged = fabric_.blocked(host_of(low), host_of(high)) || fabric_.blocked(host_of(high), host_of(low));
  if (clogged || a.life_->paused() || b.life_->paused()) {
    try_connect(low, high);
    return;
  }
  if (!admit_each_other(a, b)) {
    trace_.record(scheduler_.now(), "peer refused", low.value, high.value);
    scheduler_.after(kPauseAfterRefusal, [this, low, high] { try_connect(low, high); });
    return;
  }
  auto channel = fabric_.open(host_of(low), host_of(high));
  const auto a_life = a.life_;
  const auto b_life = b.life_;
  a.up(b, channel, Channel::Side::first);
  if (a_life->alive && b_life->alive) b.up(a, channel, Channel::Side::second);
  trace_.record(scheduler_.now(), "peers connected", low.value, high.value);
}

// Both sides see the other's credentials, as a refusal carries them too.
bool PeerMesh::admit_each_other(const Peers& a, const Peers& b) {
  const bool a_admits = a.objection_to(b.self_, a.features(b.self_), b.credentials_for(a.self_)).empty();
  const bool b_admits = b.objection_to(a.self_, b.features(a.self_), a.credentials_for(b.self_)).empty();
  return a_admits && b_admits;
}

void PeerMesh::deliver_stray(ReplicaId from, ReplicaId to, Bytes frame) {
  const auto receiver = started_.find(to);
  if (receiver == started_.end()) return;
  Peers& peers = *receiver->second;
  trace_.record(scheduler_.now(), "stray frame", from.value, to.value, xxh3_64(frame));
  peers.life_->enter([&peers, from, moved = std::move(frame)] {
    if (peers.connected(from)) peers.deliver(from, moved);
  });
}

void PeerMesh::healed(HostId a, HostId b) {
  if (a.value > 255 || b.value > 255) return;
  try_connect(ReplicaId(static_cast<uint8_t>(a.value)), ReplicaId(static_cast<uint8_t>(b.value)));
}

}  // namespace conclave::sim
