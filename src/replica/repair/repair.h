// Automatic repair (ADR 30). The master records the action that plan.h chooses in the cell record, carries it out as an
// ordinary membership change, and records the result. Other replicas only report that they are healthy. Loop thread
// only.
//
// Invariants:
//   P4  The log has an action and its reason before its first membership change, and no other action until its end.
//   P5  A member that was removed to be readmitted is added again, also by a later master or during a pause.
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
         const Admission& admission, const PeerVitals& vitals, const Driver& driver, Reconfiguration& reconfiguration,
         Requests& requests)
      : world_(world),
        options_(options),
        service_(service),
        roster_(roster),
        driver_(driver),
        reconfiguration_(reconfiguration),
        requests_(requests),
        health_(world, options, roster, admission, vitals) {}

  void on_healthy(ReplicaId peer, const std::string& zone) { health_.on_healthy(peer, zone); }
  // Call it four times a second while the state is whole. `master`: 0 if none is known.
  void on_tick(ReplicaId master, bool is_fit_to_vote);

 private:
  void lead();
  // Records the members' zones, and drops what no longer applies. Returns false if nothing has changed.
  bool update_record(const std::vector<MemberHealth>& members);
  std::optional<state::RepairAction> plan(std::vector<MemberHealth> members) const;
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
  const Driver& driver_;
  Reconfiguration& reconfiguration_;
  Requests& requests_;
  Health health_;
  Bytes record_bytes_;
  state::CellRecord record_;
  Instant writing_until_{0};                // or until the record changes
  std::optional<bool> tried_while_listed_;  // this master has asked for the pending action's next step
  std::map<ReplicaId, Instant> retry_at_;   // of members whose repair has failed
};

}  // namespace conclave::replica
