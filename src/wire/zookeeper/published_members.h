// The member list as clients read it from /zookeeper/config. Pure.
//
// Curator and Solr act on the lines that begin with "server.". Curator reports an unhandled error for a line that
// ZooKeeper's parser rejects, and otherwise replaces its connect string with the listed client addresses. A cell
// therefore hides the lines that ZooKeeper would not have published. A hidden line begins with a comma: those clients
// skip it, while every release of Conclave reads it as an empty item followed by a member.
#pragma once

#include <string>
#include <string_view>

#include "wire/zookeeper/server_line.h"

namespace conclave::wire::zookeeper {

// Returns whether the line has an election port of its own, as ZooKeeper requires. A member that was configured in
// Conclave's own way has none.
bool has_election_port(const ServerLine& server);

// Hides each witness. Hides all members if another member has no election port or has a wildcard host, because a part
// of the list would send every client to that part, or if the cell has one member and `standalone_enabled`.
std::string published_members(std::string_view stored, bool standalone_enabled);

// Reverses published_members.
std::string stored_members(std::string_view published);

}  // namespace conclave::wire::zookeeper
