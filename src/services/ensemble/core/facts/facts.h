// Converts committed transactions of Apache ZooKeeper to facts of our state: same changes, same numbers. Pure.
#pragma once

#include <optional>

#include "base/ids.h"
#include "base/result.h"
#include "state/service/service.h"
#include "wire/apache/transaction.h"

namespace conclave::ensemble {

struct Facts {
  state::Transaction transaction;  // views of data point into the one that it was made from
  // What the client is told if the leader refused its request. Then the transaction changes nothing.
  std::optional<state::Outcome> refusal;
};

// `state`: with all earlier transactions. `self`: owns every session here, since only the leader knows where a client
// is. Error: corrupt, when the change does not fit the state: it is not the leader's any more.
Result<Facts> facts_of(const wire::apache::Transaction& from, const state::Service& state, ReplicaId self);

}  // namespace conclave::ensemble
