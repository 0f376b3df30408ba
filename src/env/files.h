// Files of one data directory: the interface to storage. Blocking; called on a Worker, or before the loop starts. Names
// are relative to the data directory and have at most one '/'. Every failed call returns an error with the operating
// system's words and the name; a failed write or sync leaves the file's content unknown, so the caller must not retry.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace conclave::env {

class File {
 public:
  virtual ~File() = default;  // closes
  virtual Result<> write_at(uint64_t offset, BytesView bytes) = 0;
  // Reads up to `size` bytes; fewer only at the end of the file.
  virtual Result<Bytes> read_at(uint64_t offset, size_t size) = 0;
  // The same into memory that is there: how many bytes.
  virtual Result<size_t> read_into(uint64_t offset, std::span<char> into) {
    const auto bytes = read_at(offset, into.size());
    if (!bytes) return std::unexpected(bytes.error());
    std::ranges::copy(*bytes, into.begin());
    return bytes->size();
  }
  // Makes every earlier write of this file durable, its size included (fdatasync).
  virtual Result<> sync() = 0;
  // Writes, and makes that durable; of earlier writes nothing is promised.
  virtual Result<> write_and_sync(uint64_t offset, BytesView bytes) {
    if (auto written = write_at(offset, bytes); !written) return written;
    return sync();
  }
  virtual Result<uint64_t> size() = 0;
  // Extends with zeroes (allocated on disk) or cuts to `size`.
  virtual Result<> resize(uint64_t size) = 0;
};

class Files {
 public:
  virtual ~Files() = default;
  // read_only_direct, read_write_direct: as those without it. Where offset, size and address are multiples of
  // kDirectAlignment, writes and `read_into` go around the cache of the operating system if it lets them: for what is
  // written once, and read once if at all.
  enum class Open { read_only, read_only_direct, read_write, read_write_direct, create_new, create_or_truncate };
  static constexpr size_t kDirectAlignment = 512;

  virtual Result<std::unique_ptr<File>> open(std::string_view name, Open mode) = 0;
  // Names in the directory (`""` is the data directory itself), sorted, without "." and "..".
  virtual Result<std::vector<std::string>> list(std::string_view directory) = 0;
  virtual Result<bool> exists(std::string_view name) = 0;
  virtual Result<> make_directory(std::string_view name) = 0;               // fine if it is there
  virtual Result<> rename(std::string_view from, std::string_view to) = 0;  // replaces `to`
  // A reader that still has the file open may find it truncated. Its space may be freed a little later.
  virtual Result<> remove(std::string_view name) = 0;
  // Makes creates, renames and removes in the directory durable. Without it they may vanish in a crash.
  virtual Result<> sync_directory(std::string_view directory) = 0;
  // Takes the exclusive lock on the data directory; fails if another process holds it. Held until *this dies.
  // A further call checks that it is still held, and fails with not_found if the directory was moved or deleted.
  virtual Result<> lock() = 0;
  // Returns 0 if no file can be created, because the file system has no free inodes.
  virtual Result<uint64_t> free_bytes() = 0;
};

}  // namespace conclave::env
