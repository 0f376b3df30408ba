// The checkpoints of a process: which are being written, and which are on its disk and needed there. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "flow/program.h"
#include "flow/record.h"

namespace conclave::flow {

// What has to stay on the disk. All else may go.
struct Needed {
  Index behind;  // inputs behind this position
  std::vector<CheckpointId> checkpoints;
  friend bool operator==(const Needed&, const Needed&) = default;
};

class Checkpoints {
 public:
  // The process has the state of the newest one in `on_disk`, or that of inputs behind it. Others, and those that are
  // being written, are void. Those that it takes now are numbered from `next`.
  void begin(std::vector<Summary> on_disk, CheckpointId next);

  Checkpoint take(Program& program, uint64_t round);
  // It is on the disk. False: it is void.
  bool saved(CheckpointId checkpoint);
  // Those that are older are needed no more.
  void drop_before(CheckpointId oldest);
  // The record in the cell has these. Of older ones no others are needed.
  void recorded(const std::vector<Summary>& checkpoints);

  // By age.
  const std::vector<Summary>& on_disk() const { return on_disk_; }
  bool is_saving() const { return !saving_.empty(); }
  // Of the last one that was taken.
  Index position() const { return position_; }

  // If it has changed.
  std::optional<Needed> take_needed();

 private:
  CheckpointId next_;
  std::vector<Summary> saving_;
  std::vector<Summary> on_disk_;
  Index position_;
  std::optional<Needed> told_;
};

}  // namespace conclave::flow
