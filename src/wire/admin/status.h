// Everything that a replica reports for judging the health of its cell. Operators' commands and other replicas get the
// same message (docs/internals/protocols/zookeeper.md). Decisions use the enums and numbers; texts are only shown.
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/printing/tree_limit.h"
#include "base/result.h"
#include "env/network.h"
#include "wire/admin/conditions.h"

namespace conclave::wire::admin {

// How much a server reports. Each level includes the previous ones.
enum class Detail : uint8_t {
  role,           // It does not permit the status request.
  counters,       // It is ZooKeeper, or a release before 0.2.0.
  configuration,  // It is release 0.2.0.
  progress,
  other,
};

// A full replica that does not serve has no role.
enum class Role : uint8_t { none, master, standalone, follower, observer, read_only, witness, other };
enum class Mark : uint8_t { none, spare, learner, other };
enum class State : uint8_t { unchecked, sound, disputed, wrong, healing, other };
enum class Repair : uint8_t { disabled, blocked, paused, enabled, other };

// What a member has last reported to its peers.
struct Progress {
  Ailment ailment = Ailment::none;
  bool has_failed = false;
  bool may_vote = true;
  bool serves_locks = true;
  bool refuses_clients = false;
  uint64_t syncs = 0;
  std::vector<int64_t> hears = {};
};

struct Member {
  int64_t id = 0;
  bool voter = true;
  bool witness = false;
  Mark mark = Mark::none;
  env::Address peer = {};
  env::Address client = {};  // The port is 0 if the member list has no client address.
  std::optional<Link> link = {};
  std::optional<Progress> progress = {};
  bool has_lost_disk = false;
  // The reporting replica has these troubles with its link to the member.
  std::optional<std::string> resolver_error = {};
  std::optional<uint64_t> stalled_connections = {};
  std::optional<uint64_t> saturated_bytes_per_second = {};
  // Only a master reports these two.
  std::optional<uint64_t> acknowledged = {};  // It is empty unless the member follows.
  bool is_behind = false;
};

struct Log {
  uint64_t committed = 0;
  uint64_t applied = 0;
  uint64_t last = 0;
  uint64_t snapshot = 0;
};

struct Integrity {
  uint64_t damaged_entries = 0;
  State state = State::unchecked;
  uint64_t heals = 0;
  std::string reason = {};
  std::string healing_waits_for = {};
  std::string wrong_state_file = {};
};

struct Disk {
  int64_t sync_p99_us = 0;
  std::optional<uint64_t> free_bytes = {};
  std::optional<uint64_t> data_bytes_max = {};  // the largest state for which it has room
  bool has_refused = false;                     // a write, in the last minute
  std::string error = {};                       // of a file operation that has not succeeded since
  std::string loss = {};                        // Files that a restart needs are missing, or were until a minute ago.
};

// The cell's own record, which a replica reports while it serves.
struct Upkeep {
  bool is_finalized = false;
  std::optional<int64_t> data_format = {};
  Repair repair = Repair::disabled;
  std::string repair_text = {};
};

// Times are Unix times in seconds, or 0 for never.
struct Backups {
  int64_t taken_at = 0;
  int64_t archived_at = 0;
  int64_t gap_at = 0;
  int64_t interval_s = 0;
  std::optional<int64_t> age_s = {};
  std::string problem = {};
};

// These are Unix times in seconds, or 0 without such a file.
struct Expiry {
  int64_t certificate = 0;
  int64_t revocation_list = 0;
};

// The certificate and the CA certificates with which the replica would connect to its peers after a restart.
struct PeerTrust {
  std::string refusal = {};         // why any peer would refuse the certificate
  bool has_unknown_issuer = false;  // The replica's own CA certificates do not include its issuer.
  // A peer accepts the certificate if it trusts one of the issuers. Both lists have hashes, and are empty if unknown.
  std::vector<std::string> issuers = {};
  std::vector<std::string> trusted = {};
};

struct Services {
  std::string lock_addresses = {};  // of all members, as --servers takes them
  bool has_etcd = false;
  bool runs_as_etcd = false;    // It has only the settings that etcd's flags give it.
  bool is_rolled_back = false;  // to etcd, so it serves no clients
  bool has_super_user = false;
  bool refuses_connections = false;
  std::string without_tls = {};  // It lists the ports that other machines can use without TLS.
};

struct ReplicaStatus {
  Detail detail = Detail::progress;
  std::optional<int64_t> id = {};
  std::string cell_identity = {};
  std::string build = {};
  int64_t data_format_max = 0;
  std::string zone = {};

  Role role = Role::none;
  bool serves = false;
  bool is_catching_up = false;  // A client would have to wait for that.
  std::optional<int64_t> master = {};
  Waiting waiting = {};
  std::optional<Log> log = {};
  std::optional<uint64_t> zxid = {};

  uint64_t member_version = 0;
  std::vector<Member> members = {};             // including this replica
  std::vector<int64_t> configured_voters = {};  // They would bootstrap a cell if their disks were empty.
  // Only a master reports these four.
  MemberChange change = {};
  std::optional<int64_t> voters = {};
  int64_t following_voters = 0;
  bool lists_followers = false;

  Integrity integrity = {};
  Disk disk = {};
  TreeUse memory = {};
  bool never_fitted = false;  // Its data has exceeded its memory limit ever since it started.
  std::optional<Upkeep> upkeep = {};
  std::optional<Backups> backups = {};
  Expiry client_tls = {};
  Expiry peer_tls = {};
  PeerTrust peer_trust = {};
  std::string unusable_file = {};        // A file has changed, and a restart would fail with this error.
  std::optional<int64_t> clock_ms = {};  // Unix time
  Services services = {};
  std::map<std::string, std::string> settings = {};  // It has those that should be equal everywhere, unless default.

  void note_unusable_file(const std::string& problem) {
    if (!problem.empty()) unusable_file = problem;
  }

  // These return null if it is not known.
  const Member* find(std::optional<int64_t> member) const;
  const Progress* progress() const;
  bool has_failed() const { return progress() != nullptr && progress()->has_failed; }
};

// Returns one line of JSON.
std::string encode(const ReplicaStatus& status);
// Ignores unknown fields. Errors: unsupported (version), corrupt.
Result<ReplicaStatus> decode_status(std::string_view json);

}  // namespace conclave::wire::admin
