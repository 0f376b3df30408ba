// What programs write for the way into a flow and out of it. docs/addons/flows.md explains how to use it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "base/bytes.h"

namespace conclave::flow {

// Whoever is outside of the flow, for one of its processes (kOutside). Called on the thread of that process, between
// two messages; a call that takes long holds it up.
//
// Messages are numbered from 1, in each direction. So nothing is lost or doubled if post() can begin anywhere, and
// take() knows what it has had: a file with positions, a table with the number of the last one in the same transaction.
class Outside {
 public:
  virtual ~Outside() = default;

  // Message `number` for the process, if it is there. After a crash it is asked again from the first one on that the
  // process does not know of, and has to be the same if settled() had not told of it.
  virtual std::optional<Bytes> post(uint64_t /*number*/) { return std::nullopt; }
  // Nothing can undo any more that the flow has the messages up to this one. They are not asked for again.
  virtual void settled(uint64_t /*number*/) {}

  // What the process has sent to kOutside. After a crash it may come again, with the same number and the same bytes.
  virtual void take(uint64_t /*number*/, BytesView /*message*/) {}

  // At the start: `wake`, which any thread may call as long as the process runs, has post() asked at once. Without it
  // that takes up to 20 ms.
  // NOLINTNEXTLINE(performance-unnecessary-value-param): others keep it
  virtual void begin(std::function<void()> /*wake*/) {}
};

}  // namespace conclave::flow
