// Settings of the ZooKeeper front end; the application fills them from its configuration. Defaults are ZooKeeper's
// where it has one.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"
#include "env/executor.h"
#include "env/network.h"
#include "frontend/zookeeper/watches/watch_manager.h"
#include "security/audit/log.h"
#include "security/sasl/gssapi.h"
#include "security/sasl/users.h"
#include "wire/zookeeper/finish.h"
#include "wire/zookeeper/release.h"

namespace conclave::tenants {
class Tenants;
}

namespace conclave::frontend::zookeeper {

struct Limits {
  size_t frame_bytes_max = 1'048'575;       // jute.maxbuffer
  size_t first_frame_bytes_max = 64 << 10;  // before the session is established
  size_t connections_per_address_max = 60;  // maxClientCnxns; 0: no limit
  size_t connections_max = 0;               // maxCnxns; 0: no limit
  size_t outstanding_requests_max = 1'000;  // per connection; reading pauses there
  size_t outstanding_bytes_max = 8 << 20;   // per connection, of queued requests; reading pauses there
  // Of all connections. Above it, large requests wait, and reading pauses wherever a request is unanswered.
  size_t outstanding_bytes_in_all_max = std::numeric_limits<size_t>::max();
  size_t unsent_bytes_pause = 1 << 20;  // reading pauses while more than this waits for a slow reader ...
  // A connection is closed when so much that its client did not ask for, events of watches, waits for it to read ...
  size_t unsent_bytes_max = 8 << 20;
  size_t long_answers_bytes_max = 1 << 30;  // ... or when it has stalled while all together hold so much
  size_t answer_bytes_max = std::numeric_limits<int32_t>::max();  // the protocol's
  size_t identities_max = 1'000;                                  // auth packets kept per connection
  Duration connect_timeout = Duration::seconds(5);                // until the connect request is complete
  Duration partial_frame_timeout = Duration::seconds(10);         // until a frame that has begun is complete
  WatchLimits watches;
};

// What only the process knows; for mntr.
struct ProcessFigures {
  int64_t file_descriptors_open = 0;
  int64_t file_descriptors_max = 0;
};

// How clients prove who they are (authentication.h), beside `super_digest`.
struct Login {
  // Those who may log in by SASL with a password, as they are now. Empty, or giving null: SASL is not offered.
  std::function<std::shared_ptr<const sasl::Users>()> users;
  // Begins a login by Kerberos. Empty, or giving null: it is not offered.
  std::function<Result<std::unique_ptr<sasl::TicketReader>>()> kerberos;
  env::Worker* worker = nullptr;  // reads tickets; needed with `kerberos`
  sasl::PrincipalNames principal_names;
  std::vector<std::string> super_users;  // superUser: of these, who may do everything
  std::string super_subject;             // X509AuthenticationProvider.superUser: whose certificate may
  std::vector<std::string> schemes;      // enforce.auth.*: one of them must be proved; empty: nothing must
};

struct Settings {
  std::vector<env::Address> listen;
  Limits limits;

  int64_t tick_time_ms = 2'000;
  int64_t session_timeout_min_ms = 4'000;
  int64_t session_timeout_max_ms = 40'000;
  bool local_sessions_enabled = false;            // localSessionsEnabled
  bool local_sessions_upgrading_enabled = false;  // localSessionsUpgradingEnabled
  bool read_only_mode_enabled = false;            // readonlymode.enabled
  bool skip_acl = false;                          // skipACL, for reads and watches; the state has it for writes
  bool reconfig_enabled = false;                  // reconfigEnabled
  bool standalone_enabled = true;                 // standaloneEnabled
  bool quota_error = true;                        // false: system_error in its place, which old clients know
  std::string super_digest;                       // "super:" + base64 of SHA-1; empty: nobody is super
  // The release of ZooKeeper to behave like, where releases differ.
  conclave::wire::zookeeper::Release release = conclave::wire::zookeeper::kDefaultRelease;
  Login login;
  std::shared_ptr<const tenants::Tenants> tenants;  // null: there are none

  // 4lw.commands.whitelist. `*` stands for all; srvr is always in it, isro too if read-only mode is enabled.
  std::vector<std::string> four_letter_words = {"srvr"};

  // The password of a new session; empty: it is random.
  std::function<Bytes(SessionId)> session_password;

  audit::Log* audit_log = nullptr;  // gets what clients do besides changing something; null: nobody wants to know
  // A client lost its connection while its session was open, or its session expired while it had one (then `why` is
  // empty). Empty: nobody wants to know.
  std::function<void(SessionId session, std::string client, std::string_view why)> connection_ended;

  // What the four-letter words tell, and nothing here goes by.
  std::string version = "3.8.0-conclave";
  int64_t secure_port = -1;  // for clients within TLS
  std::string data_directory, journal_directory;
  int64_t init_limit = 10;  // ticks
  int64_t sync_limit = 5;
  std::function<std::vector<std::string>()> environment_lines;  // of envi, "key=value"; empty: none
  std::function<ProcessFigures()> open_files = [] { return ProcessFigures(); };
  // The answer to the word `past`, with what came behind it; empty: there is no such word.
  std::function<std::string(std::string_view question)> past;
  // Returns the encoded wire::admin::ReplicaStatus; empty: this server has none.
  std::function<std::string()> status;
  // Returns what the peers have reported, for commands that cannot reach them; empty: this server does not relay.
  std::function<std::string()> peer_reports;
  // Returns whether health::readiness_of() says so.
  std::function<bool()> is_ready = [] { return true; };
  // While it returns true, only operators are admitted.
  std::function<bool()> lacks_descriptors = [] { return false; };
  // Begins to transfer the mastership; empty: this server cannot.
  std::function<Result<>(ReplicaId to)> hand_over;
  // Answers the opcode `finish`; empty: this server has started as a replica of a cell.
  std::function<conclave::wire::zookeeper::FinishStatus(conclave::wire::zookeeper::FinishAction)> finish_migration;
  // What mntr and cell tell of the other front ends of this process; empty: nothing.
  std::function<std::vector<std::pair<std::string_view, uint64_t>>()> other_figures;
  // Further lines of the word cell, whose values are texts without tabs or line breaks; empty: none.
  std::function<std::vector<std::pair<std::string, std::string>>()> other_facts;
};

}  // namespace conclave::frontend::zookeeper
