// Where the parts of a proxy send their messages. No call here calls a part back.
#pragma once

#include <cstdint>

#include "base/bytes.h"
#include "base/work/budget.h"
#include "wire/chubby/relay.h"

namespace conclave::proxy {

namespace wire = conclave::wire::chubby;

// The number by which the master knows the connection of a client.
using ClientId = uint64_t;

// The work of sending a small message to a client, with its system call.
inline constexpr size_t kSendCost = 10 * cost::kUpdate;

class Ports {
 public:
  // A whole frame. It is dropped if the client has gone.
  virtual void to_client(ClientId client, Bytes frame) = 0;
  virtual void to_master(const wire::FromProxy& message) = 0;

  // Passes a message of the client on to the master.
  void relay(ClientId client, const wire::ClientMessage& message) {
    wire::FromProxy envelope;
    envelope.mutable_relayed()->set_client(client);
    envelope.mutable_relayed()->set_frame(wire::frame_of(message));
    to_master(envelope);
  }

 protected:
  ~Ports() = default;
};

}  // namespace conclave::proxy
