// The points in time that an archive or a data directory can restore, and the state at one of them. Blocking; it never
// writes.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "admin/backup/core/held_state.h"
#include "base/ids.h"
#include "base/result.h"
#include "env/files.h"

namespace conclave::backup {

struct TimeRange {
  int64_t first_ms = 0;
  int64_t last_ms = 0;  // included
};

// Consecutive transactions. The state after each of them can be restored.
struct Span {
  Zxid first;
  Zxid last;
  // The times that can be restored, sorted. They reach from the first transaction to the last one, except where the
  // master's clock was set back: such times occurred twice. Nothing is known about the time after the last transaction,
  // because the replica may have been cut off from its cell.
  std::vector<TimeRange> times;
};

struct History {
  std::vector<Span> spans;          // oldest first, with a gap between any two
  bool complete = true;             // false: the log ends with committed entries that cannot be restored
  std::vector<std::string> damage;  // each names its file
  CellId cell;
  Bytes cell_secret;  // It is empty without a transaction.
};

// `needed`: only the snapshots at which a span begins are read.
enum class CheckSnapshots : uint8_t { needed, all };

// Reads the whole journal. Errors: those of read_held_state.
Result<History> read_history(env::Files& files, env::Files& journal, CheckSnapshots check);

// The state right after the transaction `moment.zxid_max`, or at the time `moment.time_ms_max` if that is set. Errors:
// limit, if the history does not have that point; those of read_held_state.
Result<HeldState> read_state_at(env::Files& files, env::Files& journal, const Extent& moment);

}  // namespace conclave::backup
