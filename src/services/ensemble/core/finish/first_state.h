// From the last state of an ensemble to the first state of its cell. Pure.
#pragma once

#include <functional>

#include "admin/backup/core/new_cell.h"
#include "env/entropy.h"
#include "services/ensemble/core/finish/plan.h"
#include "wire/apache/quorum_config.h"

namespace conclave::ensemble {

// `tree` must have the last transaction applied. `owner_of` returns the server that a session's client uses.
FinishPlan make_finish_plan(const state::Service& tree, const wire::apache::QuorumConfig& servers, int64_t time_ms,
                            env::Entropy& entropy, const std::function<int64_t(SessionId)>& owner_of);

// Returns whether `tree` is the state that the plan continues.
bool is_continued_by(const state::Service& tree, const FinishPlan& plan);

// Gives every server the same state, with all sessions. Returns the cell without its ID and engine. REQUIRES:
// is_continued_by().
backup::NewCell begin_cell(state::Service& tree, const FinishPlan& plan);

}  // namespace conclave::ensemble
