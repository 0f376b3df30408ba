// One record of the audit log: who did what to which node, and with which result. Operations have their names in
// ZooKeeper's audit log, if it has them. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "state/txn/acl.h"

namespace conclave::audit {

enum class Operation : uint8_t {
  server_start,
  server_stop,
  create,
  remove,
  set_data,
  set_acl,
  multi,  // that was refused: of one that was done each part is recorded by itself
  reconfig,
  end_ephemeral,  // a node was deleted with the session that it belonged to
  open_session,   // or went on with it on another connection
  close_session,
  authenticate,
  acquire_lock,
  release_lock,
  backup,  // the whole state was read
  // Of the keyspace; `node` is the key, or the user or role.
  put_key,
  delete_keys,
  compact_keys,
  import_keys,
  revoke_lease,
  change_users,
  // What only reads, from here on.
  exists,
  get_data,
  get_acl,
  get_children,
  get_keys,
  watch_keys,
  open,  // a file of the lock service, whose contents may be read from then on
};
constexpr size_t kOperations = static_cast<size_t>(Operation::open) + 1;
constexpr bool only_reads(Operation operation) {
  return operation >= Operation::exists;
}

std::string_view to_string(Operation operation);
// In letters of any case; nothing: there is none of this name.
std::optional<Operation> parse_operation(std::string_view name);

enum class Result : uint8_t {
  success,
  failure,
  invoked,  // asked for; whether it was done is not known here
};

struct Record {
  Operation operation{};
  Result result = Result::success;
  SessionId session{};           // 0: none
  state::Identities who{};       // what the client has proved, its address among it; none: the server itself
  std::string node{};            // empty: it is about none
  std::string_view node_type{};  // of one that is created; a literal
  std::optional<state::Acl> acl{};
  std::string reason{};  // of a failure
  Zxid zxid{};           // of the transaction; 0: there was none
};

}  // namespace conclave::audit
