// The record of a mirror: a node of the target, which says what the copy shows. Every transaction of the mirror sets it
// at the version that this process knows, which is the fence of M3. Pure.
// The format is in docs/internals/design/mirrors.md.
//
//   /mirrors/NAME            the record
//   /mirrors/NAME/writer     ephemeral: the lock of the process that writes
//   /mirrors/NAME/accepted   ephemeral: an operator lets a mirror go on that is held
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/crypto/cell_uid.h"
#include "base/ids.h"
#include "base/result.h"

namespace conclave::mirror {

inline constexpr std::string_view kDirectory = "/mirrors";

// A node of some cell, told from all others by its creation.
struct Origin {
  std::string path;
  Zxid created;
  int64_t created_ms = 0;
  friend bool operator==(const Origin&, const Origin&) = default;
};

// Why the copy does not follow the source.
struct Trouble {
  enum class Kind : uint8_t {
    none,
    waiting,  // goes on by itself when the cause is gone
    held,     // going on would lose something: an operator decides
  };
  static constexpr size_t kReasonBytesMax = 400;
  static Trouble waiting(std::string_view reason);
  static Trouble held(std::string_view reason);

  Kind kind = Kind::none;
  std::string reason;  // one line
  friend bool operator==(const Trouble&, const Trouble&) = default;
};

inline constexpr std::string_view kTargetIsFull = "the target has reached a memory limit or quota";

struct Record {
  std::string source;  // its addresses, for people
  // The top of the source's subtree, then those of the subtrees that it is a copy of. Empty: no copy is complete yet.
  std::vector<Origin> origins;
  CellId cell;             // of the source; 0: unknown
  CellUid cell_uid;        // likewise
  Zxid zxid;               // the copy is the source's state after this transaction
  int64_t written_ms = 0;  // since then
  bool partial = false;    // it has parts of a later state, too, which takes several requests
  Trouble trouble;
  friend bool operator==(const Record&, const Record&) = default;
};

std::string to_text(const Record& record);
// The text as it is stored: blanks reserve room for the reason kTargetIsFull, since a full cell refuses a write that
// grows.
std::string padded_text(const Record& record);
// Errors: corrupt; unsupported, for a later format. Lines with unknown keys are passed over.
Result<Record> parse_record(std::string_view text);

// "/app/config" has the name "app%2Fconfig", and the other way round.
std::string name_of(std::string_view into);
std::string into_of(std::string_view name);

std::string record_path(std::string_view into);
std::string writer_path(std::string_view into);
std::string accepted_path(std::string_view into);

// One of the two subtrees contains the other.
bool overlap(std::string_view one, std::string_view other);

}  // namespace conclave::mirror
