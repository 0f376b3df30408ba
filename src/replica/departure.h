// The orderly shutdown of a replica: it hands over its mastership, and clients get the answers in progress. Loop thread
// only.
#pragma once

#include <memory>

#include "env/world.h"
#include "replica/log/driver.h"
#include "replica/members/roster.h"
#include "replica/options.h"
#include "replica/ranks.h"
#include "replica/requests/requests.h"
#include "replica/vitals/progress_watch.h"

namespace conclave::replica {

class Departure {
 public:
  Departure(env::World& world, const Options& options, Driver& driver, const Roster& roster, const Ranks& ranks,
            const ProgressWatch& progress, Requests& requests)
      : world_(world),
        options_(options),
        driver_(driver),
        roster_(roster),
        ranks_(ranks),
        progress_(progress),
        requests_(requests) {}
  ~Departure() { *alive_ = false; }

  // Calls `done` when nobody waits for us, at most `patience` later.
  void begin(Duration patience, Task done);
  bool begun() const { return begun_; }
  // Asks the engine to pass the lead on, or returns false if it did a moment ago. REQUIRES: it is the master.
  bool hand_over();

 private:
  void wait(Instant until, Task done);

  env::World& world_;
  const Options& options_;
  Driver& driver_;
  const Roster& roster_;
  const Ranks& ranks_;
  const ProgressWatch& progress_;
  Requests& requests_;
  bool begun_ = false;
  Instant hand_over_at_{0};  // when to try (again)
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace conclave::replica
