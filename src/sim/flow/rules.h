// The checkers of the rules in trial.h. They read the disks of the hosts and the states of the programs.
#pragma once

#include <cstdint>
#include <fmt/format.h>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/check/history/history.h"
#include "sim/flow/process.h"

namespace conclave::sim::flow {

class Rules {
 public:
  Rules(World& world, const Setting& setting, const std::vector<Station>& stations,
        const std::set<std::string>& without)
      : world_(world), setting_(setting), stations_(stations), without_(without), expected_(expected(setting.plan)) {}

  void check_record(BytesView text);
  void check_sizes();
  // Whether all processes run, and have produced at least the expected output.
  bool is_complete();
  // When the flow is at rest.
  void check_result();

  template <class... Args>
  void violated(const std::string& rule, fmt::format_string<Args...> text, Args&&... args) {
    add(rule, fmt::format(text, std::forward<Args>(args)...));
  }
  const check::Violations& violations() const { return violations_; }
  uint64_t visits() const { return visits_; }

 private:
  void add(const std::string& rule, const std::string& what);
  // Null unless it takes part in the flow.
  const Process* process(const Station& station);
  const Station& station_of(const Name& name) const { return stations_[static_cast<size_t>(name.front() - 'a')]; }
  void check_way(const conclave::flow::Checkpoint& sender, const conclave::flow::Checkpoint& receiver);
  void check_end(const Station& station);
  void check_journal(const Station& station);

  World& world_;
  const Setting& setting_;
  const std::vector<Station>& stations_;
  const std::set<std::string>& without_;
  std::map<Name, Expected> expected_;
  check::Violations violations_;
  uint64_t visits_ = 0;
};

}  // namespace conclave::sim::flow
