// What a full replica does for the witnesses of its cell: reports how much of the log they may forget, and tells one
// that is far behind where its log starts anew, in place of a snapshot. It listens on the channel `witnesses`. Loop
// thread only.
#pragma once

#include <functional>
#include <map>

#include "env/world.h"
#include "replica/log/driver.h"
#include "replica/log/laggards.h"
#include "replica/members/roster.h"
#include "state/service/service.h"
#include "wire/peer/witness_messages.h"

namespace conclave::replica {

class WitnessPeers final : public env::PeerReceiver {
 public:
  // `too_short`: that witness has forgotten the entries up to that index, some of which this replica lacks.
  WitnessPeers(env::World& world, ReplicaId self, const state::Service& service, const Roster& roster,
               const Driver& driver, Laggards& laggards, std::function<void(ReplicaId, Index)> too_short);

  // The engine cannot bring the witness into step by the log.
  void on_needed(ReplicaId witness, Index at_least);
  void on_tick();

 private:
  // env::PeerReceiver
  void on_peer_frame(ReplicaId from, BytesView frame) override;

  void send(ReplicaId witness, Bytes frame);

  env::World& world_;
  const ReplicaId self_;
  const state::Service& service_;
  const Roster& roster_;
  const Driver& driver_;
  Laggards& laggards_;
  const std::function<void(ReplicaId, Index)> too_short_;
  Index reported_;
  Instant report_again_at_{0};
  std::map<ReplicaId, wire::peer::LogStart> starts_;  // sent when the disk knows that they are committed (W1)
};

}  // namespace conclave::replica
