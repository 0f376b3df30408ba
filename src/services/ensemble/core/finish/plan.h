// The messages with which the servers of an ensemble agree to become a cell
// (docs/internals/design/from-zookeeper.md). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/codec/data_format.h"
#include "base/ids.h"
#include "state/service/service.h"

namespace conclave::ensemble {

// The leader announces a step by a transaction that changes nothing, has no session, and has this number as its xid.
// ZooKeeper and earlier releases store such a transaction, and do not answer.
enum class FinishStep : int32_t {
  check = -0x464E'01,   // Every server reports its Readiness.
  pause = -0x464E'02,   // Every server holds back new requests, and reports again.
  resume = -0x464E'03,  // The attempt is over.
};
std::optional<FinishStep> finish_step_of(SessionId session, int32_t xid);

struct Readiness {
  Zxid zxid;                               // of the step
  uint64_t digest = 0;                     // of the nodes and sessions after it
  bool finishes_unasked = false;           // The server was started with --finish.
  std::string cell = {};                   // describes the settings on which all replicas must agree
  std::vector<std::string> problems = {};  // why it could not run as a replica
  friend bool operator==(const Readiness&, const Readiness&) = default;
};
Bytes encode(const Readiness& readiness);
std::optional<Readiness> decode_readiness(BytesView bytes);
// It is equal on all servers of an ensemble after the same transaction.
uint64_t ensemble_digest(const state::Service& tree);

// The last transaction of the ensemble. With the state before it, it determines the first state of the cell.
struct FinishPlan {
  // The plan has to fit into a message of the election port.
  static constexpr size_t kSessionsMax = 200'000;
  struct Founder {
    int64_t server = 0;
    uint64_t disk = 0;  // 0: an observer
    friend bool operator==(const Founder&, const Founder&) = default;
  };

  Zxid zxid;
  int64_t time_ms = 0;
  DataFormat format = kNewestDataFormat;
  Bytes secret = {};
  std::vector<Founder> founders = {};
  std::string config = {};  // the text of /zookeeper/config
  Bytes owners = {};        // For each session, in the order of their IDs, the ReplicaId that its client uses.
  friend bool operator==(const FinishPlan&, const FinishPlan&) = default;

  Zxid last_before() const { return Zxid(zxid.value - 1); }
};
// Returns a transaction of a type that ZooKeeper does not know, and so never acknowledges.
Bytes encode(const FinishPlan& plan);
// Nothing: the bytes are another transaction, or no transaction.
std::optional<FinishPlan> decode_finish_plan(BytesView transaction);
// The plan in the place of the list of servers in a vote. To ZooKeeper, it is a comment in an empty list.
std::string plan_as_vote(BytesView transaction);
std::optional<FinishPlan> plan_in_vote(std::string_view config);

}  // namespace conclave::ensemble
