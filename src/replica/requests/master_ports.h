// What Proposer and Housekeeping ask of the rest of the replica.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "state/txn/outcome.h"
#include "state/txn/request.h"
#include "state/txn/transaction.h"
#include "wire/peer/request_messages.h"

namespace conclave::replica {

class MasterPorts {
 public:
  virtual ~MasterPorts() = default;
  // False: the engine did not take them.
  virtual bool propose(std::vector<Blob> facts) = 0;
  virtual void ask_read_barrier(uint64_t token) = 0;
  // The zxids of this epoch are nearly used up: end this mastership and begin the next one at once.
  virtual void take_next_ballot() = 0;
  // Checkpoints of leases are enabled, and the cell is finalized.
  virtual bool may_checkpoint_leases() const = 0;
  // To the origin's forwarder, which may be our own.
  virtual void answer(ReplicaId origin, wire::peer::Answers answers) = 0;
  // Does the cell have the members that `request` wants? False: it waits until Proposer::release(ticket). Or why not.
  virtual std::expected<bool, state::Code> reconfigured(const state::ReconfigRequest& request,
                                                        const state::RequestTag& tag, uint64_t ticket) = 0;
  // What /zookeeper/config is to say of the members in force instead of `shown`, in transaction `at`; empty: nothing.
  virtual std::string member_config(std::string_view shown, Zxid at) const = 0;
  // May this be proposed now? False: hold it until Proposer::release(ticket).
  virtual bool admit(const state::Transaction& txn, uint64_t ticket) = 0;
  // How much evaluating this turn still allows, in nanoseconds. If that is nothing, Proposer::drain_backlog() is due.
  virtual int64_t time_left() { return INT64_MAX; }
  virtual void spend(int64_t /*nanoseconds*/) {}
  // A request is unfinished, so Proposer::drain_backlog() is due even if there is time left.
  virtual void continue_later() {}
};

}  // namespace conclave::replica
