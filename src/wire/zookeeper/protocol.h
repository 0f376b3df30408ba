// The numbers of ZooKeeper 3.8's client protocol: opcodes, error codes, reserved xids, watch events, modes. Every value
// is the one on the wire. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace conclave::wire::zookeeper {

// Type of a request (ZooDefs.OpCode). A number outside this list is not an OpCode: see opcode_from_wire.
enum class OpCode : int32_t {
  notification = 0,
  create = 1,
  delete_node = 2,
  exists = 3,
  get_data = 4,
  set_data = 5,
  get_acl = 6,
  set_acl = 7,
  get_children = 8,
  sync = 9,
  ping = 11,
  get_children2 = 12,
  check = 13,
  multi = 14,
  create2 = 15,
  reconfig = 16,
  check_watches = 17,
  remove_watches = 18,
  create_container = 19,
  delete_container = 20,
  create_ttl = 21,
  multi_read = 22,
  auth = 100,
  set_watches = 101,
  sasl = 102,
  get_ephemerals = 103,
  get_all_children_number = 104,
  set_watches2 = 105,
  add_watch = 106,
  who_am_i = 107,
  create_session = -10,
  close_session = -11,
  error = -1,
  // Conclave's own: "BCKP" as a number. ZooKeeper counts its opcodes up from 1 and 100, and others add theirs from 500.
  backup = 0x4243'4B50,
  follow = 0x464C'4C57,       // likewise: "FLLW"
  transfer = 0x5846'4552,     // likewise: "XFER"
  change_cell = 0x4345'4C4C,  // likewise: "CELL"
  finish = 0x464E'5348,       // likewise: "FNSH"
};

// ZooKeeper's name of the opcode, "createTTL" for instance; "unknown" for any other number.
std::string_view to_string(OpCode op);
std::optional<OpCode> opcode_from_wire(int32_t number);

// Error code of a reply header or of one result of a multi (KeeperException.Code).
enum class ErrorCode : int32_t {
  ok = 0,
  system_error = -1,
  runtime_inconsistency = -2,
  data_inconsistency = -3,
  connection_loss = -4,
  marshalling_error = -5,
  unimplemented = -6,
  operation_timeout = -7,
  bad_arguments = -8,
  unknown_session = -12,
  new_config_no_quorum = -13,
  reconfig_in_progress = -14,
  api_error = -100,
  no_node = -101,
  no_auth = -102,
  bad_version = -103,
  no_children_for_ephemerals = -108,
  node_exists = -110,
  not_empty = -111,
  session_expired = -112,
  invalid_callback = -113,
  invalid_acl = -114,
  auth_failed = -115,
  session_moved = -118,
  not_read_only = -119,
  ephemeral_on_local_session = -120,
  no_watcher = -121,
  request_timeout = -122,
  reconfig_disabled = -123,
  session_closed_require_sasl_auth = -124,
  quota_exceeded = -125,
  throttled_op = -127,
};
// The name in words, "no node" for instance; "unknown error" for any other number.
std::string_view to_string(ErrorCode code);

// Transaction numbers of frames that answer no numbered request. Requests of a client count up from 1.
inline constexpr int32_t kXidNotification = -1;
inline constexpr int32_t kXidPing = -2;
inline constexpr int32_t kXidAuth = -4;
inline constexpr int32_t kXidSetWatches = -8;
inline constexpr int32_t kXidChanges = -0x464C'4C57;  // Conclave's own: sent only after `follow`

// What happened to a node (Watcher.Event.EventType).
enum class EventType : int32_t {
  none = -1,
  node_created = 1,
  node_deleted = 2,
  node_data_changed = 3,
  node_children_changed = 4,
  data_watch_removed = 5,
  child_watch_removed = 6,
  persistent_watch_removed = 7,
};
std::string_view to_string(EventType type);

// The session as the sender of an event sees it (Watcher.Event.KeeperState).
enum class KeeperState : int32_t {
  unknown = -1,
  disconnected = 0,
  no_sync_connected = 1,
  sync_connected = 3,
  auth_failed = 4,
  connected_read_only = 5,
  sasl_authenticated = 6,
  closed = 7,
  expired = -112,
};
std::string_view to_string(KeeperState state);

// Which watches checkWatches and removeWatches speak of (Watcher.WatcherType). The last two came with ZooKeeper 3.9.
enum class WatcherType : int32_t { children = 1, data = 2, any = 3, persistent = 4, persistent_recursive = 5 };

// addWatch (AddWatchMode).
enum class AddWatchMode : int32_t { persistent = 0, persistent_recursive = 1 };

// `flags` of the create requests (CreateMode).
enum class CreateMode : int32_t {
  persistent = 0,
  ephemeral = 1,
  persistent_sequential = 2,
  ephemeral_sequential = 3,
  container = 4,
  persistent_with_ttl = 5,
  persistent_sequential_with_ttl = 6,
};

// Permission bits of an access control entry (ZooDefs.Perms).
inline constexpr int32_t kPermissionRead = 1;
inline constexpr int32_t kPermissionWrite = 2;
inline constexpr int32_t kPermissionCreate = 4;
inline constexpr int32_t kPermissionDelete = 8;
inline constexpr int32_t kPermissionAdmin = 16;
inline constexpr int32_t kPermissionAll = 31;

inline constexpr int32_t kAnyVersion = -1;
inline constexpr int64_t kBackupBegins = -1;       // as the offset of a BackupRequest
inline constexpr int64_t kBackupSizeUnknown = -1;  // the snapshot is being taken: ask again
inline constexpr size_t kPasswordBytes = 16;
// ZooKeeper ignores the password in a request for a new session. With this one, a client asks for one of the
// connections that are reserved for operators' commands. It grants no permission.
inline constexpr std::string_view kOperatorPassword = "conclave-command";

}  // namespace conclave::wire::zookeeper
