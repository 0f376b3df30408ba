// The records of the opcode `follow`, Conclave's own (docs/internals/protocols/zookeeper.md). Its request is a
// PathRequest. Views: see records.h. Pure.
#pragma once

#include <cstdint>
#include <string_view>
#include <tuple>
#include <vector>

#include "wire/zookeeper/protocol.h"
#include "wire/zookeeper/records.h"

namespace conclave::wire::zookeeper {

// After a sync whose path ends with this, getData and `follow` mark the ephemeral nodes of the lock service on that
// connection. ZooKeeper and earlier releases answer it like any other sync.
inline constexpr std::string_view kMarkEphemerals = "/.mark-ephemerals";

struct FollowResponse {
  int64_t cell = 0;  // its id, which changes when it is restored; 0: the server is in an ensemble of ZooKeeper
  static constexpr auto kFields = std::tuple(&FollowResponse::cell);
};

// Follows the FollowResponse, except from releases up to e81863dc.
struct FollowIdentity {
  int64_t cell_uid = 0;  // 0: the server is in an ensemble of ZooKeeper
  static constexpr auto kFields = std::tuple(&FollowIdentity::cell_uid);
};

struct ChangedNode {
  BytesView path;
  ErrorCode state = ErrorCode::ok;  // no_node and no_auth: the other fields are empty
  BytesView data;
  std::vector<Acl> acl;
  Stat stat;
  static constexpr auto kFields =
      std::tuple(&ChangedNode::path, &ChangedNode::state, &ChangedNode::data, &ChangedNode::acl, &ChangedNode::stat);
};

// After a ReplyHeader with kXidChanges and the zxid of the transaction.
struct ChangesEvent {
  std::vector<ChangedNode> nodes;
  static constexpr auto kFields = std::tuple(&ChangesEvent::nodes);
};

}  // namespace conclave::wire::zookeeper
