// Reads a snapshot back: chunks in, cut anywhere, the state out. Every field is checked before it is used, and the
// digest at the end must be the one captured at the beginning. Nodes reused from an earlier snapshot come first, then
// the changed ones. Private to state/service. Loop thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "base/codec/codec.h"
#include "state/keys/snapshot/loader.h"
#include "state/service/service_state.h"
#include "state/service/snapshot_records.h"

namespace conclave::state {

class SnapshotLoader final : public Service::Loader {
 public:
  // Empties `service_state`.
  explicit SnapshotLoader(ServiceState* state);
  // Unless finish() succeeded, leaves a fresh state.
  ~SnapshotLoader() override;

  Result<> feed(BytesView chunk) override;
  bool settle(Budget& budget) override;
  Result<> finish() override;

 private:
  Result<> take(snapshot::Record type, BytesView body);
  Result<> take_header(BytesView body);
  Result<> take_acl(BytesView body);
  Result<> take_session(BytesView body);
  Result<> take_node(Decoder& in);
  // At path_, beneath parent_.
  Result<Node*> make_node(BytesView data, bool data_is_null);
  void enter_parent();
  Result<> take_changes(Decoder& in);
  Result<> take_erased(BytesView path);
  // Out of the digest and all lists, to be changed or erased.
  void withdraw(const Node& node, const std::string& path);
  Result<> take_lock(Decoder& in);
  Result<> take_calls(BytesView body);
  Result<> take_secret(Decoder& in);
  Result<> take_cell_record(Decoder& in);
  Result<> take_membership(Decoder& in);
  Result<> take_end(Decoder& in);
  // Forgets everything and remembers why.
  std::unexpected<Error> reject(std::string message);

  ServiceState* state_;
  keys::Loader keys_;
  snapshot::RecordSplitter records_;
  bool ended_ = false;
  bool finished_ = false;
  std::string failure_;  // empty: none
  snapshot::Header header_;
  uint64_t nodes_seen_ = 0;
  std::vector<uint32_t> acls_held_;  // one use each while loading
  bool changing_ = false;            // The nodes that were taken over have all been read.
  // Nodes that were taken over and have an ACL or a session that is no more: they must have changed since, or be
  // erased.
  absl::btree_map<std::string, std::string> outdated_;  // path -> what is wrong
  // The last node: its path, where its name begins in it, its parent, which the next node mostly shares, and the node
  // itself, which is the parent of the next one in a deep tree.
  std::string path_;
  size_t name_at_ = 0;
  Node* parent_ = nullptr;
  Node* last_node_ = nullptr;
  // The node that is getting children, and the hash of its path: their number enters the digest when another one does.
  Node* open_parent_ = nullptr;
  uint64_t open_parent_hash_ = 0;
  // Of the nodes that have changed since the nodes that were taken over: how many are summed up, and their digests.
  size_t settled_ = 0;
  uint64_t changed_sum_ = 0;
};

}  // namespace conclave::state
