// Which names a user of the console may see. Every route that reads the replica's state directly, and not as a client,
// passes names through this class. Loop thread only; valid until the loop turns.
//
//   P1  The path of a node is visible to a user who may list every directory above it.
//   P2  Keys, users and roles of the etcd v3 API are visible if this replica serves them to unauthenticated clients.
//   P3  A super user sees everything.
//   P4  A replica that serves no clients may have outdated ACLs, or none if it is a witness: only P3 applies there.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "replica/replica_port.h"
#include "server/replica/subjects.h"
#include "state/txn/acl.h"

namespace conclave::server {

class Permissions {
 public:
  static constexpr std::string_view kHiddenPath = "(hidden)";

  // `keys_open`: this replica offers the etcd v3 API without requiring a client certificate. References outlive *this.
  Permissions(const replica::ReplicaPort& replica, const state::Identities& who, bool keys_open);

  // Returns the path, or kHiddenPath.
  std::string path(std::string_view path) const;
  // Returns the description of a write, or one without names. No `subjects`: an earlier release did not report them.
  std::string write_text(std::string text, const std::optional<Subjects>& subjects) const;

 private:
  bool may_see(std::string_view path) const;

  const state::Service& state_;
  const state::Identities& who_;
  const bool is_super_, is_serving_, keys_open_;
  // The last path that was found visible. The paths of a long transaction share most of their directories with it, and
  // those are not checked again.
  mutable std::string last_visible_;
};

}  // namespace conclave::server
