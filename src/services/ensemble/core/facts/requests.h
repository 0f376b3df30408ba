// Converts requests of our clients to the format that a leader of Apache ZooKeeper accepts: that of the client
// protocol. Pure.
#pragma once

#include <expected>

#include "base/bytes.h"
#include "state/txn/outcome.h"
#include "state/txn/request.h"
#include "wire/zookeeper/protocol.h"

namespace conclave::ensemble {

struct WireRequest {
  wire::zookeeper::OpCode op = wire::zookeeper::OpCode::error;
  Bytes body;
};

// Errors: what to answer at once, since that leader must not get it or could not understand it.
std::expected<WireRequest, state::Code> to_wire(const state::RequestBody& body);

}  // namespace conclave::ensemble
