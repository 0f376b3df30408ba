// The master's view of each member's condition, and how long it has lasted. The timers restart at each election, so
// a new master acts later and never earlier. The silences of a member add up until it has been healthy for
// RepairPolicy::stable_for, so one that keeps reconnecting without progress counts as lost. Loop thread only.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "consensus/api/engine.h"
#include "env/world.h"
#include "replica/admission/admission.h"
#include "replica/log/laggards.h"
#include "replica/members/roster.h"
#include "replica/options.h"
#include "replica/repair/plan.h"
#include "replica/vitals/peer_vitals.h"

namespace conclave::replica {

class Health {
 public:
  Health(const env::World& world, const Options& options, const Roster& roster, const Admission& admission,
         const PeerVitals& vitals, const Laggards& laggards)
      : world_(world),
        options_(options),
        roster_(roster),
        admission_(admission),
        vitals_(vitals),
        laggards_(laggards) {}

  void forget();
  void on_healthy(ReplicaId peer, const std::string& zone);
  // Returns all members, in the order of the membership. Call it several times a second.
  std::vector<MemberHealth> look(const consensus::EngineStatus& engine, const state::CellRecord& record);
  // Returns whether the process with this member's ID has another disk and another address than the member.
  bool is_misplaced(const consensus::Member& member) const;
  // Returns why the member has failed although it answers, or Ailment::none.
  wire::admin::Ailment failure_of(ReplicaId member) const;

 private:
  struct Peer {
    Condition condition = Condition::unknown;
    Instant since{0};
    Duration silent_for{0};    // since it last recovered
    Duration disputed_for{0};  // the part of that time in which other replicas heard it
    std::optional<Instant> reported_at;
    std::string zone;  // of that report
    bool is_misplaced = false;
  };

  bool has_other_disk(const consensus::Member& member) const;
  bool is_heard_by_others(ReplicaId member) const;
  void update(Peer& peer, const consensus::Member& member, const consensus::EngineStatus& engine, Duration elapsed,
              Duration stable_for) const;
  Condition condition_of(const consensus::Member& member, const Peer& peer,
                         const consensus::EngineStatus& engine) const;

  const env::World& world_;
  const Options& options_;
  const Roster& roster_;
  const Admission& admission_;
  const PeerVitals& vitals_;
  const Laggards& laggards_;
  std::map<ReplicaId, Peer> peers_;
  // A member keeps up if it has `goal_`, which was committed one to two seconds ago.
  Index goal_, next_goal_;
  std::optional<Instant> goal_moved_at_;
  Instant looked_at_{0};
};

}  // namespace conclave::replica
