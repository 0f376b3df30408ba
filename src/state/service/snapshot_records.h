// Splits the stream of a snapshot into records, and decodes those with several fields. It takes any bytes; all errors
// are `corrupt`. Private to state/service. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "base/codec/codec.h"
#include "base/result.h"
#include "state/service/kept_replies.h"
#include "state/service/snapshot_format.h"
#include "state/session/session_table.h"
#include "state/tree/node.h"

namespace conclave::state::snapshot {

// Checks the beginning of the stream and the order of the record types.
class RecordSplitter {
 public:
  using Take = absl::FunctionRef<Result<>(Record type, BytesView body)>;

  // A chunk may be cut anywhere. An error of `take` is returned as it is.
  Result<> feed(BytesView chunk, Take take);
  bool has_ended() const { return last_ == Record::end; }

 private:
  // Takes the records that are whole off the front of `*in`.
  Result<> consume(BytesView* in, Take take);

  Bytes rest_;  // an incomplete record
  bool has_magic_ = false;
  std::optional<Record> last_;
};

struct Header {
  Zxid zxid;
  int64_t time_ms = 0;
  uint64_t nodes = 0, sessions = 0, acls = 0, digest = 0;
  bool continues = false;  // Nodes were taken over from an earlier snapshot.
};
Result<Header> decode_header(BytesView body);

Result<std::pair<uint32_t, Acl>> decode_acl(BytesView body);
Result<std::pair<SessionId, SessionRecord>> decode_session(BytesView body);
// Adds the replies of one session to `replies`, and returns that session.
Result<SessionId> decode_calls(BytesView body, KeptReplies* replies);

// What follows the path in a node record. `data` points into the record.
struct NodeFields {
  uint8_t kind = 0;
  uint64_t acl = 0;
  Zxid czxid, mzxid, pzxid;
  int64_t ctime_ms = 0, mtime_ms = 0, owner = 0, creates = 0;
  int32_t version = 0, aversion = 0;
  BytesView data;

  bool has_null_data() const { return (kind & kNullData) != 0; }
  // Sets everything but the data and the ACL.
  void copy_to(Node* node) const;
};
// `path` is only for messages.
Result<NodeFields> decode_node_fields(Decoder& in, const std::string& path);

}  // namespace conclave::state::snapshot
