// What a cell records about itself: its data format and its automatic repair. The record is part of the replicated
// state, and every change is a transaction with the whole new record. A cell has no record until it is finalized,
// because release e81863dc cannot read one (ADR 29). Pure.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/codec/data_format.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"
#include "state/txn/member_address.h"
#include "state/txn/outcome.h"

namespace conclave::state {

// The purpose of a member without a vote.
enum class Mark : uint8_t {
  none,     // it stays an observer
  spare,    // it takes the place of a voter that is lost
  learner,  // it becomes a voter when it has caught up
};

struct RepairPolicy {
  static constexpr Duration kTimeMin = Duration::seconds(1), kTimeMax = Duration::seconds(int64_t{7} * 86'400);

  bool enabled = false;
  Duration replace_after = Duration::seconds(300);  // the silence of a voter
  Duration stable_for = Duration::seconds(10);      // the time for which a replica must be healthy before it is used
  friend bool operator==(const RepairPolicy&, const RepairPolicy&) = default;
};

struct RepairAction {
  enum class Kind : uint8_t { promote, readmit, replace };
  Kind kind = Kind::promote;
  ReplicaId member;
  ReplicaId spare = {};  // of `replace`
  friend bool operator==(const RepairAction&, const RepairAction&) = default;
};

// The action in progress. `readmit` removes the member and adds it again, so the next master needs to know what it was.
struct PendingRepair {
  RepairAction action;
  uint64_t disk = 0;
  bool voter = false;
  bool witness = false;
  MemberAddress address = {};
  friend bool operator==(const PendingRepair&, const PendingRepair&) = default;
};

struct RepairEvent {
  uint64_t number = 0;  // counts from 1
  int64_t at_ms = 0;
  std::string text;  // for operators
  friend bool operator==(const RepairEvent&, const RepairEvent&) = default;
};

struct CellRecord {
  static constexpr size_t kEventsMax = 50;

  DataFormat format = DataFormat::v2;
  RepairPolicy policy = {};
  int64_t paused_until_ms = 0;
  std::map<ReplicaId, Mark> marks = {};         // none is Mark::none
  std::map<ReplicaId, std::string> zones = {};  // the last that each member reported; none is empty
  std::optional<PendingRepair> pending = {};
  std::vector<RepairEvent> events = {};  // the latest, oldest first
  friend bool operator==(const CellRecord&, const CellRecord&) = default;

  bool repairs_at(int64_t now_ms) const { return policy.enabled && now_ms >= paused_until_ms; }
  Mark mark_of(ReplicaId id) const;
  std::string zone_of(ReplicaId id) const;
};

// A request to change the record. What it does not name stays as it is.
struct CellChange {
  // The format that the change needs, and that `finalizes` enables. A release that does not know it refuses the change.
  DataFormat format = DataFormat::v2;
  bool finalizes = false;
  std::optional<bool> enabled = {};
  std::optional<Duration> replace_after = {};
  std::optional<Duration> stable_for = {};
  std::optional<Duration> pause = {};  // from now on; 0 resumes
  std::map<ReplicaId, Mark> marks = {};

  // Only the master itself may set these.
  std::map<ReplicaId, std::string> zones = {};
  std::optional<PendingRepair> begins = {};
  bool ends = false;
  std::string event = {};
  friend bool operator==(const CellChange&, const CellChange&) = default;

  // False if it only finalizes, disables or pauses.
  bool may_change_members() const {
    return enabled == true || pause == Duration{0} || replace_after || stable_for || !marks.empty();
  }
};

// Returns the record after the change. Errors: bad_version (the cell is not finalized), bad_arguments (a time is out of
// range, or a client sets what only the master may), reconfig_disabled (a pause while repair is disabled),
// reconfig_in_progress (an action begins during another one, or none is there to end).
std::expected<Bytes, Code> change_record(BytesView bytes, const CellChange& change, bool is_from_master,
                                         int64_t now_ms);

Bytes encode(const CellRecord& record);
Bytes encode(const CellChange& change);
// Errors: unsupported (the data format of a later release), corrupt.
Result<CellRecord> decode_cell_record(BytesView bytes);
Result<CellChange> decode_cell_change(BytesView bytes);
// Returns the defaults for a cell that is not finalized. REQUIRES: `bytes` are those of a state.
CellRecord record_of(BytesView bytes);
inline DataFormat data_format_of(BytesView bytes) {
  return bytes.empty() ? DataFormat::v1 : static_cast<DataFormat>(bytes.front());
}
// Returns the record of a new cell, which is empty in format 1.
Bytes first_record(DataFormat format);

// "90 s", "5 min", "2 h".
std::string duration_text(Duration duration);

}  // namespace conclave::state
