// Messages between the replicas of one cell. Between two replicas that are both up and connected, frames arrive
// complete and verified (checksum per frame), at most once, and in the order that PeerLane describes. When a connection
// breaks, any suffix may be lost, and the receiver is notified. Loop thread only.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/codec/data_format.h"
#include "base/ids.h"
#include "env/channel.h"
#include "env/network.h"

namespace conclave::env {

// The members of the cell and their addresses, in one version of the membership.
struct PeerTable {
  uint64_t version = 0;                   // 0: the cell is not known yet, and these are those to learn it from
  std::map<ReplicaId, Address> replicas;  // with or without self; port 0: where it was, if that is known
};

// What later builds understand and released ones do not, as bits. It is used once all members of the cell have it.
enum PeerFeature : uint64_t {
  kTakesLongFrames = 1,        // of more than 64 MiB, which is all that former releases take
  kSessionTimeoutsChange = 2,  // a session may get another time-out when it is resumed
  kMembersByZxid = 4,          // takes zxids for the versions of the members that clients see
  kKeepsPromises = 8,          // as the master it lets nobody change what promised changes need
  kKnowsFrontEnds = 16,        // takes an introduction with other front ends than the lock service
  kTellsFigures = 32,          // answers on the channel `figures`
  kHearsRanks = 64,            // as the master it takes the ranks of its followers
  kComparesDigests = 128,      // listens on the channel `digests`
  kKnowsWitnesses = 256,       // takes members that vote and have no tree
  kKeepsKeys = 512,            // reads the requests, facts and snapshots of the keyspace
  kReadsFormat2 = 1024,        // reads DataFormat::v2
  kReadsFormat3 = 2048,        // reads DataFormat::v3
  kSendsVitals = 4096,         // uses the channel `health`, and reports a typed status
  kSplitsFrames = 8192,        // sends frames by lane and in pieces (link/peer_lanes.h)
  kPullsRanges = 16384,        // asks for ranges of a snapshot, and reports that it is busy with one
  kHearsSuspicions = 32768,    // takes the message `suspicion` from a master that hands over to it
  kRenewsUrgently = 65536,     // takes the messages `touches partly heard`, `renewals` and `renewed`
  kHearsRefusals = 131072,     // takes vitals with the flag `refuses clients`
  kForwardsLocks = 262144,     // uses the channel `locks`
  kReadsFormat4 = 524288,      // reads DataFormat::v4, and takes vitals with the size of the keyspace
};

// A frame overtakes those of later lanes. With a peer that lacks kSplitsFrames, all frames keep their order.
enum class PeerLane : uint8_t {
  urgent,      // Heartbeats, votes and reports. A short one may overtake a long one.
  ordered,     // Log entries, requests and their answers.
  background,  // Snapshots.
};
constexpr size_t kPeerLanes = 3;

// Shows that a connection works while a long frame is in flight.
enum class LinkActivity : uint8_t {
  receiving,          // A part of some frame has arrived from the peer.
  receiving_ordered,  // The same, and the frame is known to be of the lane `ordered`.
  delivering,         // The peer's process has read a part of what it was sent.
};

// What the transport knows about a link that does not work well.
struct LinkTrouble {
  std::string resolver = {};  // The peer is not connected, and the look-up of its name fails or is slow.
  uint32_t stalls = 0;        // So many connections in a row have timed out with data in flight.
  std::optional<uint64_t> saturated_bytes_per_second = {};  // Frames have been waiting for the link for seconds.
};

// Returns the newest data format that a replica with these features can read.
constexpr DataFormat newest_format_of(uint64_t features) {
  if ((features & kReadsFormat4) != 0) return DataFormat::v4;
  if ((features & kReadsFormat3) != 0) return DataFormat::v3;
  return (features & kReadsFormat2) != 0 ? DataFormat::v2 : DataFormat::v1;
}

// The listener on a channel.
class PeerReceiver {
 public:
  virtual ~PeerReceiver() = default;
  // `frame` is valid during the call only.
  virtual void on_peer_frame(ReplicaId from, BytesView frame) = 0;
  virtual void on_peer_up(ReplicaId /*peer*/) {}
  // The connection broke or was refused: a hint that the peer may be gone, not a verdict.
  virtual void on_peer_down(ReplicaId /*peer*/) {}
  virtual void on_peer_activity(ReplicaId /*peer*/, LinkActivity /*activity*/) {}
};

// Takes part in the handshake with every peer. The network carries the credentials without reading them.
class PeerAdmission {
 public:
  virtual ~PeerAdmission() = default;
  virtual Bytes credentials_for(ReplicaId peer) const = 0;
  // Returns why the peer must not connect, in words for both sides, or an empty string. It is called for every attempt
  // of a replica of this CellId, also for one that fails for another reason. `credentials` is empty if the peer's
  // release sends none. It must not change the connections.
  virtual std::string objection_to(ReplicaId peer, uint64_t features, BytesView credentials) = 0;
};

class PeerNetwork {
 public:
  virtual ~PeerNetwork() = default;
  // From now on these are the peers. Others are parted from and refused; but one that knows members of a higher version
  // is let in, since it may be one of them. May call on_peer_down. Call it before start() too.
  virtual void set_peers(PeerTable table) = 0;
  // What comes on the channel goes to `receiver` from now on, which outlives the network. Those of all channels hear of
  // peers that come and go, in the order of Channel. A frame for a channel that nobody has opened is dropped.
  void open(Channel channel, PeerReceiver* receiver) { receivers_[static_cast<size_t>(channel)] = receiver; }
  // `admission` outlives the network, as receivers do. Without one, every member is admitted.
  void admit_by(PeerAdmission* admission) { admission_ = admission; }
  // Connects with the peers. Call it when the channels are open.
  virtual void start() = 0;
  // Queues a frame; dropped if the peer is not connected or its queue is over its bound. What is sent during one turn
  // of the loop leaves in one system call.
  void send(ReplicaId to, Bytes frame, PeerLane lane = PeerLane::ordered) { transmit(to, std::move(frame), lane); }
  // Returns how much waits in this lane, and would be overtaken by a frame of an earlier lane.
  virtual size_t queued_bytes(ReplicaId /*peer*/, PeerLane /*lane*/) const { return 0; }
  virtual LinkTrouble trouble(ReplicaId /*peer*/) const { return {}; }
  virtual bool connected(ReplicaId peer) const = 0;
  // Closes the connection to the peer, which is then tried again like a broken one. May call on_peer_down.
  virtual void disconnect(ReplicaId /*peer*/) {}
  // PeerFeatures of the peer's build, as it said when it last connected.
  virtual uint64_t features(ReplicaId /*peer*/) const { return ~uint64_t{0}; }

 protected:
  virtual void transmit(ReplicaId to, Bytes frame, PeerLane lane) = 0;
  void deliver(ReplicaId from, BytesView frame) const;
  void tell_up(ReplicaId peer) const;
  void tell_down(ReplicaId peer) const;
  void tell_activity(ReplicaId peer, LinkActivity activity) const;
  Bytes credentials_for(ReplicaId peer) const;
  std::string objection_to(ReplicaId peer, uint64_t features, BytesView credentials) const;

 private:
  std::array<PeerReceiver*, kChannels> receivers_{};
  PeerAdmission* admission_ = nullptr;
};

}  // namespace conclave::env
