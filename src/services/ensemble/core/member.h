// A server in an ensemble of Apache ZooKeeper: it looks for a leader, takes the role that the election gives it, and
// serves clients with the same front end as a replica of a cell. Loop thread only.
//
//   looking      Election, over ElectionPort
//   following    Following: a Learner, over a connection to the leader
//   leading      Leading: a Leader, and the connections of all learners
//
// Between two roles it takes no part in elections. While there is no leader, it does not serve clients.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/alive.h"
#include "services/ensemble/core/election/election.h"
#include "services/ensemble/core/election/port.h"
#include "services/ensemble/core/own_state.h"
#include "services/ensemble/core/role.h"

namespace conclave::ensemble {

ElectionPort::Settings election_port_settings(const MemberSettings& settings);
// The hosts of all servers, as the lists have them.
std::vector<std::string> hosts_of(const MemberSettings& settings);

class Member final : public replica::ReplicaPort, private RoleHost {
 public:
  // `disk`: null for an observer that keeps nothing. It and `world` outlive the member.
  Member(const env::World& world, MemberSettings settings, Disk* disk);
  ~Member() override;

  // `failed`: the disk did; this process must end. Error: a port cannot be opened.
  Result<> start(std::function<void(const Error&)> failed);
  // What the owner does when the ensemble becomes a cell.
  struct FinishHooks {
    // While this is true, the owner must not submit requests.
    std::function<void(bool is_paused)> pause = [](bool) {};
    // The member has no role any more, and has nothing left to write. Its tree may lack the last transactions.
    std::function<void(FinishPlan)> finished = [](const FinishPlan&) {};
  };
  void on_finish(FinishHooks hooks) { hooks_ = std::move(hooks); }
  wire::zookeeper::FinishStatus request_finish(wire::zookeeper::FinishAction action);
  // After `finished`. The member can only be destroyed afterwards.
  std::unique_ptr<state::Service> take_tree() { return state_.take_tree(); }
  // Leaves. Requests under way are answered with connection_loss.
  void stop();

  void add_observer(replica::ReplicaObserver* observer) override { state_.observers().push_back(observer); }
  void remove_observer(replica::ReplicaObserver* observer) override { std::erase(state_.observers(), observer); }
  void set_gate(replica::ChangeGate*) override {}  // other leaders know of none
  void release(uint64_t, std::function<void()> evaluated) override { evaluated(); }
  ReplicaId id() const override { return id_; }
  void submit(state::Request request, replica::Completion done) override;
  void sync(replica::Completion done) override;
  uint64_t touch(SessionId id) override;
  void expedite_touches(uint64_t batch) override;
  SessionId new_session_id() override { return SessionId(next_session_++); }
  const state::Service& state() const override { return state_.tree(); }
  std::vector<replica::StateDigest> digests() const override { return state_.digests(); }
  void copy_state(std::move_only_function<void(Result<std::unique_ptr<replica::StateCopy>>)> done) override;
  bool serving() const override { return serving_; }
  bool alone() const override { return false; }
  replica::Status status() const override;
  std::vector<std::string> hosts() const { return hosts_of(settings_); }

 private:
  void load();
  void look();
  void on_notification(int64_t sender, const Notification& said);
  // Does what the election wants.
  void elect();
  void begin_role();
  void set_serving(bool serving);
  void tell_leader_known(bool known);
  replica::CatchUps catch_ups() const;  // since the start
  void answer_lost(replica::Completion done);

  void on_serving(Epoch epoch, const std::string& config) override;
  void on_servers(const std::string& config) override;
  void on_next_servers(const std::string& config) override;
  void know_servers();
  void keep(const wire::apache::QuorumConfig& servers, bool in_force) const;
  void on_over(const std::string& why, Then then) override;
  std::optional<Readiness> on_finish_step(FinishStep step) override;
  void on_finished(FinishPlan plan) override;
  void on_herald(FinishPlan plan);
  void drop_role();

  env::World world_;
  MemberSettings settings_;
  std::string config_;  // the list of servers, as text
  ReplicaId id_;
  int64_t next_session_;
  OwnState state_;
  Election election_;
  ElectionPort port_;
  env::TimerId timer_ = 0;  // of the election
  uint64_t elections_ = 0;
  uint64_t last_batch_ = 0;      // of heartbeats
  replica::CatchUps catch_ups_;  // under former roles
  std::unique_ptr<Role> role_;
  std::vector<std::unique_ptr<Role>> gone_;  // they are what calls
  FinishHooks hooks_;
  Readiness readiness_;  // as of the last check
  bool is_looking_ = false, has_finished_ = false, has_ignored_herald_ = false;
  bool serving_ = false, stopping_ = false;
  Instant serving_since_;
  Alive alive_;
};

}  // namespace conclave::ensemble
