// Carries a roll-out through its stages: whether to wait, go on or go back. Pure. The caller observes the machines
// about once a second, and writes what is decided by compare-and-swap.
//
// Machines report nothing: their stage follows from their names, and the registry knows where the service is healthy.
// A machine that the registry has listed and lists no longer is ill. One that was ill when the stage began, and had not
// switched by then, is not counted until it has been healthy again.
//
// Promise:
//   R4  A stage ends only when the machines that switched have been healthy for the whole hold, without a gap in the
//       observations. If they are ill more often than the others for `patience` in all, the roll-out goes back.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "rollout/target.h"

namespace conclave::rollout {

struct Plan {
  std::string version;
  std::vector<unsigned> stages = {0, 1, 10, 50, kEveryMachine};  // percentages, rising
  Duration hold = Duration::seconds(600);
  Duration patience = Duration::seconds(60);
  unsigned tolerance = 2;  // percent of the machines that may be ill, or still be fetching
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
};

struct Group {
  size_t counted = 0;
  std::vector<std::string> ill;
  friend bool operator==(const Group&, const Group&) = default;
};

enum class Verdict {
  // Nothing is written:
  holding,
  blind,         // the registry cannot tell
  fetching,      // too many machines lack the content
  all_ill,       // machines that switched are ill, but the others as often
  switched_ill,  // and more often than the others, though not yet for long
  paused,        // the end: the last stage, which is below 100 %, has held
  // `write` is:
  next_stage,
  done,       // the end
  gone_back,  // the end
};

struct Decision {
  Verdict verdict = Verdict::holding;
  std::optional<Target> write;
  Group switched;
  Group others;
  size_t lacking = 0;  // machines that do not have the new content
};

class Controller {
 public:
  // `found`: what the file says. If that is a stage of the same version the roll-out resumes there.
  // Errors: a roll-out of another version is under way.
  static Result<Controller> begin(Plan plan, Target found);

  // REQUIRES: the former decision was no end, and what it was to write has been written.
  Decision observe(Instant now, const Observation& observation);
  const Target& target() const { return target_; }

 private:
  Controller(Plan plan, Target found) : plan_(std::move(plan)), target_(std::move(found)) {}

  bool has_switched(const std::string& machine) const;
  void note_health(const std::map<std::string, bool>& health);
  Verdict judge(const Decision& groups, const Observation& observation) const;
  // With the stage that follows, or the end.
  Decision go_on(Decision decision);
  Decision write(Decision decision, Verdict verdict, Target target);

  Plan plan_;
  Target target_;
  std::map<std::string, bool> healthy_;  // every machine that was ever listed
  std::set<std::string> excused_;        // ill before they switched
  std::optional<Instant> observed_at_;   // in this stage
  Duration well_for_;                    // without a break
  Duration worse_for_;                   // in this stage, in all
};

}  // namespace conclave::rollout
