// Which names a user of the console may see. Every route that reads the replica's state directly, and not as a client,
// passes names through this class. Loop thread only; valid until the loop turns.
//
//   P1  The path of a node is visible to a user who may list every directory above it.
//   P2  Keys, users and roles of the etcd v3 API are visible if this replica serves them to unauthenticated clients. A
//       user who has logged in as an etcd user sees the keys that this user may read.
//   P3  A super user sees everything.
//   P4  A replica that serves no clients may have outdated ACLs, or none if it is a witness: only P3 applies there.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "replica/replica_port.h"
#include "server/replica/subjects.h"
#include "state/keys/users.h"
#include "state/txn/acl.h"

namespace conclave::server {

// The identity of a console login as an etcd user. It is void once the user has another password.
state::Identity etcd_identity(const keys::Caller& caller);
// The etcd user among these identities. Its name is empty if there is none.
keys::Caller etcd_caller(const state::Identities& who);

class Permissions {
 public:
  static constexpr std::string_view kHiddenPath = "(hidden)";

  // `keys_open`: this replica offers the etcd v3 API without requiring a client certificate. References outlive *this.
  Permissions(const replica::ReplicaPort& replica, const state::Identities& who, bool keys_open);

  // Returns the path, or kHiddenPath.
  std::string path(std::string_view path) const;
  // Returns the description of a write, or one without names. No `subjects`: an earlier release did not report them.
  std::string write_text(std::string text, const std::optional<Subjects>& subjects) const;
  // Returns the data of a node that this user may read, if it was written after `since`.
  std::optional<BytesView> data_since(std::string_view path, Zxid since) const;

  bool is_super() const { return is_super_; }
  // The etcd v3 API would admit this user, who may then list leases.
  bool may_use_keys() const;
  bool may_read(keys::Span keys) const;
  // A super user, or the etcd role root. Without etcd authentication, anybody if addresses are not secret anyway.
  bool may_see_etcd_clients(bool are_addresses_public) const;

 private:
  bool may_see(std::string_view path) const;

  const state::Service& state_;
  const state::Identities& who_;
  const bool is_super_, is_serving_, keys_open_;
  const keys::Caller caller_;
  // The last path that was found visible. The paths of a long transaction share most of their directories with it, and
  // those are not checked again.
  mutable std::string last_visible_;
};

}  // namespace conclave::server
