// Changes a state behind the back of the log, as bad memory or a bug would. For tests and the simulator only.
#pragma once

#include <cstdint>
#include <string_view>

#include "state/service/service.h"

namespace conclave::state {

class Tampering {
 public:
  enum class Field : uint8_t { data, mtime, aversion };

  // The state of a replica is const for everything else.
  explicit Tampering(const Service& service) : service_(service) {}

  // Flips a bit of a node, counted modulo the size of the field; the digest stays as it is. REQUIRES: the node exists,
  // and has data if that is the field.
  void flip(std::string_view path, Field field, uint64_t bit) const;
  // The same, and the digest follows: as if a transaction had been applied wrongly.
  void misapply(std::string_view path, Field field, uint64_t bit) const;
  // Flips a bit of the time-out of a session. REQUIRES: it is open.
  void flip(SessionId id) const;

 private:
  const Service& service_;
};

}  // namespace conclave::state
