// Writes down what bare engines do, action by action (docs/internals/formats/recording.md).
#pragma once

#include <deque>
#include <map>
#include <string>

#include "page/recording/recording.h"
#include "sim/explore/cell.h"
#include "sim/recording/engine_messages.h"

namespace conclave::sim::scenario {

class EngineRecorder {
 public:
  // Both outlive it.
  EngineRecorder(recording::Recording& recording, const explore::Cell& cell, consensus::EngineKind engine)
      : recording_(recording), cell_(cell), engine_(engine), messages_(recording, engine) {}

  // The replicas as they begin.
  void begin(Instant now, const explore::World& world, uint8_t replicas);
  // The action changed the replica that acted, if it changed anything, from `before` to `after`.
  void act(Instant now, const explore::Action& action, const explore::ReplicaState& before,
           const explore::ReplicaState& after);
  void link(Instant now, uint8_t from_place, uint8_t to_place, bool is_cut) {
    recording_.link(now, std::to_string(from_place + 1), std::to_string(to_place + 1), is_cut);
  }

 private:
  void arrive(Instant now, const explore::Action& action);
  void send(Instant now, explore::MessageId id);
  void log(Instant now, const explore::ReplicaState& before, const explore::ReplicaState& after);

  recording::Recording& recording_;
  const explore::Cell& cell_;
  const consensus::EngineKind engine_;
  EngineMessages messages_;
  std::map<explore::MessageId, std::deque<uint64_t>> in_flight_;  // equal messages have one id there
};

}  // namespace conclave::sim::scenario
