// Describes the cell record for `conclave status`, `conclave doctor` and `conclave why repair`. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "state/txn/cell_record.h"
#include "wire/admin/status.h"

namespace conclave::server {

// "disabled", or for example "enabled; spares: 4, 5". `may_reconfigure` is the setting cell.reconfig.
std::string repair_summary(const state::CellRecord& record, int64_t now_ms, bool may_reconfigure = true);

// Sets `upkeep` and the marks of the members.
void describe_record(BytesView bytes, int64_t now_ms, bool may_reconfigure, wire::admin::ReplicaStatus* status);

// Rows of the four-letter word `cell`.
std::vector<std::pair<std::string, std::string>> record_facts(BytesView bytes, int64_t now_ms, bool may_reconfigure);

}  // namespace conclave::server
