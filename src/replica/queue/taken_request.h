// A request that the master has taken from its origin and that has no outcome yet.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "base/ids.h"
#include "base/time.h"
#include "state/txn/in_parts.h"
#include "state/txn/request.h"
#include "state/txn/transaction.h"
#include "wire/peer/request_messages.h"

namespace conclave::replica {

struct TakenRequest {
  wire::peer::ForwardKind kind = wire::peer::ForwardKind::request;
  state::RequestTag tag;  // Its number is 0 in the master's own requests.
  state::Request request;
  uint64_t arrival = 0;   // RequestQueue numbers the requests from 1.
  Instant waits_since{};  // The time at which it was first held, or 0.
  // A request of this replica's own clients is shared with the forwarder, because a large one takes long to copy. It
  // then stands in for `request`.
  std::shared_ptr<const state::Request> shared = nullptr;
  std::shared_ptr<state::UnreadOperations> unread = nullptr;  // of a long multi that another replica has forwarded
  std::function<void()> evaluated = nullptr;                  // from Proposer::release()

  const state::Request& get() const { return shared != nullptr ? *shared : request; }
};

}  // namespace conclave::replica
