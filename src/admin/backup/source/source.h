// The data directory of a replica as a place to read from: nothing in it is changed.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "admin/backup/core/held_state.h"
#include "admin/backup/core/history.h"
#include "os/fd.h"
#include "os/files/files.h"

namespace conclave::cli {

class Source {
 public:
  using Sleep = std::function<void(std::chrono::milliseconds)>;

  // `journal`: where its journal is, if that has a place of its own; else empty. Errors name the directory.
  // `sleep` is how wait_until_written() lets time pass.
  static Result<Source> open(const std::string& data, const std::string& journal, Sleep sleep = sleep_in_real_time);

  const std::string& directory() const { return directory_; }
  // A replica runs on it. None begins to as long as *this lives, if there was none.
  bool in_use() const { return in_use_; }
  // Lets a replica, or an archiver, start on the directory again.
  void unlock() { lock_ = os::Fd(); }
  // Waits until a running replica has recorded which of its present entries are committed.
  void wait_until_written() const;
  // If a replica runs, it goes first from now on: it serves clients.
  void yield_to_replica() const;
  env::Files& data() const { return *data_; }
  env::Files& journal() const { return journal_ ? *journal_ : *data_; }
  // Again and again while a replica runs, which may remove what is being read.
  Result<backup::HeldState> read(const backup::Extent& extent) const;
  // Likewise, see admin/backup/core/history.h.
  Result<backup::HeldState> read_at(const backup::Extent& moment) const;
  Result<backup::History> history(backup::CheckSnapshots check) const;
  // The number in the file `myid`; else that of the replica.
  int64_t number(ReplicaId replica) const;

 private:
  Source() = default;
  static void sleep_in_real_time(std::chrono::milliseconds time);

  std::string directory_;
  std::unique_ptr<os::Files> data_;
  std::unique_ptr<os::Files> journal_;  // null: it is in data_
  Sleep sleep_;
  os::Fd lock_;
  bool in_use_ = false;
};

// Of something that is to be read: a directory, or a file, that is there. Error: not_found, invalid_argument.
Result<std::unique_ptr<os::Files>> open_existing_directory(const std::string& path);

}  // namespace conclave::cli
