// etcd's write-ahead log (WAL) and its Raft snapshots: docs/internals/formats/etcd_files.md. The reader takes any
// bytes. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>

#include "base/result.h"
#include "services/etcd/core/member.h"
#include "wire/etcd/stored.h"

namespace conclave::takeover {

struct Log {
  api::WalMetadata identity;
  api::HardState state;
  api::WalSnapshot snapshot;           // the newest one
  std::deque<api::RaftEntry> entries;  // They have no gap, and point into the files.

  // Returns the last index of each recent term.
  std::map<uint64_t, uint64_t> ends_of_terms() const;
  // Returns null if the log does not have it.
  const api::RaftEntry* at(uint64_t index) const;
  // An entry replaces all from its index on. It follows a gap only after a snapshot from the leader.
  void add(const api::RaftEntry& entry);

  // Returns the entries in (after, last] as protobuf, or as many of the newest as fit into 4 MiB.
  std::vector<Bytes> lend(uint64_t after, uint64_t last) const;
  // Returns a copy that ends with the entries from another member's lend(), and points into them.
  Log with(const std::vector<Bytes>& borrowed) const;
};

// `files` are in the order of their names. An incomplete last write is dropped, as etcd does. Errors: corrupt.
Result<Log> read_wal(std::span<const BytesView> files);

// These two make the files of a member whose log ends with a snapshot.
Bytes write_wal(const api::WalMetadata& identity, const api::WalSnapshot& snapshot);
Bytes write_raft_snapshot(const api::WalSnapshot& snapshot, const Members& members);

// A fence is a WAL file that holds a text, and that etcd refuses as corrupt instead of repairing it.
Bytes write_fence(BytesView text);
std::optional<BytesView> read_fence(BytesView file);

// Continues a CRC-32C, which begins at 0.
uint32_t crc32c(uint32_t crc, BytesView bytes);

}  // namespace conclave::takeover
