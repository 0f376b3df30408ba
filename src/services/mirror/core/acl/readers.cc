#include "services/mirror/core/acl/readers.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/codec/text.h"
#include "client/subtree/groups.h"
#include "state/service/acl/acl_rules.h"

namespace conclave::mirror {
namespace {

bool may_read(const client::AclEntry& entry) {
  return (entry.permissions & wire::zookeeper::kPermissionRead) != 0;
}

client::AclEntry read_entry(std::string_view scheme, std::string_view id) {
  return {.permissions = wire::zookeeper::kPermissionRead, .scheme = std::string(scheme), .id = std::string(id)};
}

}  // namespace

bool lets_read(const client::Acl& acl, const client::AclEntry& reader) {
  return std::ranges::any_of(acl, [&](const client::AclEntry& entry) {
    return may_read(entry) && (entry.scheme == "world" || (entry.scheme == reader.scheme && entry.id == reader.id));
  });
}

std::vector<std::string> reading_groups(const client::Acl& acl) {
  std::vector<std::string> names;
  if (lets_read(acl, client::AclEntry())) return names;
  for (const client::AclEntry& entry : acl) {
    if (may_read(entry) && entry.scheme == subtree::kGroupScheme) names.push_back(entry.id);
  }
  return names;
}

client::Acl members_of(std::string_view file) {
  client::Acl members;
  while (!file.empty()) {
    std::string_view id = trimmed(take_line(&file));
    const std::string_view scheme = take_until(':', &id);
    if (scheme != subtree::kGroupScheme && state::valid_acl_id(scheme, id)) members.push_back(read_entry(scheme, id));
  }
  return members;
}

client::Acl readers_of(const client::Acl& acl, const GroupMembers& groups) {
  client::Acl readers;
  std::set<std::pair<std::string_view, std::string_view>> seen;
  const auto add = [&](const client::AclEntry& entry) {
    if (seen.emplace(entry.scheme, entry.id).second) readers.push_back(read_entry(entry.scheme, entry.id));
  };
  for (const client::AclEntry& entry : acl) {
    if (may_read(entry) && entry.scheme != subtree::kGroupScheme) add(entry);
  }
  for (const std::string& name : reading_groups(acl)) {
    if (const auto group = groups.find(name); group != groups.end()) std::ranges::for_each(group->second, add);
  }
  return readers;
}

bool has_hidden_reader(const client::Acl& acl) {
  return !lets_read(acl, client::AclEntry()) && std::ranges::any_of(acl, [](const client::AclEntry& entry) {
    return may_read(entry) && entry.scheme == "digest" && entry.id.ends_with(":x");
  });
}

}  // namespace conclave::mirror
