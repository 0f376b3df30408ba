// Writes a bbolt database from front to back. Each page leaves as soon as it is full, so memory does not grow with the
// data. The file begins with pages that describe its end, so write it twice: once for finish(), and once to keep. Pure.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/bytes.h"

namespace conclave::bolt {

class Writer {
 public:
  static constexpr size_t kPageBytes = 4096;

  // REQUIRES: the keys of a bucket ascend, and so do the names of the buckets.
  void add(BytesView key, BytesView value);
  // The records since the last call become a bucket.
  void end_bucket(BytesView name);
  // Ends the file, and returns the bytes that must precede everything from take().
  Bytes finish();

  Bytes take() { return std::exchange(out_, {}); }
  // Returns the size of the file so far in bytes, including its header pages.
  uint64_t size() const { return next_page_ * kPageBytes; }

 private:
  struct Child {
    Bytes first_key;
    uint64_t page = 0;
  };
  struct Record {
    uint32_t key_size = 0;
    uint32_t value_size = 0;
  };

  // These return the number of a page.
  uint64_t end_tree();
  uint64_t write_page(uint16_t kind, size_t count, BytesView elements, BytesView data);

  void write_leaf();
  void write_branch(size_t level, size_t count);
  void add_child(size_t level, Child child);

  std::vector<Record> records_;  // of the next leaf
  Bytes data_;                   // their keys and values
  uint32_t record_flags_ = 0;
  std::vector<std::vector<Child>> levels_;  // the pages that have no parent yet, from the leaves upwards
  std::vector<std::pair<Bytes, uint64_t>> buckets_;
  uint64_t next_page_ = 3;  // after two meta pages and the free list
  Bytes out_;
};

}  // namespace conclave::bolt
