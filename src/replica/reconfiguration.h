// Membership changes at the master: takes a client's request, changes the membership step by step (MemberChange),
// completes the request when that is done, and gives up if new members make no progress. It takes no vote away
// unless the remaining voters are a working quorum (QuorumCheck). Loop thread only.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "replica/admission/admission.h"
#include "replica/log/driver.h"
#include "replica/members/member_change.h"
#include "replica/members/quorum_check.h"
#include "replica/options.h"
#include "state/txn/outcome.h"
#include "state/txn/request.h"
#include "state/txn/transaction.h"

namespace conclave::replica {

// What the master knows about a member, beyond what its engine reports.
struct MemberView {
  bool is_connected = false;
  bool can_vote = true;  // It has not reported a failure, or a loss of data.
  Duration stalled_for{0};
  std::optional<std::vector<ReplicaId>> hears = {};  // An earlier release does not report it.
};

class Reconfiguration {
 public:
  // `release` has the proposer evaluate the request that waits under a ticket again.
  Reconfiguration(const Options& options, const Members& members, const Founding& met, const Admission& admission,
                  Driver& driver, std::function<MemberView(ReplicaId)> view_of,
                  std::function<void(uint64_t ticket)> release);

  void begin() { active_ = true; }
  void end();

  // Is the cell as the request wants it? False: it waits under the ticket. `shown`: the version by which clients know
  // the members in force. Errors: reconfig_in_progress, bad_version, bad_arguments, new_config_no_quorum (given up).
  std::expected<bool, state::Code> judge(const state::ReconfigRequest& request, std::optional<uint64_t> shown,
                                         const state::RequestTag& tag, uint64_t ticket, Instant now);
  // As MemberChange::want, for whoever does not wait for it.
  Result<> want(WantedMembers wanted, Instant now);
  // Cancels the change requested by want(). Returns false if the engine has already accepted the new voters.
  bool withdraw();
  // Takes the next step, if there is one. Call it at every tick, and when a membership was applied.
  void advance(Instant now);
  // Gives the change up if it waits for this peer, which has the data of another cell.
  void on_foreign_peer(ReplicaId peer);

  // Does a request wait, which will be the one to publish the members?
  bool request_waits() const { return asked_ && !asked_->verdict; }
  bool under_way() const { return change_.wanted() || settling_ || handing_over(); }
  // One line for people: "none", "adding 4: 1200 of 5000 entries", "failed: ...".
  std::string state() const;
  wire::admin::Change progress() const;

 private:
  struct Asked {
    state::RequestTag tag;
    uint64_t ticket = 0;
    std::optional<std::expected<bool, state::Code>> verdict;
  };
  // A client of this very replica asks for its removal: the next master is to do that, since who has left could not
  // tell the client what became of it. Nothing: nobody who stays can lead.
  std::optional<ReplicaId> successor(const WantedMembers& wanted) const;
  bool handing_over() const { return hand_over_ && hand_over_->state != HandOver::over; }
  void hand_over(Instant now);
  void finish(std::expected<bool, state::Code> verdict);
  // Returns false if it is not too old.
  bool give_up_if_too_old(ReplicaId newcomer);
  bool keeps_quorum(const consensus::Membership& next, Instant now);
  void watch_progress(Instant now);
  void give_up(std::string why, state::Code code);

  const ReplicaId self_;
  const Members& members_;
  const Founding& met_;
  const Admission& admission_;
  Driver& driver_;
  const Duration patience_;
  const std::function<MemberView(ReplicaId)> view_of_;
  const std::function<void(uint64_t)> release_;
  QuorumCheck quorum_check_;
  bool active_ = false;  // this replica is the master
  MemberChange change_;
  std::optional<Asked> asked_;
  struct HandOver {
    state::RequestTag tag;  // that waits for it
    uint64_t ticket = 0;
    ReplicaId to;
    Instant until{0};
    enum { wanted, begun, over } state = wanted;  // over: in vain
  };
  std::optional<HandOver> hand_over_;
  bool changes_voters_ = false;  // the engine has accepted the joint membership of what is wanted
  bool settling_ = false;        // what was wanted is in force, and not firm yet
  uint64_t version_ = 0;         // of the membership, when it was last looked at
  Instant progress_at_{0};
  std::string failure_;
};

}  // namespace conclave::replica
