// Streams over the connections between replicas, by which a follower forwards its clients to the master. The peers have
// authenticated each other, so the master believes what a follower says about a client. Loop thread only.
//
// Invariants:
//   U1  A stream delivers the bytes of the other end in order and without a gap, or it closes.
//   U2  A stream has at most one window in flight, and all of them wait while the link has a backlog. So clients cannot
//       delay the log by more than that.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "base/alive.h"
#include "env/entropy.h"
#include "env/jobs.h"
#include "env/network.h"
#include "env/peers.h"
#include "wire/peer/tunnel_messages.h"

namespace conclave::frontend::chubby {

class Tunnels final : private env::PeerReceiver {
 public:
  // References outlive *this, and so does it its streams. `accept` gets the streams that other replicas open.
  Tunnels(env::Executor& executor, env::PeerNetwork& peers, env::Entropy& entropy, env::Network::Accept accept);
  ~Tunnels() override;

  // Returns null if the replica is not connected, or runs an earlier release.
  std::unique_ptr<env::Stream> open(ReplicaId to, conclave::wire::peer::TunnelOpen client);
  // Closes the streams that this replica has opened to any other replica than this one.
  void keep_only(ReplicaId master);

 private:
  class Stream;
  using Key = std::pair<ReplicaId, uint64_t>;  // the peer, and the number in this end's messages

  void on_peer_frame(ReplicaId from, BytesView frame) override;
  void on_peer_down(ReplicaId peer) override;
  void take(ReplicaId from, conclave::wire::peer::TunnelOpen open);
  void take(ReplicaId from, const conclave::wire::peer::TunnelData& data);
  void take(ReplicaId from, conclave::wire::peer::TunnelClose close);
  Stream* find(Key key) const;
  void enqueue(Key key);
  env::Progress work(Budget& budget);

  env::Executor& executor_;
  env::PeerNetwork& peers_;
  env::Network::Accept accept_;
  uint64_t last_number_;
  std::map<Key, Stream*> streams_;
  std::deque<Key> due_;      // These have something to send, or have to report their end.
  std::deque<Key> blocked_;  // by the backlog of their links
  env::TimerId timer_ = 0;
  env::Job job_;
};

}  // namespace conclave::frontend::chubby
