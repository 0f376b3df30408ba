// The role of a server while its ensemble has a leader: how the requests of its clients are carried out. Loop thread
// only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/time.h"
#include "env/world.h"
#include "replica/replica_port.h"
#include "services/ensemble/core/addresses.h"
#include "services/ensemble/core/election/voters.h"
#include "services/ensemble/core/finish/plan.h"
#include "state/service/evaluate/evaluator.h"
#include "wire/apache/quorum_config.h"
#include "wire/apache/records.h"
#include "wire/zookeeper/finish.h"
#include "wire/zookeeper/release.h"

namespace conclave::ensemble {

struct MemberSettings {
  int64_t self = 0;
  wire::apache::QuorumConfig servers;  // as the others have them. We may be none of them: then we are an observer
  // That was proposed, and is perhaps in force elsewhere. Until that is known nobody decides without its voters.
  std::optional<wire::apache::QuorumConfig> next_servers;
  Addresses election_listen;
  Addresses election_addresses;  // as the others know them
  Addresses quorum_listen;
  bool takes_servers = false;  // reconfigEnabled: a later list of servers that another one has is in force here, too
  // Writes one to where `servers` was read from. `in_force`: otherwise it is proposed.
  std::function<Result<>(const wire::apache::QuorumConfig& later, bool in_force)> keep_servers;
  // Those of the other servers, too: tickTime, initLimit, syncLimit, jute.maxbuffer, and what leaders let in.
  Duration tick = Duration::seconds(2);
  int64_t init_limit = 10;
  int64_t sync_limit = 5;
  size_t buffer_bytes_max = wire::apache::kBufferBytesMax;
  state::EvaluatorSettings evaluation;
  wire::zookeeper::Release release = wire::zookeeper::kDefaultRelease;  // of the other servers
  Duration reap_every = Duration::seconds(60);                          // znode.container.checkIntervalMs
  bool finishes_unasked = false;                                        // --finish
  // Fills in Readiness::cell and Readiness::problems. Blocking.
  std::function<void(const state::Service&, const wire::apache::QuorumConfig&, Readiness*)> check_as_replica = nullptr;

  Voters voters() const {
    Voters voters = Voters::of(servers);
    if (next_servers) voters.next.push_back(Voters::of(*next_servers));
    return voters;
  }
  bool is_voter() const { return voters().contains(self); }
  int64_t config_version() const { return static_cast<int64_t>(servers.members.version); }
};

class RoleHost {
 public:
  virtual ~RoleHost() = default;
  // Clients are served from now on. `config`: the list of servers that is in force.
  virtual void on_serving(Epoch epoch, const std::string& config) = 0;
  virtual void on_servers(const std::string& config) = 0;
  // That may come into force: from now on its voters decide, too.
  virtual void on_next_servers(const std::string& config) = 0;
  // Another leader has to be found. The role is destroyed later, and must not call any more.
  enum class Then { look, load };  // `load`: the tree and the history first, from the disk
  virtual void on_over(const std::string& why, Then then) = 0;
  // The step was applied just now. Returns the report for the leader, if one is due.
  virtual std::optional<Readiness> on_finish_step(FinishStep step) = 0;
  // The plan is committed, and everything before it is applied. The role must not call any more.
  virtual void on_finished(FinishPlan plan) = 0;
};

class Role {
 public:
  virtual ~Role() = default;  // answers what is under way with connection_loss
  // REQUIRES of all: serving. Completions come later.
  virtual void submit(state::Request request, replica::Completion done) = 0;
  virtual void sync(replica::Completion done) = 0;
  virtual uint64_t touch(SessionId session, int32_t timeout_ms) = 0;
  virtual void expedite_touches(uint64_t /*batch*/) {}
  virtual size_t outstanding() const = 0;
  // Does this server follow us, with all that we began with?
  virtual bool is_followed_by(int64_t /*server*/) const { return false; }
  virtual replica::CatchUps catch_ups() const { return {}; }
  virtual wire::zookeeper::FinishStatus request_finish(wire::zookeeper::FinishAction /*action*/) { return {}; }
};

}  // namespace conclave::ensemble
