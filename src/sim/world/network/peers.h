// env::PeerNetwork of one life of a host, and the mesh that joins all of them. Each pair of started replicas is kept
// connected while links allow and neither process is paused; frames go over one channel (fabric.h), in the order
// that the shipped env::PeerLanes gives them, but for those that a link is told to lose or to lead astray
// (peer_faults.h).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "base/checksum.h"
#include "base/random.h"
#include "env/link/name_cache.h"
#include "env/link/stall_count.h"
#include "env/peers.h"
#include "sim/world/fabric.h"
#include "sim/world/life.h"
#include "sim/world/network/peer_faults.h"

namespace conclave::sim {

class Peers;

// Started replicas of one world, and the attempts to connect them.
class PeerMesh {
 public:
  PeerMesh(Scheduler& scheduler, Trace& trace, Fabric& fabric, uint64_t seed)
      : scheduler_(scheduler),
        trace_(trace),
        fabric_(fabric),
        random_(seed),
        faults_(scheduler, trace, fabric, xxh3_64("peer faults", seed),
                [this](ReplicaId from, ReplicaId to, Bytes frame) { deliver_stray(from, to, std::move(frame)); }) {}

  void join(Peers& peers);
  void leave(Peers& peers);
  // Its peers have changed.
  void renewed(Peers& peers);
  // Connects the two soon, if both are there and nothing connects them yet.
  void try_connect(ReplicaId a, ReplicaId b);
  // Tells that a link was healed.
  void healed(HostId a, HostId b);

  PeerFaults& faults() { return faults_; }
  void set_resolver_delay(ReplicaId replica, Duration delay) { resolver_delays_[replica] = delay; }
  Duration resolver_delay(ReplicaId replica) { return resolver_delays_[replica]; }

  // Called with each frame that a replica gives to a connection, whatever becomes of it there.
  using Listener = std::function<void(ReplicaId from, ReplicaId to, BytesView frame)>;
  void listen(Listener listener) { listener_ = std::move(listener); }
  void note_sent(ReplicaId from, ReplicaId to, BytesView frame) const {
    if (listener_) listener_(from, to, frame);
  }

 private:
  void deliver_stray(ReplicaId from, ReplicaId to, Bytes frame);
  void resolve_and_connect(ReplicaId low, ReplicaId high);
  void connect(ReplicaId low, ReplicaId high);
  static bool admit_each_other(const Peers& a, const Peers& b);

  Scheduler& scheduler_;
  Trace& trace_;
  Fabric& fabric_;
  Random random_;
  PeerFaults faults_;
  Listener listener_;
  std::map<ReplicaId, Peers*> started_;
  std::set<std::pair<ReplicaId, ReplicaId>> attempts_;
  std::map<ReplicaId, Duration> resolver_delays_;
};

class Peers final : public env::PeerNetwork {
 public:
  static constexpr size_t kQueueBytesMax = 128 << 20;

  Peers(PeerMesh& mesh, std::shared_ptr<Life> life, const env::Clock& clock, env::Executor& executor);

  void set_peers(env::PeerTable table) override;
  void start() override;
  size_t queued_bytes(ReplicaId peer, env::PeerLane lane) const override;
  env::LinkTrouble trouble(ReplicaId peer) const override;
  bool connected(ReplicaId peer) const override { return ends_.contains(peer); }
  void disconnect(ReplicaId peer) override;
  uint64_t features(ReplicaId /*peer*/) const override { return features_; }
  // As if the others were of a release that has these alone.
  void set_features(uint64_t features) { features_ = features; }
  const env::PeerTable& table() const { return table_; }
  // Bytes sent to the peer that has most of them to come.
  size_t queued_bytes_most() const;
  void crash();

 private:
  friend class PeerMesh;
  class End;
  void transmit(ReplicaId to, Bytes frame, env::PeerLane lane) override;
  // As real connections come about (os/peers/peers.h): of each pair the higher one connects, if it knows where the
  // other one is, and is let in if it is known there, or knows newer members.
  bool dials(const Peers& lower) const {
    const auto known = table_.replicas.find(lower.self_);
    return known != table_.replicas.end() && known->second.port != 0;
  }
  bool lets_in(const Peers& higher) const {
    return table_.replicas.contains(higher.self_) || higher.table_.version > table_.version;
  }
  void up(const Peers& other, std::shared_ptr<Channel> channel, Channel::Side side);
  void install(ReplicaId peer, std::shared_ptr<End> end);
  void down(ReplicaId peer);

  PeerMesh& mesh_;
  std::shared_ptr<Life> life_;
  const env::Clock& clock_;
  ReplicaId self_;
  env::NameCache names_;
  std::map<ReplicaId, env::StallCount> stalls_;
  env::PeerTable table_;
  bool started_ = false;
  uint64_t features_ = ~uint64_t{0};
  std::map<ReplicaId, std::shared_ptr<End>> ends_;
};

}  // namespace conclave::sim
