// The dictionaries of one replica, and their training. New values use the current dictionary. An earlier one stays as
// long as values use it. Pure.
//
// Training runs in rounds. A round takes samples evenly from the values that are compressed, and its dictionary becomes
// the current one if it compresses them clearly better. A round ends when its values have added a certain amount of
// memory, so the worse they compress, the sooner it ends. Rounds double in length up to a limit.
#pragma once

#include <cstdint>
#include <map>

#include "base/work/budget.h"
#include "state/keys/packing/compressor.h"
#include "state/keys/packing/options.h"
#include "state/keys/packing/samples.h"

namespace conclave::keys {

class Dictionaries {
 public:
  static constexpr uint8_t kNone = 0, kNumberMax = 63;

  struct Kept {
    Dictionary dictionary;
    int64_t trained_ms = 0;    // by the wall clock; 0 until the next call of find_outdated()
    uint64_t plain_bytes = 0;  // of the values that use it
  };

  const std::map<uint8_t, Kept>& all() const { return kept_; }
  // Returns null for kNone.
  const Dictionary* find(uint8_t number) const { return number == kNone ? nullptr : &kept_.at(number).dictionary; }
  uint8_t current() const { return current_; }
  uint64_t memory_bytes() const { return memory_bytes_; }

  // Adds one from a snapshot. Returns false if it is malformed, or if its number is invalid or taken.
  bool load(uint8_t number, int64_t trained_ms, BytesView bytes);
  void count_use(uint8_t number, int64_t plain_bytes) {
    if (number != kNone) kept_.at(number).plain_bytes += static_cast<uint64_t>(plain_bytes);
  }
  // REQUIRES: no snapshot is being taken, because it may hold compacted versions, which do not count as uses.
  void drop_unused(Compressor& compressor);

  void set_limits(size_t sample_bytes, uint64_t round_bytes_max) {
    sample_bytes_ = sample_bytes;
    round_bytes_max_ = round_bytes_max;
  }
  size_t sample_bytes() const { return sample_bytes_; }
  // Call it for each new value that could use a dictionary, with the size that it was compressed to.
  void offer(BytesView value, size_t packed_bytes, Compressor& compressor, Budget& budget);
  // Drops the samples, and stops using the current dictionary for new values.
  void start_over();

  // Returns one that is older than `life`, or no longer worth its memory, or else kNone.
  uint8_t find_outdated(int64_t now_ms, Duration life);
  bool is_little_used(uint8_t number) const { return kept_.at(number).plain_bytes < 2 * sample_bytes_; }
  // Returns the number of the successor, or kNone. If `number` was the current dictionary, the successor takes over.
  uint8_t replace(uint8_t number, std::optional<Dictionary> successor);

 private:
  uint8_t add(Dictionary dictionary);

  std::map<uint8_t, Kept> kept_;
  uint8_t current_ = kNone;
  uint64_t memory_bytes_ = 0;

  size_t sample_bytes_ = PackingOptions().sample_bytes;
  uint64_t round_bytes_max_ = 4 << 20;
  uint64_t round_bytes_ = 0;
  Samples samples_;
};

}  // namespace conclave::keys
