// What a controller knows about the machines, by name: their health from the registry, and their followers' reports.
// Pure. A machine is never forgotten, so the controller notices when one disappears.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/rollout/core/report.h"

namespace conclave::rollout {

// How far a machine is from using a version, in ascending order of progress.
enum class Standing {
  silent,     // it has never reported: its follower is an older release, may not write, or does not run
  lost,       // its report has disappeared
  lacking,    // it does not have the content
  failing,    // it has the content, and cannot switch to it
  switching,  // it has the content
  running,
};

struct Member {
  std::optional<bool> healthy;  // nothing: the registry has never listed it; false also if it lists it no longer
  bool excused = false;         // it was unhealthy before it was told to switch, and has not recovered since
  bool has_reported = false;
  // A killed follower's report stays until its session expires, and two machines may have been given the same name.
  // So there can be several, and the worst one counts.
  std::vector<Report> reports;

  // A report about another `revision` of `current` confirms nothing: the follower may have switched again since.
  Standing standing(const std::string& version, const std::string& revision) const;
  // The first error that is reported; empty: none.
  std::string_view error() const;
};

class Fleet {
 public:
  using Members = std::map<std::string, Member>;

  void note_health(const std::map<std::string, bool>& health);
  void note_reports(const std::vector<Report>& reports);
  void excuse(const std::string& machine) { members_.at(machine).excused = true; }

  const Members& members() const { return members_; }
  // Whether the registry has listed any machine.
  bool is_watched() const;
  // Followers that the registry does not know, provided that it lists machines without a report. These may be the same
  // machines under two names, so the names in the registry do not show which ones have switched.
  std::vector<std::string> unmatched() const;

 private:
  Members members_;
};

}  // namespace conclave::rollout
