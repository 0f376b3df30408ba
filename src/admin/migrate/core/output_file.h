// A new file that is written from beginning to end, a piece at a time. Blocking.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"
#include "env/files.h"

namespace conclave::migrate {

class OutputFile {
 public:
  explicit OutputFile(std::unique_ptr<env::File> file) : file_(std::move(file)) {}

  // What comes next goes to its end.
  Bytes* bytes() { return &bytes_; }
  // Between two parts: writes what has gathered, if it is much.
  void flush() {
    if (bytes_.size() >= kPieceBytes) write();
  }
  // Durable on return. The first error of all.
  Result<> finish() {
    write();
    return result_ ? file_->sync() : result_;
  }

 private:
  static constexpr size_t kPieceBytes = 1 << 20;

  void write() {
    if (!result_ || bytes_.empty()) return;
    result_ = file_->write_at(offset_, bytes_);
    offset_ += bytes_.size();
    bytes_.clear();
  }

  std::unique_ptr<env::File> file_;
  Bytes bytes_;
  uint64_t offset_ = 0;
  Result<> result_;
};

}  // namespace conclave::migrate
