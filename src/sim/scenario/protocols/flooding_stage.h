// Flooding consensus (sim/lessons/flooding.h) between processes that send each other signs of life.
//
//   flooding [processes=3] [detector=silence|true] [patience=100ms] [seed=1]
//   propose             each process that runs proposes a value of its own; again, it is a new decision
//   detector silence|true
//
// By `silence` whoever was not heard for `patience` is taken for dead. The `true` detector is one that only a simulator
// can have: it asks whether the process runs. Processes are `idle`, in a `round`, or have `decided`.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "sim/lessons/flooding.h"
#include "sim/scenario/protocols/protocol_stage.h"

namespace conclave::sim::scenario {

class FloodingStage final : public ProtocolStage {
 public:
  static Result<std::unique_ptr<Stage>> make(Command& command, const Run& run);

 private:
  struct Settings {
    int64_t processes = 3;
    bool is_true = false;
    Duration patience;
    int64_t seed = 1;
  };

  FloodingStage(const Settings& settings, const Run& run);

  Result<std::optional<Action>> own_action(Command& command) override;
  void restart(const std::string& place) override;

  void propose();
  void step(const std::string& at, const lessons::FloodingEvent& event);
  void show(const std::string& at);
  void decided(const std::string& at, const std::string& value);
  // Signs of life, and the detector at `at`.
  void keep_watch(const std::string& at);

  Settings settings_;
  std::map<std::string, lessons::Flooding> processes_;  // of the decision under way
  uint64_t decision_ = 0;                               // counts them
  std::map<std::string, std::string> decided_;
  bool differ_ = false;
  std::map<std::pair<std::string, std::string>, Instant> heard_;  // by the first, of the second
};

}  // namespace conclave::sim::scenario
