// Lets a ZooKeeper front end keep its connections while the server behind it changes from a member of a ZooKeeper
// ensemble into a replica of a cell. Both have the same state::Service. Loop thread only.
//
//   pause()    Requests wait here, so that none is in flight when the ensemble ends. Reads continue.
//   detach()   The member may be destroyed. The loop must not run until attach().
//   attach()   The waiting requests go to the replica when it serves.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "env/executor.h"
#include "replica/replica_port.h"

namespace conclave::server {

class HandoverPort final : public replica::ReplicaPort, private replica::ReplicaObserver {
 public:
  // If the cell does not serve by then, the clients are disconnected and look for another server.
  static constexpr Duration kGapMax = Duration::seconds(10);

  HandoverPort(env::Executor& executor, replica::ReplicaPort& member);
  ~HandoverPort() override { detach(); }

  void pause() { is_paused_ = true; }
  void resume();
  void detach();
  // REQUIRES: the replica does not serve yet, and outlives this.
  void attach(replica::ReplicaPort& replica);

  void submit(state::Request request, replica::Completion done) override {
    submit_with_timeout(std::move(request), Duration{0}, std::move(done));
  }
  void submit_with_timeout(state::Request request, Duration master_timeout, replica::Completion done) override;
  void sync(replica::Completion done) override { sync_with_timeout(Duration{0}, std::move(done)); }
  void sync_with_timeout(Duration master_timeout, replica::Completion done) override;
  uint64_t touch(SessionId id) override;
  void expedite_touches(uint64_t batch) override;
  bool serving() const override { return is_in_gap_ || target_->serving(); }
  std::optional<Duration> waiting_for_master() const override;

  void add_observer(replica::ReplicaObserver* observer) override { observers_.push_back(observer); }
  void remove_observer(replica::ReplicaObserver* observer) override { std::erase(observers_, observer); }
  void pause_applying(bool is_paused) override;
  void set_gate(replica::ChangeGate* gate) override { target_->set_gate(gate); }
  void release(uint64_t ticket, std::function<void()> evaluated) override {
    target_->release(ticket, std::move(evaluated));
  }
  ReplicaId id() const override { return target_->id(); }
  CellId cell() const override { return target_->cell(); }
  SessionId new_session_id() override { return target_->new_session_id(); }
  const state::Service& state() const override { return target_->state(); }
  std::vector<replica::StateDigest> digests() const override { return target_->digests(); }
  void copy_state(std::move_only_function<void(Result<std::unique_ptr<replica::StateCopy>>)> done) override {
    target_->copy_state(std::move(done));
  }
  bool healing() const override { return target_->healing(); }
  bool alone() const override { return target_->alone(); }
  replica::Status status() const override { return target_->status(); }

 private:
  struct Waiting {
    std::optional<state::Request> request;  // nothing: a sync
    Duration master_timeout;
    replica::Completion done;
  };

  void end_gap();
  template <class Event, class... Arguments>
  void tell(Event event, const Arguments&... arguments) {
    for (replica::ReplicaObserver* observer : observers_) (observer->*event)(arguments...);
  }

  void on_applied(const state::Applied& applied) override { tell(&ReplicaObserver::on_applied, applied); }
  void on_state_replaced() override { tell(&ReplicaObserver::on_state_replaced); }
  void on_serving_changed(bool serving) override;
  void on_master_known(bool known) override { tell(&ReplicaObserver::on_master_known, known); }
  void on_mastership(std::optional<Epoch> epoch) override { tell(&ReplicaObserver::on_mastership, epoch); }
  void on_role(const replica::RoleReport& report) override { tell(&ReplicaObserver::on_role, report); }
  void on_touches_confirmed(uint64_t batch, std::span<const SessionId> except) override {
    tell(&ReplicaObserver::on_touches_confirmed, batch_offset_ + batch, except);
  }

  env::Executor& executor_;
  replica::ReplicaPort* target_;  // null: detached
  std::vector<replica::ReplicaObserver*> observers_;
  std::deque<Waiting> waiting_;
  bool is_paused_ = false;
  bool is_in_gap_ = false;  // The member served until its end, and the replica does not serve yet.
  env::TimerId gap_timer_ = 0;
  // Batches of heartbeats must keep rising, but the replica numbers its own from the start.
  uint64_t batch_offset_ = 0, highest_batch_ = 0;
};

}  // namespace conclave::server
