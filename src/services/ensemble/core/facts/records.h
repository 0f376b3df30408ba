// Converts facts of our state to transactions of Apache ZooKeeper: the reverse of facts.h. Pure.
#pragma once

#include <cstdint>
#include <span>

#include "base/bytes.h"
#include "state/txn/outcome.h"
#include "state/txn/transaction.h"
#include "wire/apache/records.h"

namespace conclave::ensemble {

// `number`: that of the request at the server where it came in; `asked`: what it asked for. create2 tells that server
// to answer with the numbers of the node, and reconfig all to go by what is written. `parts` is the same for each
// part of a multi; leave it empty for servers before 3.8.2, which do not know create2 there.
Bytes record_of(const state::Transaction& transaction, int32_t number, wire::apache::OpCode asked,
                std::span<const wire::apache::OpCode> parts = {});
// The record of a refused request: it uses the zxid and the time of `transaction`, which changes nothing.
Bytes refusal_of(const state::Transaction& transaction, SessionId session, int32_t number,
                 const state::Outcome& outcome, bool multi);

}  // namespace conclave::ensemble
