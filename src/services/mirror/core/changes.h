// What has to change in the copy for it to show a state of the source. Pure.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/work/budget.h"
#include "client/subtree/nodes.h"
#include "services/mirror/core/acl/readers.h"
#include "services/mirror/core/options.h"

namespace conclave::mirror {

// A node as the target is to have it.
struct Copy {
  subtree::Shared<Bytes> data;
  subtree::Shared<client::Acl> acl;
  Zxid written;  // at the source
};
// By the path at the target. Nothing: the node is not to exist.
using Changes = std::map<std::string, std::optional<Copy>, std::less<>>;

// `path`, which is at or below `from`, at the same place below `to`.
std::string moved(std::string_view path, std::string_view from, std::string_view to);

// Bytes that the change takes in a transaction, at most.
size_t request_bytes(std::string_view path, const std::optional<Copy>& copy);

// Estimates the work of comparing or copying these parts of a node.
size_t cost_of(const subtree::Shared<Bytes>& data, const subtree::Shared<client::Acl>& acl);

// Turns nodes of the source into those of the copy. A copy may be read by those who may read the original, and be
// changed by `writers` alone.
struct Copier {
  // Error: the node cannot be copied, and why.
  Result<Copy> copy(std::string_view path, const subtree::TreeNode& original);
  subtree::Shared<client::Acl> acl_of(const subtree::TreeNode& original);

  const Options& options;
  const client::Acl& writers;
  size_t room = 0;                       // bytes for changes in one transaction
  const GroupMembers* groups = nullptr;  // of the source; null: it has none
  subtree::RecentAcls acls = {};
};

// What has changed at the source from one state to the next.
struct Changed {
  std::set<std::string> paths = {};
  std::set<std::string> groups = {};
  bool empty() const { return paths.empty() && groups.empty(); }
};

// Collects changes in slices, between which the nodes must not change. Ephemeral nodes stay out.
class Scan {
 public:
  // Collects all that differs between the source and the copy.
  Scan(Copier& copier, const subtree::TreeNodes& source, const subtree::TreeNodes& target);
  // Collects the changed paths and the nodes that a changed group may read, as they are in the source now.
  Scan(Copier& copier, const subtree::TreeNodes& source, Changed changed);

  // Returns whether the scan has ended.
  bool run(Budget& budget);
  // Error: a node cannot be copied, and why. REQUIRES: the scan has ended.
  Result<Changes>& result() { return result_; }
  // Returns the first node for which a comparison with the copy has found has_hidden_reader(), or an empty string.
  const std::string& hidden_reader() const { return hidden_reader_; }

 private:
  void check_copy(const std::string& path, const subtree::TreeNode& node);
  void compare(const std::string& path, const subtree::TreeNode& node, Budget& budget);
  void add_with_parents(std::string_view path, Budget& budget);
  void add(std::string_view path, Budget& budget);

  Copier& copier_;
  const subtree::TreeNodes& source_;
  const subtree::TreeNodes* const target_ = nullptr;  // null: only `changed_` is collected
  Changed changed_;
  subtree::TreeNodes::const_iterator next_source_;
  subtree::TreeNodes::const_iterator next_target_;
  Result<Changes> result_;
  std::string hidden_reader_;
};

}  // namespace conclave::mirror
