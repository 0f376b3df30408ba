// Bare consensus engines whose messages, disks and clocks the script moves by hand: the explored cell of sim/explore,
// one action at a time, with its invariants checked after each. Replicas are numbered from 1.
//
//   engine [NAME] replicas=3 leases=off      consensus/factory/engine_kind.h has the names
//   timeout N           all clocks move past every deadline; N looks at its own
//   resend N            all clocks move past the times of sending again; N looks at its own
//   tick N              N looks at its clock
//   deliver A->B [TYPE] what is in flight from A to B, oldest first; * for any replica, only messages of this type
//   duplicate, drop     the same messages: a copy arrives and the message stays in flight; they are lost
//   written N [COUNT]   the oldest writes of N are durable: all, or so many
//   crash N [kept=K]    of the writes under way the first K have become durable (0)
//   restart N
//   propose N, read N   the next value v1, v2 ...; a barrier that must see all that was given out so far
//   transfer A->B       the lead
//   settle              delivers and writes until nothing is left
//   state               of every replica
//   network             what is in flight
//   at TIME FAULT       kill N, start N, isolate N or heal. Each action takes 1 ms, counted from the first `say`. The
//                       script schedules single messages, so a story ends there
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/explore/cell.h"
#include "sim/scenario/engine_recorder.h"
#include "sim/scenario/stage.h"

namespace conclave::sim::scenario {

class EngineStage final : public Stage {
 public:
  static Result<std::unique_ptr<EngineStage>> make(Command& command, recording::Recording* recording);

  Result<> perform(Command& command, Output& out) override;
  Result<> end() override { return {}; }
  Instant now() const override { return now_; }
  Result<> at(Duration time, const std::string& fault) override;
  void begin_story() override { origin_ = origin_.value_or(now_); }
  bool has_left_script() const override { return has_struck_; }
  void go_on(bool is_derailed, Output& out) override;

 private:
  EngineStage(const explore::ExploreOptions& options, recording::Recording* recording)
      : cell_(options), size_(options.replicas) {
    world_ = cell_.start();
    if (recording == nullptr) return;
    recording->next_world();
    recorder_.emplace(*recording, cell_, options.engine);
    recorder_->begin(now_, world_, size_);
  }

  struct Fault {
    std::string what;
    uint8_t place = 0;
  };

  Result<> dispatch(Command& command, Output& out);
  void strike_due(Output& out);
  void strike(const Fault& fault, Output& out);
  bool is_cut(explore::MessageId id) const;
  // One round without a script: a master writes, or a replica's election timeout passes.
  void run_round(size_t round, Output& out);
  Result<> move_messages(explore::ActionKind kind, Command& command, Output& out);
  Result<> at_replica(explore::ActionKind kind, Command& command, Output& out);
  Result<> written(Command& command, Output& out);
  void settle(Output& out);
  void state(Output& out) const;
  void network(Output& out) const;
  // Due faults are injected after it.
  void act(explore::Action action, Output& out);
  void act_alone(explore::Action action, Output& out);
  // What changed at the replica that acted.
  void tell_changes(uint8_t place, const explore::ReplicaState& before, Output& out) const;
  Result<uint8_t> place(const std::string& word) const;
  const explore::ReplicaState& replica_at(uint8_t place) const { return cell_.replicas()[world_.replicas[place]]; }

  explore::Cell cell_;
  uint8_t size_;
  explore::World world_;
  Instant now_;                    // counts actions: a millisecond each
  std::optional<Instant> origin_;  // of the times of faults
  std::multimap<Duration, Fault> faults_;
  std::set<std::pair<uint8_t, uint8_t>> cut_;  // links between places, both ways
  bool has_struck_ = false;
  std::optional<EngineRecorder> recorder_;
};

}  // namespace conclave::sim::scenario
