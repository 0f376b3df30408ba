// The state of an Apache ZooKeeper server: nodes and sessions, changed by its transactions as that server changes them.
// Pure.
//
// A snapshot is fuzzy: it was written while transactions were applied, so it may contain effects of some that follow in
// the log. Errors of such repetitions are ignored, and the tree is correct once the last of them has been applied.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "wire/apache/records.h"
#include "wire/apache/snapshot.h"
#include "wire/apache/transaction.h"

namespace conclave::migrate {

struct ApacheNode {
  std::optional<Bytes> data;
  uint32_t acl = 0;  // of ApacheTree::acl
  wire::apache::NodeStat stat;
};

class ApacheTree {
 public:
  // By path, so that parents come before their children; the root has none.
  using Nodes = std::map<Bytes, ApacheNode, std::less<>>;

  // --- what a snapshot holds, in its order
  void add(const wire::apache::SessionTimeout& session) { sessions_[session.session] = session.timeout_ms; }
  void add(const wire::apache::AclList& list);
  // False: its access list is not there.
  bool add(const wire::apache::SnapshotNode& node);

  void apply(const wire::apache::Transaction& transaction);
  // As if it had never been there: for a tree that has some nodes of another one.
  void drop(BytesView path);

  // Is this the digest of the tree? Servers disagree about paths beyond ASCII: either way is right.
  bool has_digest(uint64_t sum) const { return sum == digests_[0] || sum == digests_[1]; }
  // Nothing where they disagree.
  std::optional<uint64_t> digest() const {
    return digests_[0] == digests_[1] ? std::optional(digests_[0]) : std::nullopt;
  }

  const Nodes& nodes() const { return nodes_; }
  const std::map<SessionId, int32_t>& sessions() const { return sessions_; }
  // As jute: a vector of access control entries. Empty: everybody may do everything.
  BytesView acl(uint32_t number) const { return acls_[number]; }
  uint32_t acl_count() const { return static_cast<uint32_t>(acls_.size()); }

 private:
  using Stat = wire::apache::NodeStat;

  void create(wire::apache::OpCode type, const wire::apache::Create& create,
              const wire::apache::TransactionHeader& header);
  void remove(BytesView path, Zxid zxid);
  void change(const wire::apache::SetData& set, const wire::apache::TransactionHeader& header);
  void close(const wire::apache::CloseSession& close, const wire::apache::TransactionHeader& header);
  template <class Body>
  void apply(wire::apache::OpCode type, const Body& body, const wire::apache::TransactionHeader& header);

  uint32_t acl_number(const std::vector<wire::apache::Acl>& acl);
  // Adds what the node has in the digests, or subtracts it. Subtract, change, add.
  void count(BytesView path, const ApacheNode& node, bool add);
  // Insert or erase a node, and update its owner's list.
  void insert(BytesView path, ApacheNode node);
  void erase(Nodes::iterator node);

  Nodes nodes_;
  std::map<SessionId, int32_t> sessions_;
  std::map<int64_t, std::set<Bytes, std::less<>>> owned_;  // paths by owner, containers and TTL nodes too
  std::vector<Bytes> acls_ = std::vector<Bytes>(1);
  std::map<Bytes, uint32_t, std::less<>> acl_numbers_ = {{Bytes(), 0}};
  std::map<int64_t, uint32_t> snapshot_acls_ = {{wire::apache::kOpenAcl, 0}};
  std::array<uint64_t, 2> digests_ = {};  // paths in UTF-8; with question marks
};

}  // namespace conclave::migrate
