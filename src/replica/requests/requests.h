// Clients' requests between the replica that receives them and the master; this replica may be either or both. Connects
// Forwarder and Proposer with each other, with the engine, and with those of other replicas on the channel `requests`.
// Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "env/jobs.h"
#include "env/world.h"
#include "replica/log/driver.h"
#include "replica/members/roster.h"
#include "replica/members/shown_members.h"
#include "replica/reconfiguration.h"
#include "replica/replica_port.h"
#include "replica/requests/forwarder.h"
#include "replica/requests/housekeeping.h"
#include "replica/requests/proposer.h"
#include "replica/turns.h"
#include "state/txn/cell_record.h"

namespace conclave::replica {

class Requests final : public env::PeerReceiver, private MasterPorts, private ForwarderPorts {
 public:
  // `answered_last` is called when this replica has left the cell, and the master has answered what it was asked.
  Requests(env::World& world, const Options& options, const state::Service& service, Driver& driver,
           const Roster& roster, Deadlines& deadlines, Reconfiguration& reconfiguration, Turns& turns,
           std::function<void()> answered_last);
  ~Requests() override { *alive_ = false; }

  // --- of our clients: as ReplicaPort has them
  void submit(state::Request request, Duration master_timeout, Completion done);
  void sync(Duration master_timeout, Completion done);
  void set_gate(ChangeGate* gate) { gate_ = gate; }
  void release(uint64_t ticket, std::function<void()> evaluated);
  size_t outstanding() const { return forwarder_.outstanding(); }
  // Of the request that was submitted last.
  uint64_t last_number() const { return forwarder_.last_number(); }
  // Nobody knows any more what becomes of them.
  void fail_all() { forwarder_.fail_all(); }
  // Does the same for those whose timeout is no longer than this.
  void fail_timed_out(Duration waited, bool spares_default) { forwarder_.fail_timed_out(waited, spares_default); }
  // This replica has left the cell, and applies nothing more: completes what the master says has been done.
  void complete_last() { forwarder_.complete_last(); }

  // --- what the cell is doing
  // Requests go to this master from now on; 0: nobody knows one.
  void on_master(ReplicaId master, Epoch epoch) { forwarder_.on_master(master, epoch); }
  // This replica is the master of `epoch`, until end().
  void lead(Epoch epoch);
  void end();
  bool leads() const { return proposer_.active(); }
  bool has_led(Epoch epoch) const { return proposer_.epoch() == epoch; }
  // Proposes a change of the cell record that no client has requested. REQUIRES: leads().
  void change_cell(const state::CellChange& change);
  // As state::Evaluator::renew_settled_lease. REQUIRES: leads().
  int64_t renew_settled_lease(int64_t lease) { return proposer_.renew_settled_lease(lease); }

  bool needs_outcome(const state::RequestTag& origin) const {
    return origin.replica == self_ || (leads() && roster_.has_left(origin.replica));
  }
  // `index` is the last entry that is wholly applied. `txn_bytes`: of the transaction, as the log has it.
  void on_applied(state::Applied& applied, Index index, size_t txn_bytes);
  // Completes the request of a transaction, if it is ours.
  void complete(state::Applied& applied, Index index) { forwarder_.on_applied(applied, index, flushed_at_); }
  // An entry with members was applied; `changed`: they count now.
  void on_members(bool changed);
  void on_state_replaced() { forwarder_.on_state_replaced(service_.last_zxid(), world_.clock.now()); }
  void on_reads_granted(const std::vector<consensus::ReadGrant>& reads);
  void on_reads_refused(const std::vector<uint64_t>& tokens);

  void on_tick();
  // End of a turn: what came in is evaluated, or forwarded, together.
  void flush();

  const MessageSizes& proposals() const { return proposals_; }
  size_t bytes_in_flight() const { return proposer_.bytes_in_flight(); }
  ProposerFigures proposer_figures() const { return proposer_.figures(); }
  ForwarderFigures forwarder_figures() const { return forwarder_.figures(); }

 private:
  // env::PeerReceiver
  void on_peer_frame(ReplicaId from, BytesView frame) override;
  void on_peer_up(ReplicaId peer) override;
  void on_peer_activity(ReplicaId peer, env::LinkActivity activity) override;
  // MasterPorts
  bool propose(std::vector<Blob> facts) override {
    return !driver_.is_congested() && driver_.propose(std::move(facts));
  }
  void ask_read_barrier(uint64_t token) override { driver_.feed(consensus::ReadBarrier{token}); }
  void take_next_ballot() override { driver_.feed(consensus::TransferLead{self_}); }
  bool may_checkpoint_leases() const override;
  void answer(ReplicaId origin, wire::peer::Answers answers) override;
  std::expected<bool, state::Code> reconfigured(const state::ReconfigRequest& request, const state::RequestTag& tag,
                                                uint64_t ticket) override;
  std::string member_config(std::string_view shown, Zxid at) const override { return shown_.text(shown, at); }
  bool admit(const state::Transaction& txn, uint64_t ticket) override {
    return gate_ == nullptr || gate_->admit(txn, ticket);
  }
  int64_t time_left() override {
    const int64_t left = jobs_.left_in(env::Lane::evaluating);
    if (left <= 0) evaluating_.wake();
    return left;
  }
  void continue_later() override { evaluating_.wake(); }
  void spend(int64_t nanoseconds) override {
    jobs_.charge(env::Lane::evaluating, nanoseconds);
    time_left();
  }
  // ForwarderPorts
  void forward(ReplicaId master, wire::peer::Forward forward) override;
  void take_own(wire::peer::ForwardKind kind, uint64_t number, std::shared_ptr<const state::Request> request) override;

  state::Code objection_to(const state::Request& request) const;
  state::Code objection_to(const state::CellChange& change) const;
  DataFormat newest_format_of(ReplicaId member) const;
  void on_answers(wire::peer::Answers answers);
  void answer_who_left(const state::Applied& applied, Index index);
  void publish_members();
  void propose_gathered();

  env::World& world_;
  const ReplicaId self_;
  const bool checkpoints_leases_;
  const bool finalizes_new_cell_;
  const state::Service& service_;
  Driver& driver_;
  const Roster& roster_;
  Reconfiguration& reconfiguration_;
  Turns& turns_;
  const ShownMembers shown_;
  const std::function<void()> answered_last_;
  ChangeGate* gate_ = nullptr;
  ConfigNode config_{service_, *this};
  Proposer proposer_;
  Housekeeping housekeeping_;
  Forwarder forwarder_;
  const Duration forward_retry_;
  Instant flushed_at_ = world_.clock.now();  // It is at most a tick old, which is exact enough for retries.
  MessageSizes proposals_;
  bool members_to_publish_ = false;
  env::TimerId gathering_ = 0;
  env::Jobs& jobs_ = world_.executor.jobs();
  // The proposer takes its time from the lane directly, since it also evaluates outside of this job.
  env::Job evaluating_{world_.executor, "evaluating requests",
                       [this](Budget&) {
                         proposer_.drain_backlog();
                         turns_.end_soon();
                         return env::Progress::done;
                       },
                       env::Lane::evaluating};
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace conclave::replica
