// Sends a change of the cell record to a cell, and explains a refusal. Blocking.
#pragma once

#include <cstdint>
#include <optional>

#include "admin/member/session.h"
#include "base/result.h"
#include "state/txn/cell_record.h"

namespace conclave::cli {

// `observer`: the ID of the replica that the change marks, if any.
Result<> change_cell(const MemberOptions& options, const state::CellChange& change,
                     std::optional<int64_t> observer = std::nullopt);

}  // namespace conclave::cli
