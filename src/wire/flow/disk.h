// What a process of a flow has on its disk, as bytes, and back: inputs, which are the payloads of a journal
// (storage/journal), and checkpoints, a file each. docs/internals/formats/flow.md describes every byte. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"
#include "flow/state.h"

namespace conclave::wire::flow {

// Without its position, which is the index in the journal.
Bytes encode(const conclave::flow::Input& input);
Result<conclave::flow::Input> decode_input(Index position, BytesView bytes);

// With a checksum of all: a file that was not written to its end is refused.
Bytes encode(const conclave::flow::Checkpoint& checkpoint);
Result<conclave::flow::Checkpoint> decode_checkpoint(BytesView file);

// "checkpoint-2.14"; and whose name this is, if it is one.
std::string file_name(conclave::flow::CheckpointId checkpoint);
std::optional<conclave::flow::CheckpointId> parse_file_name(std::string_view name);

}  // namespace conclave::wire::flow
