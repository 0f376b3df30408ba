// The requests that make changes at the target. Pure.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "mirror/changes.h"

namespace conclave::mirror {

using Transaction = std::vector<client::Operation>;
// No transaction can hold these.
struct AclChange {
  std::string path;
  client::Acl acl;
};
using AclChanges = std::vector<AclChange>;
using Request = std::variant<Transaction, AclChanges>;

// One transaction if that is enough. Otherwise nodes are written in the order in which the source wrote them and
// deleted last, so that a pointer does not come before what it points to. Readers lose their right to a node before its
// data changes, and get it afterwards. Missing nodes above the copy are created, open to all.
// `target` becomes what the requests make of it. `room`: bytes for changes in one transaction.
std::vector<Request> plan(Changes changes, size_t room, subtree::TreeNodes* target);

}  // namespace conclave::mirror
