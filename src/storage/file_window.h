// A file read through a window in memory, mostly from front to back. Blocking; any one thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/aligned.h"
#include "base/result.h"
#include "env/files.h"

namespace conclave::storage {

class FileWindow {
 public:
  static constexpr uint64_t kBytes = 1 << 20;

  static Result<FileWindow> open(env::Files& files, std::string path, env::Files::Open mode);

  const std::string& path() const { return path_; }
  uint64_t size() const { return size_; }  // of the file

  // `size` bytes from `offset`; fewer at the end of the file. Valid until the next call. Unless they are there, at
  // least `at_once` bytes are read.
  Result<BytesView> read(uint64_t offset, uint64_t size, uint64_t at_once = kBytes);
  // Frees the memory, which an assignment would keep.
  void forget() { decltype(window_)().swap(window_); }

 private:
  FileWindow(std::unique_ptr<env::File> file, std::string path, uint64_t size)
      : file_(std::move(file)), path_(std::move(path)), size_(size) {}
  Result<> move_to(uint64_t start, uint64_t size);

  std::unique_ptr<env::File> file_;
  std::string path_;
  uint64_t size_;
  uint64_t start_ = 0;  // of the window
  AlignedBytes<env::Files::kDirectAlignment> window_;
};

}  // namespace conclave::storage
