// What a process of a flow has besides the state of its program, and the two things that are written to its disk:
// inputs in the journal, and checkpoints. docs/internals/formats/flow.md has their bytes.
#pragma once

#include <compare>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"

namespace conclave::flow {

// Of a process, in its flow: 1 to kNameBytesMax letters, digits, '-' and '_'. Empty: the outside (process.h).
using Name = std::string;
inline constexpr size_t kNameBytesMax = 64;

inline constexpr size_t kMessageBytesMax = size_t{1} << 20;

// What is written, and so what a crash costs.
enum class Keep : uint8_t {
  log,   // what arrives, and at times a checkpoint: the process that crashed goes on alone
  line,  // checkpoints that all take together: all go back to the last one
  own,   // checkpoints that each takes when it suits it: all go back to the latest that fit together
};

// An era of a flow ends when all go back. Under Keep::log there is only one.
struct CheckpointId {
  uint32_t era = 0;
  uint32_t number = 0;  // of its process, in that era
  friend auto operator<=>(const CheckpointId&, const CheckpointId&) = default;
};

// All that a program is told, and so all that a replay needs. Inputs are numbered from 1; the number is their position.
struct Input {
  enum class Kind : uint8_t {
    begin,    // `from` is the process itself, `number` the seed of its random numbers
    message,  // of a process, or from outside: number `number` on the way from there
    alarm,    // the process told itself: alarm number `number`
  };
  Index position;
  Kind kind = Kind::message;
  Name from;
  uint64_t number = 0;
  int64_t time_ms = 0;
  Blob bytes;
  uint64_t did = 0;  // a checksum of all that the program then did: a replay must come to the same
  friend bool operator==(const Input&, const Input&) = default;
};

// The ways between this process and another one, or the outside. Messages are numbered from 1 on each.
struct Link {
  struct Kept {
    Index cause;  // the input at which it was sent
    Blob bytes;
    friend bool operator==(const Kept&, const Kept&) = default;
  };
  uint64_t received = 0;  // the last one that the program was told
  uint64_t sent = 0;
  std::deque<Kept> kept;  // sent, and not yet acknowledged: up to number `sent`
  uint64_t acknowledged() const { return sent - kept.size(); }
  friend bool operator==(const Link&, const Link&) = default;
};

struct Alarm {
  int64_t due_ms = 0;
  Blob bytes;
  friend bool operator==(const Alarm&, const Alarm&) = default;
};

struct State {
  Name name;
  uint64_t seed = 0;
  Index position;       // of the last input
  int64_t time_ms = 0;  // of that one
  std::map<Name, Link, std::less<>> links;
  std::map<uint64_t, Alarm> alarms;  // by number
  uint64_t alarms_set = 0;
  friend bool operator==(const State&, const State&) = default;
};

struct Checkpoint {
  CheckpointId id;
  State state;
  Blob program;  // what Process::save() gave
  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
};

}  // namespace conclave::flow
