// Settings and limits of the etcd v3 API. docs/develop/etcd.md explains them to users.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/time.h"
#include "env/network.h"
#include "state/keys/rules.h"
#include "wire/etcd/status.h"

namespace conclave::frontend::etcd {

struct Limits {
  size_t connections_max = 20'000;
  size_t calls_max = 100'000;                     // under way, in all
  size_t request_bytes_max = 64 << 20;            // of requests under way, in all
  size_t watches_max = 1'000'000;                 // in all
  size_t watch_bytes_max = 512 << 20;             // that these take
  size_t answer_bytes_max = 256 << 20;            // of one message to a relay that cannot take it in parts
  size_t unsent_bytes_max = size_t{1} << 30;      // that clients have not read, in all
  size_t congested_bytes = 1 << 20;               // unsent on a connection, above which its calls wait
  Duration patience = Duration::seconds(30);      // to send one request over HTTP
  Duration stall_timeout = Duration::seconds(3);  // for a client to read something, while others need its memory
  wire::etcd::RequestSizes request_sizes = {};
  size_t txn_operations_max = keys::kOperationsMax;
};

struct Settings {
  std::vector<env::Address> listen;  // empty: the API is off
  std::string url;                   // of this member, in the list of members; several are separated by commas
  // Both are set if this member has an ID from etcd (core/members.h).
  uint64_t member_id = 0;
  std::string name;
  Duration request_timeout = Duration::seconds(7);
  Duration progress_interval = Duration::seconds(5);
  Duration token_lifetime = Duration::seconds(3600);
  Limits limits;
  bool peers_use_tls = false;
  bool certificate_users = false;  // a client certificate logs its client in
  bool keep_alive_needs_login = false;
  bool awaits_import = false;
  bool allows_member_changes = false;
  size_t learners_max = 1;
  size_t bcrypt_cost = 0;  // 0: new passwords are hashed with scrypt
};

}  // namespace conclave::frontend::etcd
