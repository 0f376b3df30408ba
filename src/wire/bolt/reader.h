// Reads the buckets of a bbolt database. It takes any bytes, and reads no more of them for a bucket than the file has.
// Pure.
#pragma once

#include <cstdint>
#include <functional>

#include "base/bytes.h"
#include "base/result.h"

namespace conclave::bolt {

class Reader {
 public:
  // The key and the value point into the file.
  using Visit = std::function<Result<>(BytesView key, BytesView value)>;

  // `file` outlives the reader. If it ends with the checksum of a snapshot, that must match. Errors: corrupt.
  static Result<Reader> open(BytesView file);

  bool has_checksum() const { return has_checksum_; }
  // Visits the records of a bucket in order. Returns false if there is no such bucket. Errors: corrupt, and those of
  // `visit`.
  Result<bool> read_bucket(BytesView name, const Visit& visit) const;

 private:
  struct Walk {
    const Visit& visit;
    uint64_t bytes_left;
  };

  Result<> walk_page(uint64_t number, int depth, Walk& walk) const;
  Result<> walk_node(BytesView page, int depth, Walk& walk) const;

  BytesView file_;
  uint64_t page_bytes_ = 0;
  uint64_t root_ = 0;
  bool has_checksum_ = false;
};

}  // namespace conclave::bolt
