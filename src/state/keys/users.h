// Users of the keyspace, their roles, and what these may read and write. Passwords are slow hashes that the front end
// makes and checks; here they are bytes. Pure.
//
//   U1  While checks are enabled the user `root` exists and has the role `root`, which may do everything.
//   U2  No change leaves checks enabled without a user who has that role and a password. Only check() holds to this, at
//       the master: logs and snapshots of earlier releases may break it, and apply() takes them as they are.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/codec/codec.h"
#include "state/keys/code.h"
#include "state/keys/span.h"

namespace conclave::keys {

inline constexpr std::string_view kRoot = "root";

enum class Access : int32_t { read, write, read_write };

struct Permission {
  Access access = Access::read;
  Bytes key;
  Bytes range_end;
  friend bool operator==(const Permission&, const Permission&) = default;
};

// A request and, once it is found possible, its fact.
struct UsersChange {
  enum class Kind : uint8_t {
    enable,
    disable,
    add_user,
    delete_user,
    change_password,
    grant_role,
    revoke_role,
    add_role,
    delete_role,
    grant_permission,
    revoke_permission,
  };
  Kind kind = Kind::enable;
  std::string user;
  std::string role;
  std::string password;  // its hash; empty: the user cannot log in
  Permission permission;
};

// "add user".
std::string_view to_string(UsersChange::Kind kind);

// Who asks.
struct Caller {
  std::string user;      // empty: the request has no token
  uint64_t mark = 0;     // of the password with which the user logged in
  bool is_cell = false;  // a replica itself, which may do everything

  static Caller cell() { return {.user = {}, .mark = 0, .is_cell = true}; }
};

class Users {
 public:
  static constexpr size_t kBytesMax = 4 << 20;

  struct User {
    std::string password;
    std::set<std::string, std::less<>> roles;
    // Another one with every new password.
    uint64_t mark() const;
  };
  using Role = std::vector<Permission>;  // sorted by key

  // Why it is not possible now; ok: it is.
  Code check(const UsersChange& change) const;
  // REQUIRES: it is possible.
  void apply(const UsersChange& change);

  bool enabled() const { return enabled_; }
  uint64_t revision() const { return revision_; }
  const std::map<std::string, User, std::less<>>& users() const { return users_; }
  const std::map<std::string, Role, std::less<>>& roles() const { return roles_; }
  const User* find(std::string_view name) const;

  // Is it a user that exists, with the present password? Anybody is admitted while checks are disabled.
  Code admit(const Caller& caller) const;
  // REQUIRES of both: the caller is admitted. `access`: read or write.
  bool is_root(const Caller& caller) const;
  bool permits(const Caller& caller, Access access, Span span) const;

  // It is a hash of everything, as replicas of all releases compute it. With many users or roles, it is therefore
  // computed when it is asked for, and not after each change.
  uint64_t digest() const;
  bool has_digest() const { return digest_.has_value(); }
  size_t bytes() const { return bytes_; }
  size_t memory_bytes() const { return 4 * bytes_ + index_bytes_; }
  // At most, as an estimate for a Budget: a change encodes its role twice.
  size_t cost_of_change() const { return 4 * bytes_; }
  bool is_intact() const;
  Bytes encoded() const;
  // Faults the decoder on what encoded() does not give.
  static Users decode(Decoder& in);

 private:
  // Permissions of a role that overlap or touch, by their positions in it: the one that begins first, and the one that
  // ends last.
  struct Run {
    uint32_t first, last;
  };
  struct RoleIndex {
    std::vector<Run> read, write;  // sorted
    size_t memory_bytes = 0;
  };

  void index_role(const std::string& name);
  Code check_user(const UsersChange& change) const;
  Code check_role(const UsersChange& change) const;
  bool locks_out(const UsersChange& change) const;
  // The size of those parts of encoded() that this change can alter, except the roles of other users.
  size_t bytes_around(const UsersChange& change) const;

  bool enabled_ = false;
  uint64_t revision_ = 1;
  std::map<std::string, User, std::less<>> users_;
  std::map<std::string, Role, std::less<>> roles_;
  mutable std::optional<uint64_t> digest_ = 0;  // 0: never changed
  size_t bytes_ = 0;
  std::map<std::string, RoleIndex, std::less<>> indexes_;  // one for each role, shared by all its users
  size_t index_bytes_ = 0;
};

}  // namespace conclave::keys
