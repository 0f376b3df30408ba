// Writes down what happens in a cell (docs/internals/formats/recording.md): messages between its replicas, their roles,
// disks and logs, faults, locks. It sees what the checks see, and changes nothing: a recorded run has the trace of one
// that is not. One thread.
//
//   CellRecorder recorder(recording);
//   recorder.watch(cell);   // before anything runs
//   ...
//   recorder.finish();
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include "page/recording/recording.h"
#include "sim/cluster/cell.h"
#include "sim/recording/engine_messages.h"
#include "sim/recording/lock_view.h"
#include "sim/recording/places.h"
#include "sim/recording/program_messages.h"

namespace conclave::sim {

class CellRecorder final : public CellObserver {
 public:
  // Both outlive the cell.
  explicit CellRecorder(recording::Recording& out);
  ~CellRecorder() override;

  // All cells are of one world.
  void watch(Cell& cell) override;
  void finish() override;

  // A program on a host of its own is drawn, with what it says. Before it runs.
  void add_program(uint32_t host, recording::Place place, ProgramMessages::Protocol protocol);
  // What a program knows of its locks.
  LockView& locks() { return locks_; }
  Places& places() { return places_; }

 private:
  class Seat;

  replica::EngineObserver& begin_life(ReplicaId replica) override;
  replica::ReplicaObserver& recovered(ReplicaId replica, const replica::ReplicaPort& port) override;
  void listen();
  void on_trace(Instant now, std::string_view what, uint64_t a, uint64_t b, uint64_t c);
  void look_at_waiters(Cell& cell);

  recording::Recording& out_;
  Places places_;
  LockView locks_;
  std::optional<uint64_t> queue_host_;  // The waiters in `locks_` exist only in this master's memory.
  ProgramMessages program_messages_;
  World* world_ = nullptr;    // null: nothing to watch yet
  std::vector<Cell*> cells_;  // none: no run is recorded
  consensus::EngineKind engine_ = consensus::kDefaultEngine;
  std::optional<EngineMessages> engine_messages_;
  std::map<ReplicaId, std::unique_ptr<Seat>> seats_;
};

}  // namespace conclave::sim
