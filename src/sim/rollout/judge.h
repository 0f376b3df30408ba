// The rules about the controller: each of its writes, and its last words, compared with what the machines really do.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/rollout/core/controller.h"
#include "sim/rollout/host.h"
#include "sim/rollout/record.h"
#include "sim/rollout/registry.h"

namespace conclave::sim::rollout {

// For one roll-out.
class Judge {
 public:
  struct Subject {
    shipped::Plan plan;
    Quality quality = Quality::good;
    bool watched = true;  // with --service
  };

  Judge(Record& record, const std::deque<Host>& hosts, const Swarm& swarm, const Registry& registry, Subject subject)
      : record_(record), hosts_(hosts), swarm_(swarm), registry_(registry), subject_(std::move(subject)) {}

  const Subject& subject() const { return subject_; }
  // Whether the cell has returned to the former version.
  bool is_rolled_back() const { return is_rolled_back_; }

  void on_write(const shipped::Target& next);
  // `text` is that of the event `done` or `gone_back`. `was_reporting`: the controller must have seen this machine's
  // report.
  void on_result(std::string_view text, const std::function<bool(const Host&)>& was_reporting);

 private:
  void check_end_of_stage();
  void check_first_stage(const shipped::Target& next);

  Record& record_;
  const std::deque<Host>& hosts_;
  const Swarm& swarm_;
  const Registry& registry_;
  const Subject subject_;
  size_t writes_ = 0;
  Instant written_at_;
  bool is_rolled_back_ = false;
  std::vector<const Host*> witnesses_;  // were healthy when they were told to switch
  Instant first_switch_at_;
};

}  // namespace conclave::sim::rollout
