// The role of a follower: its connection to the leader, applying the leader's transactions to the state, and forwarding
// the requests of our clients. The protocol is in quorum/learner.h.
#pragma once

#include <memory>
#include <string>

#include "base/alive.h"
#include "services/ensemble/core/own_state.h"
#include "services/ensemble/core/quorum/learner.h"
#include "services/ensemble/core/role.h"
#include "services/ensemble/core/waiting_requests.h"

namespace conclave::ensemble {

class Following final : public Role {
 public:
  Following(const env::World& world, const MemberSettings& settings, OwnState& state, RoleHost& host, Addresses leader,
            int64_t leader_number);
  ~Following() override;

  void submit(state::Request request, replica::Completion done) override;
  void sync(replica::Completion done) override;
  uint64_t touch(SessionId session, int32_t timeout_ms) override;
  void expedite_touches(uint64_t batch) override;
  size_t outstanding() const override { return waiting_.size(); }

 private:
  class Connection;

  void connect();
  void on_connected(std::unique_ptr<env::Stream> stream);
  void on_data(BytesView bytes);
  // Does what the learner wants. The role may be over behind it.
  void settle();
  void settle_soon();
  void end(const std::string& why, RoleHost::Then then = RoleHost::Then::look);
  // What is here does not fit what the leader has.
  void stray(const Error& error);
  void watch_leader();
  void finish();

  Result<> take(const NewState& news);
  Result<> take(const Record& news);
  Result<> take(const InStep& news);
  Result<> take(const Synced& news);
  Result<> take(const Revalidated& news);
  Result<> take(const NextServers& news);
  Result<> take(const NewServers& news);

  env::World world_;
  const MemberSettings& settings_;
  OwnState& state_;
  RoleHost& host_;
  Addresses leader_;
  int64_t leader_number_;
  int attempts_ = 0;
  std::unique_ptr<Connection> connection_;
  std::optional<Learner> learner_;
  Instant heard_;
  WaitingRequests waiting_;
  // It has arrived while synchronizing, and is committed only if this leader gets a quorum.
  std::optional<FinishPlan> plan_;
  bool is_serving_ = false;
  SessionId last_touched_;
  // Batches of heartbeats are numbered from the clock, so that they follow those of earlier roles.
  uint64_t next_batch_ = static_cast<uint64_t>(world_.clock.now().us) + 1;
  uint64_t last_touched_batch_ = 0;
  bool is_confirming_ = false;  // the batch before the next one is in flight
  bool over_ = false, settle_asked_ = false, other_leads_ = false, leaving_ = false;
  Alive alive_;
};

}  // namespace conclave::ensemble
