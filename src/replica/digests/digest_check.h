// Finds out whether the state of this replica is wrong, in two ways. It exchanges digests with the other replicas,
// which shows a transaction that was applied differently; and it scrubs the state at a bounded rate, which shows memory
// that changed without one. A wrong state is handed to Healing. It listens on the channel `digests`. Loop thread only.
//
// Invariants:
//   K1  A replica judges itself only: no message of another one makes it give up its state without a majority (V1).
//   K2  A replica that knows its state to be wrong neither reports digests nor gives its state to one that heals.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "env/world.h"
#include "replica/digests/healing.h"
#include "replica/digests/marks.h"
#include "replica/digests/tally.h"
#include "state/service/scrub/scrub.h"

namespace conclave::replica {

class DigestCheck final : public env::PeerReceiver {
 public:
  DigestCheck(env::World& world, const Options& options, state::Service& service, const Driver& driver,
              const Roster& roster, SnapshotTransfer& transfer, Healing& healing);

  // After each entry that the state has taken.
  void on_applied(Index index) {
    if (Marks::is_due(index) && options_.compare) add_mark(index);
  }
  // What was known of the former state holds no longer.
  void on_state_replaced();
  void on_tick();
  DigestStatus status() const;

 private:
  void add_mark(Index index);
  // env::PeerReceiver
  void on_peer_frame(ReplicaId from, BytesView frame) override;
  void on_peer_down(ReplicaId peer) override { forget(peer); }

  bool takes_part() const;
  std::vector<DigestMark> own_marks() const;
  void forget(ReplicaId peer);
  void report(Instant now);
  void scrub(Duration elapsed);
  void judge(Instant now);
  void note_dispute(const Tally& tally, Instant now);
  void found_wrong(Healing::Cause cause, std::string why);
  std::vector<ReplicaId> sources() const;

  env::World& world_;
  const DigestOptions& options_;
  const ReplicaId self_;
  const bool witness_;
  const state::Service& service_;
  const Driver& driver_;
  const Roster& roster_;
  SnapshotTransfer& transfer_;
  Healing& healing_;
  state::Scrub scrub_;
  Marks marks_;
  Reports reports_;  // the last of each peer that vouches for its state
  std::map<ReplicaId, Instant> heard_at_;
  bool has_news_ = false;  // since the last tally
  Instant last_tick_;
  Instant next_report_{0};
  double scrub_credit_ = 0;                // bytes
  std::optional<Instant> disputed_since_;  // a peer differs, and no majority confirms this replica
  bool disputed_ = false;                  // for long enough to say so
  bool wrong_ = false;
  std::optional<DigestMark> majority_;  // that outvoted this replica
  DigestStatus status_;
};

}  // namespace conclave::replica
