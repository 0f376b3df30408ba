// Who may read a node of the source, and therefore its copy. Pure.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "client/zookeeper/types.h"

namespace conclave::mirror {

// By the name of the group: one entry for each member, with the permission to read.
using GroupMembers = std::map<std::string, client::Acl, std::less<>>;

// Whether the access list lets that identity read.
bool lets_read(const client::Acl& acl, const client::AclEntry& reader);
// Returns the groups that may read. There are none to look up if everybody may.
std::vector<std::string> reading_groups(const client::Acl& acl);
// Parses the file of a group as the cell does: a line that is not a valid principal names nobody.
client::Acl members_of(std::string_view file);
// Returns the entries that allow reading, reduced to that permission, with each group replaced by its members.
client::Acl readers_of(const client::Acl& acl, const GroupMembers& groups);
// Whether the source has hidden the hash of a `digest` reader, who therefore cannot read the copy.
bool has_hidden_reader(const client::Acl& acl);

}  // namespace conclave::mirror
