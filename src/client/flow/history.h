// Reads what a process of a flow has on its disk, without changing it. Blocking.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "base/result.h"
#include "client/flow/owner.h"
#include "env/files.h"
#include "flow/state.h"

namespace conclave::flow {

inline constexpr const char* kJournalDirectory = "journal";

// Newest first; not verified.
Result<std::vector<CheckpointId>> list_checkpoints(env::Files& files);
Result<Checkpoint> read_checkpoint(env::Files& files, CheckpointId id);
// The newest whole one. Nothing: there is none. An error: there is none but damaged ones.
Result<std::optional<Checkpoint>> newest_checkpoint(env::Files& files);

// Whether the inputs go on behind the checkpoint without a gap.
Result<> check_inputs(const std::optional<Checkpoint>& checkpoint, const std::vector<Input>& inputs);

// What can be replayed under Keep::log, of a process that is not running or has been copied.
struct History {
  Owner owner;
  std::optional<Checkpoint> checkpoint;
  std::vector<Input> inputs;  // behind it
};
// Begins at the newest checkpoint before input `until` (0: the last input), or as early as the journal still allows.
// Errors: not_found: there is no journal, as under Keep::line and Keep::own.
Result<History> read_history(env::Files& files, Index until = {});
// Errors: invalid_argument: `until` is none of the inputs. 0 stands for all of them.
Result<> check_until(const History& history, Index until);

}  // namespace conclave::flow
