// The rest of a response, which is made a piece at a time while the client reads it. Loop thread only.
#pragma once

#include <cstdint>

#include "base/bytes.h"
#include "base/work/budget.h"

namespace conclave::frontend::zookeeper {

class LongAnswer {
 public:
  enum class Left : uint8_t {
    some,
    nothing,
    lost,  // the state was replaced, so the response cannot be completed
  };

  virtual ~LongAnswer() = default;
  // Appends the next bytes until `out` has `size` of them, or one item more, or the budget is spent.
  virtual Left write(size_t size, Budget& budget, Bytes* out) = 0;
  // Returns the memory that it holds. That grows when nodes change before they are sent.
  virtual size_t count_bytes(Budget& /*budget*/) const { return 0; }
};

}  // namespace conclave::frontend::zookeeper
