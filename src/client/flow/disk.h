// The directory of one process of a flow: the checkpoints, and under Keep::log the journal of all that its program was
// told. docs/internals/formats/flow.md describes every byte.
//
// Loop thread only, but for open() and recover(), which wait for the disk and come before the loop. After the first
// failed write or sync nothing more is done, and on_failure() hears why (B36).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/alive.h"
#include "base/result.h"
#include "base/task.h"
#include "client/flow/owner.h"
#include "env/world.h"
#include "flow/machine.h"
#include "flow/state.h"
#include "storage/journal/journal.h"

namespace conclave::flow {

class Disk {
 public:
  static constexpr uint64_t kBytesWaitingMax = uint64_t{8} << 20;
  static constexpr uint64_t kSegmentBytes = uint64_t{8} << 20;  // of each file of the journal

  // Under Keep::log, what a start begins with.
  struct Recovered {
    std::optional<Checkpoint> checkpoint;
    std::vector<Input> inputs;  // behind it
  };

  // Locks the directory for as long as the object lives. Errors: another process runs there, or the directory belongs
  // to another process of a flow.
  static Result<std::unique_ptr<Disk>> open(const env::World& world, const std::string& flow, const Name& name,
                                            uint64_t segment_bytes = kSegmentBytes);

  const Owner& owner() const { return owner_; }
  // Whether there is more than the checkpoint with which processes begin.
  bool has_run() const;
  // Errors: something that was on stable storage is not there any more.
  Result<Recovered> recover();

  // REQUIRES: recover().
  void append(const std::vector<Input>& inputs, Task done);
  void save(const Checkpoint& checkpoint, Task done);
  void load(CheckpointId id, std::move_only_function<void(Checkpoint)> done);
  // All else goes.
  void keep(const Needed& needed);

  void on_failure(std::move_only_function<void(Error)> handler) { failed_ = std::move(handler); }
  // The journal does not keep up: nothing new should come in.
  bool is_behind() const;

 private:
  Disk(const env::World& world, Owner owner, uint64_t segment_bytes)
      : world_(world), owner_(std::move(owner)), segment_bytes_(segment_bytes) {}
  void fail_with(Error error);

  const env::World world_;
  const Owner owner_;
  const uint64_t segment_bytes_;
  std::unique_ptr<storage::Journal> journal_;
  std::move_only_function<void(Error)> failed_;
  Alive alive_;
};

}  // namespace conclave::flow
