// The data directory of a member. The replica's files are inside etcd's folder `member`, so tools that delete or
// replace that folder for a restore also replace the replica's data. All functions block.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "services/etcd/core/report.h"

namespace conclave::takeover {

class Directory {
 public:
  // The name sorts last and claims the index 0, so etcd reads this file whatever snapshot it starts from.
  static constexpr const char* kFenceFile = "ffffffffffffffff-0000000000000000.wal";

  // `wal_dir` is empty if the WAL is in the usual place.
  Directory(const std::string& data_dir, const std::string& wal_dir);

  const std::filesystem::path& snap() const { return snap_; }
  const std::filesystem::path& wal() const { return wal_; }
  std::filesystem::path database() const { return snap_ / "db"; }
  // The data directory and the journal directory of the replica. The latter may be empty.
  const std::filesystem::path& replica() const { return replica_; }
  const std::filesystem::path& journal() const { return journal_; }

  // Returns etcd's WAL files in order, without the fence.
  Result<std::vector<std::filesystem::path>> wal_files() const;
  bool has_replica_data() const;
  // Deletes the files of a replica that has never run, or was rolled back. REQUIRES: the caller has locked them.
  Result<> remove_replica_data() const;

  // Renames etcd's database, so that nobody takes it for a backup. One that appears later is from a restore.
  Result<> retire_database() const;
  bool has_retired_database() const;
  // Makes room for the files of a rollback.
  Result<> remove_etcd_files() const;

  Result<std::optional<Record>> read_record() const;
  Result<> write_record(const Record& record) const;
  // Lets etcd start. The replica's files count as outdated from then on.
  Result<> remove_fence() const;
  bool was_rolled_back() const;
  // Returns the record of the fence that was removed, if a replica had run with it.
  std::optional<Record> read_former_record() const;

 private:
  std::filesystem::path snap_, wal_, replica_, journal_;
};

// Replaces a file durably, and creates its directory if needed.
Result<> write_file(const std::filesystem::path& path, BytesView bytes);

}  // namespace conclave::takeover
