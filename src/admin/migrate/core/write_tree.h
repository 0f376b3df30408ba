// Writes the state of an Apache ZooKeeper server in its own format, including sessions and their nodes.
#pragma once

#include <string>

#include "admin/migrate/core/apache_files.h"
#include "base/bytes.h"
#include "base/result.h"
#include "env/files.h"
#include "wire/apache/snapshot.h"

namespace conclave::migrate {

// The bytes of a snapshot one piece after the other. REQUIRES: the state stays as it is, and outlives it. Pure.
class TreePieces {
 public:
  TreePieces(const ApacheState& state, wire::apache::SnapshotForm form);
  TreePieces(const TreePieces&) = delete;
  TreePieces& operator=(const TreePieces&) = delete;

  // About a mebibyte; nothing behind the last one.
  Bytes next();

 private:
  static constexpr size_t kPieceBytes = 1 << 20;

  const ApacheState& state_;
  ApacheTree::Nodes::const_iterator node_;
  Bytes piece_;
  wire::apache::SnapshotWriter writer_;
  bool finished_ = false;
};

// A new file; durable on return. Blocking.
Result<> write_apache_snapshot(env::Files& files, const std::string& name, const ApacheState& state);

}  // namespace conclave::migrate
