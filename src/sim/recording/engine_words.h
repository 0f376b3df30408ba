// What engines do, in the words of a recording. Pure.
#pragma once

#include <string>
#include <string_view>

#include "consensus/api/output.h"
#include "consensus/factory/factory.h"
#include "page/recording/recording.h"

namespace conclave::sim {

// Puts the engine into the head, with its word for a ballot: "term" or "epoch".
void name_engine(consensus::EngineKind engine, recording::Recording& recording);

// How a replica is drawn that has this role, in the words of its algorithm.
recording::State state_of(consensus::EngineKind engine, const consensus::RoleChange& role);

// Not whether it is one of many that say the same.
recording::Message message_of(consensus::EngineKind engine, ReplicaId from, ReplicaId to,
                              const consensus::Message& message);

// "no-op", "create /a (3 bytes)".
std::string entry_text(const consensus::Entry& entry);

// Of " name=value " in the text of a message; empty: it has none.
std::string_view field(std::string_view text, std::string_view name);

}  // namespace conclave::sim
