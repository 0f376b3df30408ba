// The data of a session that all parts of its master share. Data that only one part needs is in that part. Data that
// outlives the master is in the replicated state.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/btree_map.h"
#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"
#include "state/txn/acl.h"
#include "wire/chubby/message.h"

namespace conclave::tenants {
class Tenancy;
}

namespace conclave::frontend::chubby {

namespace wire = conclave::wire::chubby;

// Where its client can be told something. Implemented by Connection.
class ClientLink {
 public:
  virtual ~ClientLink() = default;
  virtual std::string peer() const = 0;
  // A whole frame.
  virtual void send(Bytes frame) = 0;
  void send(const wire::ServerMessage& message) {
    Bytes frame;
    put_frame(message, &frame);
    send(std::move(frame));
  }
  // Sends one frame that is in several pieces, and may move from them.
  virtual void send_pieces(std::span<Bytes> frame) {
    for (const Bytes& piece : frame.subspan(1)) frame.front() += piece;
    send(std::move(frame.front()));
  }
  // Returns whether an answer of this size must wait, because the unread answers of all clients take too much memory.
  virtual bool lacks_memory_for(size_t /*bytes*/) const { return false; }
  // The longest that the client takes.
  virtual size_t frame_bytes_max() const = 0;
  // Closes when everything is sent.
  virtual void finish() = 0;
  // Closes at once; the reason is for the log.
  virtual void fail(std::string_view reason) = 0;
};

// Gets the messages of a connection that is a proxy's. Implemented by Relay.
class FrameTaker {
 public:
  virtual ~FrameTaker() = default;
  // An error ends the connection.
  virtual Result<> take(BytesView message) = 0;
};

// The way by which a client is connected.
struct Route {
  uint64_t proxy = 0;   // the number of the proxy's connection; 0: there is none between
  uint64_t client = 0;  // the number that the proxy has for the client's connection

  bool direct() const { return proxy == 0; }
  friend auto operator<=>(const Route&, const Route&) = default;
};

struct Session {
  Duration lease;  // of each grant
  state::Identities identities;
  ClientLink* link = nullptr;                           // null: not connected
  Route route = {};                                     // of `link`
  std::shared_ptr<tenants::Tenancy> tenancy = nullptr;  // null: the server has no tenants
  bool may_cache = true;                                // known once the client is connected
};

// Those of one mastership. Only Master changes them.
using Sessions = absl::btree_map<SessionId, Session>;

}  // namespace conclave::frontend::chubby
