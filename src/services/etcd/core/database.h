// Reads etcd's database: docs/internals/formats/etcd_files.md. It takes any bytes. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "services/etcd/core/report.h"
#include "state/keys/keyspace.h"
#include "wire/bolt/reader.h"

namespace conclave::takeover {

// Everything but the keys, leases and users.
struct Database {
  uint64_t applied = 0;  // etcd's consistent index. Later entries of the log may be missing from the database.
  int64_t compacted = 0;
  bool has_authentication = false;
  uint64_t auth_revision = 0;
  bool has_alarm = false;
  bool has_corruption_alarm = false;
  Members members;
  std::set<uint64_t> removed;
  Passwords passwords = {};
};

// Errors: corrupt.
Result<Database> read_database(const bolt::Reader& file);

// Loads the keys with their history, the leases and the users. The result does not depend on how far etcd has got with
// deleting compacted versions, and has placeholders for the password hashes. Errors: corrupt; limit, above `bytes_max`
// of memory. REQUIRES: the keyspace is empty.
Result<> load_keyspace(const bolt::Reader& file, const Database& database, uint64_t bytes_max,
                       keys::Keyspace& keyspace);

}  // namespace conclave::takeover
