// The file operations of a store. env::Files is not enough for them: it has no symbolic links and no nested
// directories. Names are relative to the store's directory, which is "". Calls block, and may come from two threads at
// once.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace conclave::rollout {

struct FileStatus {
  uint64_t inode = 0;
  int64_t created_ns = 0;  // 0: the file system does not record it. Inode numbers alone are reused at once
  uint64_t size = 0;
  int64_t modified_ns = 0;
  friend bool operator==(const FileStatus&, const FileStatus&) = default;
};

class LocalFiles {
 public:
  virtual ~LocalFiles() = default;

  // The absolute path, for messages and other programs.
  virtual std::string path_of(const std::string& name) const = 0;
  // Nothing: there is no such file or directory, or it cannot be examined.
  virtual std::optional<FileStatus> status(const std::string& name) = 0;
  // These three return nothing if they fail.
  virtual std::vector<std::string> list(const std::string& directory) = 0;
  virtual Bytes read(const std::string& name) = 0;
  virtual std::string read_link(const std::string& name) = 0;
  virtual std::optional<uint64_t> free_bytes() = 0;

  // A new or changed name is durable only after sync_directory().
  virtual Result<> make_directories(const std::string& name) = 0;
  // Creates or replaces the file, and syncs its contents.
  virtual Result<> write(const std::string& name, BytesView bytes) = 0;
  virtual Result<> make_link(const std::string& name, const std::string& target) = 0;
  virtual Result<> rename(const std::string& from, const std::string& to) = 0;
  // Also removes a directory with all that is in it. A missing name is no error.
  virtual Result<> remove(const std::string& name) = 0;
  // Sets a directory's modification time to now, if it can.
  virtual void touch(const std::string& directory) = 0;
  // Truncates the file to `size` if it is longer, makes it executable if asked to, and syncs it. If the sync fails, the
  // file is dropped from the page cache: that may hold bytes which never reach the disk, and would pass a verification.
  virtual Result<> finish_file(const std::string& name, uint64_t size, bool executable) = 0;
  virtual Result<> sync_directory(const std::string& directory) = 0;
};

}  // namespace conclave::rollout
