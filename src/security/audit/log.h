// Takes audit records. Loop thread only; never waits for the disk.
#pragma once

#include <string_view>

#include "security/audit/record.h"

namespace conclave::audit {

class Log {
 public:
  virtual ~Log() = default;
  // Is such a record wanted? To be asked first: to make one costs more. `node`: empty if it is about none.
  virtual bool wants(Operation operation, std::string_view node) const = 0;
  // The same for a range of keys. An empty `end` means that it has no upper bound.
  virtual bool wants_range(Operation operation, std::string_view first, std::string_view end) const = 0;
  virtual void add(Record record) = 0;
};

}  // namespace conclave::audit
