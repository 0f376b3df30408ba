// What members tell each other before they form a cell, and what each keeps in its fence. Readers take any bytes. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "services/etcd/core/member.h"

namespace conclave::takeover {

enum class Stage : uint8_t { empty, etcd, cell };  // what the member's directory holds

// The hashes by user. They are not part of a digest, because etcd 3.4 salts a password on each member separately.
using Passwords = std::map<std::string, std::string>;

// What limits the size of the database that a rollback writes on a member.
struct Room {
  uint64_t quota_bytes = 0;
  uint64_t free_bytes = 0;  // on the disk of its database
  uint64_t wal_free_bytes = 0;
};

struct Report {
  Stage stage = Stage::empty;
  uint64_t cluster = 0;
  uint64_t member = 0;
  Members members = {};
  uint64_t plan = 0;            // the hash of the plan in its fence, if it has one
  bool serves = false;          // as a replica, so `members` is current
  bool is_rolled_back = false;  // All members of its cell have announced that they have written etcd's files.
  Room room = {};               // of a replica

  // The others are set only before the cell runs.
  uint64_t nonce = 0;  // It is new whenever etcd may have changed the files.
  uint64_t term = 0;
  uint64_t committed = 0;  // as far as this member knows
  uint64_t applied = 0;
  uint64_t last_member_change = 0;
  std::map<uint64_t, uint64_t> ends_of_terms = {};
  std::string blocker = {};  // why this machine cannot run a replica, with the cure
  // The member has built the state that all reports of this round ask for, or has found that it cannot.
  uint64_t round = 0;
  std::optional<uint64_t> digest = {};
  Passwords passwords = {};         // of that state
  std::vector<Bytes> entries = {};  // The last ones of that state, for voters whose logs end a little earlier.
  std::string obstacle = {};        // why it has no digest
};

// The beginning of a cell.
struct Plan {
  uint64_t cluster = 0;
  uint64_t index = 0;  // the last entry of etcd's log that the first state includes
  uint64_t term = 0;   // the highest that etcd has had
  uint64_t digest = 0;
  Members members = {};
  Passwords passwords = {};

  uint64_t hash() const;
};

struct Record {
  bool is_cell = false;  // false: the plan may not have reached all voters, and no replica has run here
  uint64_t cluster = 0;
  uint64_t member = 0;
  Members members = {};             // the latest that are known, including this one
  std::optional<Plan> plan = {};    // It is empty if the member has joined later.
  bool has_first_state = false;     // Otherwise it gets its data from the others.
  std::vector<Bytes> entries = {};  // Those of the first state that its own WAL lacks.
  bool is_rolled_back = false;      // It is not stored: this is the record of a fence that a rollback has removed.
};

std::string encode(const Report& report);
std::optional<Report> decode_report(BytesView text);

// The bytes are those of the fence file.
Bytes encode(const Record& record);
std::optional<Record> decode_record(BytesView file);

}  // namespace conclave::takeover
