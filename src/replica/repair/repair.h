// Automatic repair (ADR 30). The master records the action that plan.h chooses in the cell record, carries it out as an
// ordinary membership change, and records the result. Other replicas only report that they are healthy. Loop thread
// only.
//
// Invariants:
//   P4  The log has an action and its reason before its first membership change, and no other action until its end.
//   P5  A member that was removed to be readmitted is added again, also by a later master or during a pause.
//   P6  If other replicas hear a voter that is silent for the master, the fault may be the master's. That voter is
//       replaced only when a second master finds it silent too, or when no other replica can be the master.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "env/world.h"
#include "replica/log/driver.h"
#include "replica/members/roster.h"
#include "replica/reconfiguration.h"
#include "replica/repair/health.h"
#include "replica/requests/requests.h"
#include "state/txn/cell_record.h"

namespace conclave::replica {

class Repair {
 public:
  Repair(const env::World& world, const Options& options, const state::Service& service, const Roster& roster,
         const Admission& admission, const PeerVitals& vitals, const Laggards& laggards, Driver& driver,
         Reconfiguration& reconfiguration, Requests& requests)
      : world_(world),
        options_(options),
        service_(service),
        roster_(roster),
        vitals_(vitals),
        driver_(driver),
        reconfiguration_(reconfiguration),
        requests_(requests),
        health_(world, options, roster, admission, vitals, laggards) {}

  void on_healthy(ReplicaId peer, const std::string& zone) { health_.on_healthy(peer, zone); }
  // Another master has found this member silent, and is handing over.
  void on_suspicion(ReplicaId member);
  // This master has yet to confirm or refute a suspicion, and should not hand over to a higher rank.
  bool examines_suspicion() const { return !suspected_until_.empty(); }
  // Call it four times a second while the state is whole. `master`: 0 if none is known.
  void on_tick(ReplicaId master, bool is_fit_to_vote);

 private:
  void lead();
  // Records the members' zones, and drops what no longer applies. Returns false if nothing has changed.
  bool update_record(const std::vector<MemberHealth>& members);
  std::optional<state::RepairAction> plan(std::vector<MemberHealth> members) const;
  std::optional<ReplicaId> second_judge(const MemberHealth& member, const std::vector<MemberHealth>& members) const;
  void ask_second_judge(std::vector<MemberHealth> members);
  void begin(const state::RepairAction& action);
  void carry_on(const state::PendingRepair& pending, const std::vector<MemberHealth>& members);
  WantedMembers wanted_for(const state::PendingRepair& pending, const std::vector<MemberHealth>& members) const;
  void complete(const state::PendingRepair& pending);
  void give_up(const state::PendingRepair& pending, const std::string& why);
  void write(const state::CellChange& change);

  const env::World& world_;
  const Options& options_;
  const state::Service& service_;
  const Roster& roster_;
  const PeerVitals& vitals_;
  Driver& driver_;
  Reconfiguration& reconfiguration_;
  Requests& requests_;
  Health health_;
  Bytes record_bytes_;
  state::CellRecord record_;
  Instant writing_until_{0};                      // or until the record changes
  std::optional<bool> tried_while_listed_;        // this master has asked for the pending action's next step
  std::map<ReplicaId, Instant> retry_at_;         // of members whose repair has failed
  std::map<ReplicaId, Instant> suspected_until_;  // by an earlier master
  Instant hand_over_at_{0};                       // the earliest time for the next attempt
};

}  // namespace conclave::replica
