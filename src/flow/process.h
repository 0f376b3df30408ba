// What users write: one process of a flow. A flow is a set of processes that send each other messages, and whose state
// outlives kill -9 with exactly the right result: as if no process had ever ended. The machine (machine.h) calls these
// functions one at a time.
//
// Piecewise determinism (ML-01): what begin() and receive() do may depend on the state, on the message and on what the
// context gives, and on nothing else: no clock, no random numbers, no order of addresses in memory. After a crash the
// same calls are made again, and must do the same again.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/bytes.h"
#include "base/time.h"

namespace conclave::flow {

// In place of a process: whoever is outside the flow, for whom the driver speaks.
inline constexpr std::string_view kOutside;

// Valid as long as the call.
struct Message {
  std::string_view from;  // a process of the flow, or kOutside. The process itself: what it told itself with after()
  BytesView bytes;
};

class Context {
 public:
  // To a process of this flow, which may not have begun yet, or to kOutside. Arrives once, after all that this process
  // sent there before. Not to the process itself. A message has at most 1 MiB, here and below; a larger one or an
  // invalid name ends the process with an error.
  virtual void send(std::string_view to, Bytes bytes) = 0;
  // This comes to the process itself, not before `delay` has passed.
  virtual void after(Duration delay, Bytes bytes) = 0;
  // When the message came, since 1970. If the wall clock is set back, this keeps running instead.
  virtual int64_t now_ms() const = 0;
  // Not for secrets.
  virtual uint64_t random() = 0;
  // Under Keep::own: this is a good moment for a checkpoint, when the call has returned. It is left out while the last
  // one is being written. Otherwise it does nothing.
  virtual void save() = 0;

 protected:
  ~Context() = default;
};

class Process {
 public:
  virtual ~Process() = default;

  // Once in the life of the flow, before all messages.
  virtual void begin(Context& /*context*/) {}
  virtual void receive(const Message& message, Context& context) = 0;

  // All of the state, and back. load() replaces what is there.
  virtual Bytes save() = 0;
  virtual void load(BytesView state) = 0;
};

}  // namespace conclave::flow
