// What has to change in the copy for it to show a state of the source. Pure.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/result.h"
#include "mirror/acl/readers.h"
#include "mirror/options.h"
#include "subtree/nodes.h"

namespace conclave::mirror {

// A node as the target is to have it.
struct Copy {
  Bytes data;
  client::Acl acl;
  Zxid written;  // at the source
};
// By the path at the target. Nothing: the node is not to exist.
using Changes = std::map<std::string, std::optional<Copy>, std::less<>>;

// `path`, which is at or below `from`, at the same place below `to`.
std::string moved(std::string_view path, std::string_view from, std::string_view to);

// Bytes that the change takes in a transaction, at most.
size_t request_bytes(std::string_view path, const std::optional<Copy>& copy);

// Turns nodes of the source into those of the copy. Ephemeral nodes stay out. A copy may be read by those who may read
// the original, and be changed by `writers` alone. Errors: a node cannot be copied, and why.
struct Copier {
  // All that differs between the source and the copy.
  Result<Changes> differences(const subtree::TreeNodes& source, const subtree::TreeNodes& target) const;
  // These paths of the source, as they are there now.
  Result<Changes> changes(const subtree::TreeNodes& source, const std::set<std::string>& paths) const;

  const Options& options;
  const client::Acl& writers;
  size_t room = 0;                       // bytes for changes in one transaction
  const GroupMembers* groups = nullptr;  // of the source; null: it has none
};

}  // namespace conclave::mirror
