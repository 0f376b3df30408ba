// Requests that are answered from the local state: reads, and the bookkeeping of watches (FinalRequestProcessor of
// ZooKeeper 3.8.0). Loop thread only; no I/O.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "frontend/zookeeper/answers/long_answer.h"
#include "frontend/zookeeper/watches/watch_manager.h"
#include "state/service/service.h"
#include "wire/zookeeper/jute.h"
#include "wire/zookeeper/protocol.h"
#include "wire/zookeeper/records.h"
#include "wire/zookeeper/release.h"

namespace conclave::frontend::zookeeper {

namespace wire = conclave::wire::zookeeper;

// The reader's own watches.
class WatchPort {
 public:
  virtual ~WatchPort() = default;
  // False: a limit was reached and nothing was added.
  [[nodiscard]] virtual bool watch(std::string_view path, WatchTable table) = 0;
  [[nodiscard]] virtual bool watch_persistent(std::string_view path, PersistentMode mode) = 0;
  virtual bool watches(std::string_view path, WatchScope scope) const = 0;
  virtual bool unwatch(std::string_view path, WatchScope scope) = 0;
  // The id of the cell. Nothing: the reader follows a subtree already.
  virtual std::optional<CellId> follow(std::string_view path) = 0;
  // An event that the reader missed while it was away (setWatches): to be sent before the reply.
  virtual void notify(WatchEvent event, std::string_view path) = 0;
};

struct ReadContext {
  const state::Service& state;
  const state::Identities& identities;  // of the client
  const state::Identities& who;         // what access lists are checked against
  SessionId session;
  size_t room;  // for bytes in the output; longer data is sent as a tail
  wire::Release release;
  bool marks_ephemerals;  // see wire::kMarkEphemerals
  bool standalone_enabled;
  WatchPort& watches;
};

// The part of a reply that is made while the client reads it.
struct ReplyTail {
  std::unique_ptr<LongAnswer> answer;
  size_t bytes = 0;
};

// Appends the body of a reply about /zookeeper/config, with the members as clients see them (published_members.h). The
// tree keeps the text that earlier releases write, so the reply is the same under a master of any release.
void write_members(wire::OpCode op, BytesView stored, wire::Stat stat, bool standalone_enabled, wire::Writer* out);

// Runs the request whose body is `in` and appends the body of the reply to `out`, or sets `tail`. On an error both must
// be thrown away: error replies carry no body. Permissions: getData, getChildren, getChildren2, getAllChildrenNumber
// need read; getACL read or admin (digest hashes are hidden without admin); exists read or none, by the release; the
// watch requests none. A watch for which there is no room answers quota_exceeded, which nothing else does. REQUIRES:
// row_of(op) says read, and long_read.h has no function for it.
wire::ErrorCode run_read(wire::OpCode op, wire::Reader* in, const ReadContext& reader, wire::Writer* out,
                         ReplyTail* tail);

}  // namespace conclave::frontend::zookeeper
