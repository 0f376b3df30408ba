// ZooKeeper's rules for access control lists: valid lists, the meaning of `auth`, the permissions of a client; and
// Chubby's ACL names (CH-25, CH-26): the scheme `aclfile`, whose id is the name of a file that lists principals. Pure.
#pragma once

#include <cstdint>
#include <expected>
#include <string_view>

#include "base/bytes.h"
#include "state/txn/acl.h"
#include "state/txn/outcome.h"

namespace conclave::state {

// ZooKeeper's world:anyone lists.
const Acl& open_acl();       // all permissions
const Acl& read_only_acl();  // kRead

// The directory of the files that `aclfile` entries name.
inline constexpr std::string_view kAclDirectory = "/acl";
inline constexpr std::string_view kAclFileScheme = "aclfile";
bool is_acl_file(std::string_view path);

class AclIndex;

// Where acl_permits finds those files, and the indexes of long lists.
class AclFiles {
 public:
  // The content of the file of this name; empty when there is none. Good until the next change.
  virtual BytesView acl_file(std::string_view name) const = 0;
  // Null: the list at this address has none.
  virtual const AclIndex* index_of(const Acl&) const { return nullptr; }

 protected:
  ~AclFiles() = default;
};

// Does `acl` grant one of `permissions` to one of `who`? An empty list grants everything, as does the identity `super`
// (ZooKeeperServer.checkACL). `ip` entries match by prefix, `aclfile` entries if the file lists one of `who`, all
// others by equality; but the user `super` of SASL is each of its users. Without `aclfile` entries nothing is
// allocated.
//
// A file has one principal a line, `scheme:id`, with the schemes of a list but `auth` and `aclfile`: there is no
// nesting. Blank lines and those that begin with # are comments, and what is no principal names nobody, so that a file
// which is missing or makes no sense lets nobody in.
bool acl_permits(const Acl& acl, uint32_t permissions, const Identities& who, const AclFiles& files);

// The list as it is stored (PrepRequestProcessor.fixupACL): duplicates dropped, `auth` replaced by the identities that
// prove something. Errors: invalid_acl for an empty list, an unknown scheme, a malformed id, or `auth` without any
// proven identity or for more than 250,000 entries.
std::expected<Acl, Code> fix_up_acl(const Acl& acl, const Identities& who);

// The list of a node that keeps a promise (PrepareRequest): who promised may end it, which kDelete stands for there,
// and nobody reads or changes it but the cell. No client can make such a list.
Acl promise_acl(const Identities& who);
bool is_promise(const Acl& acl);

// The list as one without kAdmin may see it: the hashes of `digest` ids are hidden.
Acl without_secrets(const Acl& acl);

// Is `id` well formed for `scheme`, and does this build know the scheme? world, digest, ip, sasl, x509, aclfile.
bool valid_acl_id(std::string_view scheme, std::string_view id);

}  // namespace conclave::state
