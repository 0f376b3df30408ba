// The dictionaries of one replica, and their training. New values use the current dictionary. An earlier one stays as
// long as values use it. Pure.
//
// Training runs in rounds. A round takes samples evenly from the values that are compressed, and is twice as long as
// the previous one, up to a limit. Its dictionary becomes the current one if it compresses the samples clearly better.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "base/time.h"
#include "base/work/budget.h"
#include "state/keys/packing/compressor.h"

namespace conclave::keys {

class Dictionaries {
 public:
  static constexpr uint8_t kNone = 0, kNumberMax = 63;

  struct Kept {
    Dictionary dictionary;
    int64_t trained_ms = 0;  // by the wall clock; 0 until the next call of expire()
    size_t uses = 0;
    bool has_expired = false;
  };

  const std::map<uint8_t, Kept>& all() const { return kept_; }
  // Returns null for kNone.
  const Dictionary* find(uint8_t number) const { return number == kNone ? nullptr : &kept_.at(number).dictionary; }
  uint8_t current() const { return current_; }
  uint64_t memory_bytes() const { return memory_bytes_; }

  // Adds one from a snapshot. Returns false if it is malformed, or if its number is invalid or taken.
  bool load(uint8_t number, int64_t trained_ms, BytesView bytes);
  void count_uses(uint8_t number, int difference) {
    if (number != kNone) kept_.at(number).uses += static_cast<size_t>(difference);
  }

  // Call it for each value that is compressed by itself. Returns whether it should become a sample.
  bool wants_sample(size_t value_bytes);
  // The round ends when the samples have `sample_bytes`.
  void add_sample(BytesView value, size_t sample_bytes, Compressor& compressor, Budget& budget);
  // Drops the samples, and stops using the current dictionary for new values.
  void start_over();

  // Marks those that are older than `life`, and returns whether any value still uses a marked one.
  bool expire(int64_t now_ms, Duration life);
  // REQUIRES: no snapshot is being taken, because it may hold compacted versions, which do not count as uses.
  void drop_unused(Compressor& compressor);

 private:
  void end_round(Compressor& compressor, Budget& budget);
  void keep(uint8_t number, Kept kept);

  std::map<uint8_t, Kept> kept_;
  uint8_t current_ = kNone;
  uint64_t memory_bytes_ = 0;

  size_t spacing_ = 1;  // One byte in so many is sampled.
  int64_t bytes_to_skip_ = 0;
  // The samples alternate between the content of the next dictionary, and those that tune and judge it.
  Bytes content_, samples_;
  std::vector<size_t> sample_sizes_;
};

}  // namespace conclave::keys
