// Flooding consensus: the processes tell each other in rounds which values they have heard of, until nobody new is
// missing, and all decide on the least (DP-04). One process, without clock and network: event in, output out.
//
// It needs a failure detector that is always right, and messages that are not lost. Then these hold:
//   FL1  Every process that does not crash decides.
//   FL2  What is decided was proposed.
//   FL3  Nobody decides twice.
//   FL4  No two that do not crash decide differently.
// A detector that takes a living process for dead breaks FL4. Nobody can build one that is always right where messages
// may be slow: so the product does not use this.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "sim/lessons/process.h"

namespace conclave::lessons {

using Processes = std::set<Process>;
using Value = std::string;

// --- messages, each for all others

struct Heard {
  uint32_t round = 1;
  std::set<Value> values;
  friend bool operator==(const Heard&, const Heard&) = default;
};
struct Decided {
  Value value;
  friend bool operator==(const Decided&, const Decided&) = default;
};
using FloodingMessage = std::variant<Heard, Decided>;

// --- events

struct Propose {  // once, at each
  Value value;
};
struct Received {
  Process from;
  FloodingMessage message;
};
struct TakenForDead {  // by the failure detector, for good
  Process who;
};
using FloodingEvent = std::variant<Propose, Received, TakenForDead>;

class Flooding {
 public:
  struct Output {
    std::vector<FloodingMessage> send_to_others;
    std::optional<Value> decided;
  };

  Flooding(Process self, uint8_t processes);

  [[nodiscard]] Output step(const FloodingEvent& event);
  uint32_t round() const { return round_; }
  const Processes& alive() const { return alive_; }  // as far as it knows
  const std::optional<Value>& decision() const { return decision_; }

 private:
  struct Round {
    Processes from;
    std::set<Value> values;
  };

  void tell(uint32_t round, const std::set<Value>& values);
  void decide(const Value& value);
  void end_rounds();

  const Process self_;
  Processes alive_;
  std::map<uint32_t, Round> rounds_;  // in round 0 all have heard of all
  uint32_t round_ = 1;
  std::optional<Value> decision_;
  Output output_;  // of the event under way
};

}  // namespace conclave::lessons
