// Sends LOCK_CONFLICT to the holders of a lock, in slices, since a shared lock can have thousands. All conflicts that
// arrive during one pass over the holders share the next pass. Loop thread only.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "frontend/chubby/parts.h"

namespace conclave::frontend::chubby {

class Conflicts : private Parts {
 public:
  explicit Conflicts(const Parts& parts) : Parts(parts) {}

  // `asking` gets no event of its own request, unless that arrives during a pass.
  void tell_holders(std::string_view path, state::LockHolder asking);

 private:
  struct Pass {
    state::LockHolder asking;
    std::optional<state::LockHolder> last_told = std::nullopt;
    bool repeats = false;
  };

  // Returns true after the last holder.
  bool advance(std::string_view path, Pass& pass, Budget& budget);
  env::Progress work(Budget& budget);

  std::map<std::string, Pass, std::less<>> passes_;  // by path; they take turns
  std::string last_path_;
  env::Job job_{executor_, "notifying lock holders", [this](Budget& budget) { return work(budget); }};
};

}  // namespace conclave::frontend::chubby
