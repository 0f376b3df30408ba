// What /v1/cell says of this replica's memory, stalls and backups, and of automatic repair. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>

#include "server/http/figures.h"
#include "server/past/stall.h"
#include "state/txn/cell_record.h"

namespace conclave::server {

nlohmann::ordered_json memory_json(const Figures& figures);
nlohmann::ordered_json stalls_json(const Figures& figures, std::span<const Stall> latest);
// Null if this replica takes no scheduled backups.
nlohmann::ordered_json backups_json(const Figures& figures);
// Null if automatic repair was never used.
nlohmann::ordered_json repair_json(const state::CellRecord& record, const std::string& summary);

}  // namespace conclave::server
