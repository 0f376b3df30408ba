// A replica as front ends see it, whose clients' changes are recorded: every request goes through here, and its outcome
// comes back the same way, also when the client has gone meanwhile. Where nothing is recorded front ends have the
// replica itself, and pay nothing. Loop thread only.
#pragma once

#include <memory>
#include <optional>

#include "replica/replica_port.h"
#include "security/audit/log.h"

namespace conclave::server {

class RecordingReplica final : public replica::ReplicaPort, private replica::ReplicaObserver {
 public:
  // `log` outlives the replica, which completes requests until its end; the replica outlives this.
  RecordingReplica(replica::ReplicaPort& replica, audit::Log& log);
  ~RecordingReplica() override;

  void submit(state::Request request, replica::Completion done) override {
    submit_with_timeout(std::move(request), Duration{0}, std::move(done));
  }
  void submit_with_timeout(state::Request request, Duration master_timeout, replica::Completion done) override;

  void add_observer(replica::ReplicaObserver* observer) override { replica_.add_observer(observer); }
  void remove_observer(replica::ReplicaObserver* observer) override { replica_.remove_observer(observer); }
  void pause_applying(bool is_paused) override { replica_.pause_applying(is_paused); }
  void set_gate(replica::ChangeGate* gate) override { replica_.set_gate(gate); }
  void release(uint64_t ticket, std::function<void()> evaluated) override {
    replica_.release(ticket, std::move(evaluated));
  }
  ReplicaId id() const override { return replica_.id(); }
  void sync(replica::Completion done) override { replica_.sync(std::move(done)); }
  void sync_with_timeout(Duration master_timeout, replica::Completion done) override {
    replica_.sync_with_timeout(master_timeout, std::move(done));
  }
  uint64_t touch(SessionId id) override { return replica_.touch(id); }
  void expedite_touches(uint64_t batch) override { replica_.expedite_touches(batch); }
  bool renew(SessionId id) override { return replica_.renew(id); }
  SessionId new_session_id() override { return replica_.new_session_id(); }
  const state::Service& state() const override { return replica_.state(); }
  std::vector<replica::StateDigest> digests() const override { return replica_.digests(); }
  void copy_state(std::move_only_function<void(Result<std::unique_ptr<replica::StateCopy>>)> done) override {
    replica_.copy_state(std::move(done));
  }
  bool serving() const override { return replica_.serving(); }
  std::optional<Duration> waiting_for_master() const override { return replica_.waiting_for_master(); }
  bool healing() const override { return replica_.healing(); }
  CellId cell() const override { return replica_.cell(); }
  bool alone() const override { return replica_.alone(); }
  replica::Status status() const override { return replica_.status(); }

 private:
  // Ephemeral nodes go with their session, without a request.
  void on_applied(const state::Applied& applied) override;
  void on_state_replaced() override {}
  void on_serving_changed(bool) override {}

  replica::ReplicaPort& replica_;
  audit::Log& log_;
};

}  // namespace conclave::server
