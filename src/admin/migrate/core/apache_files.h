// Reads the files of a stopped Apache ZooKeeper server: its newest valid snapshot, and every transaction in the logs
// after it. Servers of 3.4 make their first snapshot late: without one the logs must be complete. Changes nothing.
// Blocking.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "admin/migrate/core/apache_tree.h"
#include "base/ids.h"
#include "base/result.h"
#include "env/files.h"

namespace conclave::migrate {

struct ApacheState {
  ApacheTree tree;
  Zxid last_zxid;
  int64_t last_time_ms = 0;         // of the last transaction; without one, of the last change that a node tells of
  std::string snapshot;             // its name; empty: there is none
  uint64_t transactions = 0;        // behind it
  std::string log;                  // the last one, with its folder; empty: there is none
  std::optional<uint64_t> torn_at;  // the byte of that log at which there is only a part of a transaction
  std::vector<std::string> passed;  // newer snapshots that are not whole, each with the reason
  // The first transaction after which the tree was not the leader's (tree_digest.h); 0: none was seen. Then this server
  // had another state than the others already.
  Zxid strayed;
  bool is_fenced = false;  // fence.h
};

// Bytes read, of so many.
using Progress = std::function<void(uint64_t done, uint64_t total)>;

struct Replay {
  std::optional<Zxid> until;  // nothing behind it
  // Hears of each transaction behind the snapshot, and of what came before it.
  std::function<void(Zxid before, Zxid zxid, BytesView transaction)> on_transaction;
};

// `data`: the dataDir of the server, or the folder version-2 in it; `logs`: the same of its dataLogDir. Errors:
// not_found, corrupt (no whole snapshot; transactions are missing, or damaged), unsupported, io.
Result<ApacheState> read_apache_state(env::Files& data, env::Files& logs, const Progress& progress,
                                      const Replay& replay = {});

}  // namespace conclave::migrate
