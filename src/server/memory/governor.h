// Compares the memory account with the resident size, and decides what follows from the difference. Pure.
//
// The difference is mostly fragmentation: what is freed between nodes that remain serves only nodes of the same size.
// Buffers make way for it at once. If it is large, the state is moved to new allocations, and until that has helped,
// the state may grow only as far as the memory really allows.
#pragma once

#include <cstddef>
#include <optional>

#include "base/time.h"
#include "env/memory.h"

namespace conclave::server {

class Governor {
 public:
  struct Sample {
    Instant at;
    size_t memory = 0;  // of the server
    size_t tree_bytes_max = 0;
    size_t resident = 0;
    size_t state = 0;
    size_t buffers = 0;  // the rest of the account
    bool is_defragmenting = false;
  };
  struct Decision {
    env::Memory::Limits limits;
    size_t tree_bytes_max = 0;  // for now
    bool is_thrifty = false;    // see Allocator
    bool defragments = false;   // a pass is to begin
    bool trims = false;         // free memory is to be returned to the kernel
  };

  // Call it several times a second.
  Decision decide(const Sample& now);

 private:
  static constexpr Duration kPauseMin = Duration::seconds(1);

  bool has_lasting_surplus(const Sample& now, size_t waste);
  bool has_freed_much(const Sample& now);

  bool is_thrifty_ = false;
  Instant last_pass_{INT64_MIN / 2};  // ended
  Duration pause_ = kPauseMin;
  size_t waste_before_ = 0;  // that pass
  size_t state_before_ = 0;  // the most since then
  size_t least_waste_ = 0;   // since the last surplus was returned
  std::optional<Instant> surplus_since_;
  size_t state_peak_ = 0;  // since freed memory was last returned
  size_t last_state_ = 0;
  bool was_defragmenting_ = false;
};

}  // namespace conclave::server
