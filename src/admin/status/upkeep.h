// What the replicas report about rollback, automatic repair and backups. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "admin/session/report.h"

namespace conclave::cli {

// The replica with the newest backup; null if no replica takes backups.
const ReplicaReport* newest_backup(const CellReport& cell);

// Its archive has missed log entries since its newest backup.
bool has_new_gap(const ReplicaReport& replica);

// "40 s", "12 min", "3 h" or "5 days".
std::string age_text(int64_t seconds);

// Lines for `conclave status`.
std::string upkeep_text(const CellReport& cell);

}  // namespace conclave::cli
