// The fence: a text file among ZooKeeper's logs that keeps ZooKeeper from starting on data that is, or may be, outdated
// (docs/internals/design/from-zookeeper.md). Blocking.
#pragma once

#include <optional>

#include "base/bytes.h"
#include "base/result.h"
#include "env/files.h"

namespace conclave::migrate {

struct Fence {
  // False: this server has accepted the ensemble's last transaction, but has not become a replica yet.
  bool is_cell = false;
  Bytes transaction = {};  // that transaction; empty: it is not known
  friend bool operator==(const Fence&, const Fence&) = default;
};

// `logs` is the dataLogDir. A replica also has a fence in a separate dataDir, where ZooKeeper tolerates no log. The
// file is replaced atomically, and is durable on return. Nothing is written if it is there already.
Result<> write_fence(env::Files& logs, const Fence& fence);
// Nothing: there is none. Errors: corrupt, io.
Result<std::optional<Fence>> read_fence(env::Files& logs);
// Durable on return. It is no error if there is none.
Result<> remove_fence(env::Files& logs);

}  // namespace conclave::migrate
