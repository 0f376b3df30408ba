// Processes that pass a job round and save their states (sim/lessons/checkpoints.h).
//
//   checkpoints [processes=3] [save=alone|together] [seed=1]
//   work                process 1 begins a job; whoever has worked on it passes it on to the next one, for ever
//   save                all save together, asked by process 1
//   save alone          from now on each saves by itself whenever it has got the job, before it works on it
//   save together       from now on nobody does
//
// Processes are `working`, or `back` at a checkpoint or the start. Their logs are the steps of work that they have
// done, without those that were undone. In a story $lost is how many steps the last crash undid.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "sim/lessons/checkpoints.h"
#include "sim/scenario/protocols/protocol_stage.h"

namespace conclave::sim::scenario {

class CheckpointStage final : public ProtocolStage {
 public:
  static Result<std::unique_ptr<Stage>> make(Command& command, const Run& run);
  std::string value(std::string_view name) const override;

 private:
  struct Settings {
    int64_t processes = 3;
    bool alone = true;
    int64_t seed = 1;
  };
  struct Process {
    lessons::Checkpoints checkpoints;
    std::map<lessons::Interval, uint64_t> steps_at = {};  // steps of work in each checkpoint
    uint64_t steps = 0;
    std::optional<uint64_t> job = {};  // it has this one
  };

  CheckpointStage(const Settings& settings, const Run& run);

  Result<std::optional<Action>> own_action(Command& command) override;
  void restart(const std::string& place) override;

  lessons::Checkpoints::Output step(const std::string& at, const lessons::CheckpointEvent& event);
  void work(const std::string& at);
  void pass_on(const std::string& at);
  void go_back(const std::string& at, lessons::Interval to);

  Settings settings_;
  std::map<std::string, Process> processes_;
  uint64_t job_ = 0;   // the last one; older ones are dropped
  uint64_t lost_ = 0;  // since the last crash
};

}  // namespace conclave::sim::scenario
