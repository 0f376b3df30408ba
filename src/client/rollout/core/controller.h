// Carries a roll-out through its stages: whether to wait, continue or roll back. Pure. The caller observes the machines
// about once a second, and writes what is decided by compare-and-swap.
//
// Followers report what their machines use, and the registry knows where the service is healthy. For a machine without
// a report, the stage follows from its name in the registry, and only the trackers' counts show that it has fetched.
//
// Promises:
//   R4  A stage ends only when its machines have used the version and been healthy for the whole hold, without a gap in
//       the observations. If they fail to switch, or are unhealthy more often than the others, for `patience` in all,
//       the roll-out is rolled back.
//   R5  The last decision counts the machines that confirm the final version, and names all others.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "client/rollout/core/fleet.h"
#include "client/rollout/core/report.h"
#include "client/rollout/core/target.h"

namespace conclave::rollout {

struct Plan {
  std::string version;
  std::vector<unsigned> stages = {0, 1, 10, 50, kEveryMachine};  // percentages, rising
  Duration hold = Duration::seconds(600);
  Duration patience = Duration::seconds(60);
  unsigned tolerance = 2;  // percent of the machines that may be ill, or still be fetching or switching
};

// "0,1,10,50,100"
Result<std::vector<unsigned>> parse_stages(std::string_view text);

struct Downloads {
  size_t complete = 0;  // without the seeds
  size_t fetching = 0;
};

struct Observation {
  // By machine, whether the service is healthy there. Nothing: the registry cannot tell. Empty: health is not watched.
  std::optional<std::map<std::string, bool>> health;
  // Of the new version, as the trackers count them. Nothing: there is no tracker.
  std::optional<Downloads> downloads;
  std::vector<Report> reports = {};
  std::string revision = {};  // of `current` as it is now
};

struct Group {
  size_t counted = 0;
  std::vector<std::string> ill;
  friend bool operator==(const Group&, const Group&) = default;
};

// A machine that does not confirm the version that it should have or use.
struct Straggler {
  std::string machine;
  Standing standing = Standing::silent;
  std::string error = {};
  friend bool operator==(const Straggler&, const Straggler&) = default;
};

enum class Verdict {
  holding,
  blind,          // the registry cannot tell
  fetching,       // too many machines lack the content
  switching,      // too many machines of the stage do not use the version yet
  switch_failed,  // too many machines of the stage cannot switch
  all_ill,        // machines that switched are ill, but the others as often
  switched_ill,   // machines that switched are ill more often than the others
  none_healthy,   // the machines of the stage were ill before, and still are
  next_stage,
  confirming,  // `current` names one version, and not all machines confirm it yet
  // These end the roll-out:
  paused,  // the last stage, which is below 100 %, has held
  done,
  gone_back,
  unconfirmed,  // `confirming` has timed out
};

struct Decision {
  Verdict verdict = Verdict::holding;
  std::optional<Target> write;
  std::optional<Verdict> cause;  // of the rollback that `write` begins
  Group switched;
  Group others;
  size_t lacking = 0;    // machines that do not have the new content
  size_t confirmed = 0;  // machines that report the use of the version
  std::vector<Straggler> stragglers;
};

class Controller {
 public:
  // `found`: what the file says. If that is a stage of the same version the roll-out resumes there.
  // Errors: a roll-out of another version is under way.
  static Result<Controller> begin(Plan plan, Target found);

  // REQUIRES: the former decision was no end, and what it was to write has been written.
  Decision observe(Instant now, const Observation& observation);
  // Makes the next observation roll back, if a roll-out is in progress.
  void cancel() { cancelled_ = true; }

  const Target& target() const { return target_; }
  const Fleet& fleet() const { return fleet_; }
  bool has_rolled_back() const { return abandoned_.has_value(); }

 private:
  struct Tally;

  Controller(Plan plan, Target found) : plan_(std::move(plan)), target_(std::move(found)) {}

  bool is_told_to_switch(const std::string& machine) const;
  bool exceeds_tolerance(size_t some, size_t all) const { return some * kEveryMachine > all * plan_.tolerance; }
  void compare_health(Decision* decision) const;
  Tally tally(const Observation& observation, Decision* decision) const;
  Verdict judge(const Decision& decision, const Tally& tally) const;
  // Moves to the next stage, or to the end.
  Decision go_on(Decision decision, const std::string& revision);
  unsigned choose_percent(std::vector<unsigned>::const_iterator stage) const;
  Decision roll_back(Decision decision);
  // Compares the reports with the one version that `current` names.
  Decision confirm(Decision decision, const std::string& revision, Duration passed);
  Decision write(Decision decision, Target target);

  Plan plan_;
  Target target_;
  Fleet fleet_;
  bool cancelled_ = false;
  std::optional<Target> abandoned_;  // the stage that was rolled back
  // Since the last write:
  std::optional<Instant> observed_at_;
  Duration well_for_;   // without a break
  Duration worse_for_;  // in all
  Duration slow_for_;   // in all, waiting for machines that report no error
};

}  // namespace conclave::rollout
