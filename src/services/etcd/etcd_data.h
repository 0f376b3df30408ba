// The files that etcd has left in a data directory, which are only read. While this object lives, etcd cannot open
// them. All functions block.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "os/files/mapped_file.h"
#include "services/etcd/core/database.h"
#include "services/etcd/core/wal.h"
#include "services/etcd/directory.h"
#include "state/service/service.h"

namespace conclave::takeover {

class EtcdData {
 public:
  // An empty directory has an empty state. The errors name the cure.
  static Result<EtcdData> open(const Directory& directory);

  // etcd leaves an empty database behind when it fails to start, which does not count.
  static bool has_database(const Directory& directory);

  bool is_empty() const { return !reader_.has_value(); }
  const Passwords& passwords() const { return database_.passwords; }
  const Log& log() const { return log_; }
  // Returns what the files say about the member. REQUIRES: they are not empty.
  Report report() const;

  // Loads the database, unless that has been done. Errors: those of load_keyspace().
  Result<> load(uint64_t bytes_max);
  // Returns the state as of this entry of the log, which stays valid until the next call.
  Result<state::Service*> state_at(uint64_t index, const std::vector<Bytes>& borrowed, uint64_t bytes_max);
  // Returns the state that was last loaded.
  const state::Service* state() const { return state_.get(); }
  std::unique_ptr<state::Service> take_state() { return std::move(state_); }

 private:
  Result<> open_database(const Directory& directory);

  std::optional<os::MappedFile> database_file_;
  std::vector<os::MappedFile> wal_files_;
  std::optional<bolt::Reader> reader_;
  Database database_;
  Log log_;
  std::unique_ptr<state::Service> state_;
  std::vector<Bytes> borrowed_;  // that the state includes
  uint64_t index_ = 0;           // of `state_`
};

}  // namespace conclave::takeover
