// Prepare, Decide and ListPromises: changes of several nodes that are promised first and made later, a cell's part in a
// transaction over several databases. Loop thread only.
#pragma once

#include <string>

#include "frontend/chubby/parts.h"

namespace conclave::frontend::chubby {

class PromiseCalls : private Parts {
 public:
  explicit PromiseCalls(const Parts& parts) : Parts(parts) {}

  // Converts more of the changes into `*request`. Returns true when the call is answered or proposed.
  bool prepare(const AskedPtr& asked, state::PrepareRequest* request, Budget& budget);
  void decide(const AskedPtr& asked);
  void list(const AskedPtr& asked);

 private:
  // Why a change cannot be asked for; OK: it can.
  wire::Code fault_of(const wire::Change& change) const;
  void refuse(const Asked& asked, const state::Outcome& outcome);
  void answer_list(const Asked& asked);
};

}  // namespace conclave::frontend::chubby
