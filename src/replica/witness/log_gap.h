// Why no master can be elected although a majority is running: a full replica lacks committed entries that the witness
// has forgotten. Both of them say so, in their log and their status. Loop thread only.
#pragma once

#include <optional>
#include <string>

#include "base/ids.h"
#include "base/time.h"

namespace conclave::replica {

class LogGap {
 public:
  // Noticed while no master is known; repeated at least once in a few seconds as long as it holds.
  void noticed(ReplicaId replica, ReplicaId witness, Index upto, Instant now);
  void on_master() { text_.clear(); }
  // For people; empty: there is none.
  std::string text(Instant now) const;

 private:
  std::string text_;
  Instant noticed_at_;
  std::optional<Instant> logged_at_;
};

}  // namespace conclave::replica
