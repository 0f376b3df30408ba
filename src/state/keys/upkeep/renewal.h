// Moves all values from an outdated dictionary to another one. A first pass over the keyspace takes samples of these
// values, so that the successor suits them equally well. A few values just get the current dictionary. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "base/work/budget.h"
#include "state/keys/packing/samples.h"
#include "state/keys/upkeep/version_walk.h"

namespace conclave::keys {

class Renewal {
 public:
  Renewal(Values& values, uint8_t outdated);

  // Returns true at the end. `values` are those of the keyspace.
  bool advance(const Keyspace& keyspace, Values& values, Budget& budget);

 private:
  void end_sampling(Dictionaries& dictionaries, Budget& budget);

  // Both count as used until the end, so that they keep their numbers.
  uint8_t outdated_;
  uint8_t successor_ = Dictionaries::kNone;
  std::optional<Samples> samples_{std::in_place};  // It is empty in the second pass.
  VersionWalk walk_;
  Bytes buffer_;
};

}  // namespace conclave::keys
