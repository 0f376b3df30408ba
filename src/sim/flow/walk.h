// A program for flows whose result does not depend on the order of messages: tokens walk from process to process, and
// leave the flow in the end. Where a token goes follows from the token, so the result can be computed without a flow.
// Everything else depends on time, random numbers and order: whoever is told anything a second time, or never, or what
// was sent in a time that is undone, differs from the others in the end.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "flow/process.h"
#include "flow/state.h"

namespace conclave::sim::flow {

using conclave::flow::Name;

// The same for all processes of a flow.
struct Plan {
  std::vector<Name> names;
  uint32_t posts = 0;   // that each process gets from outside
  uint32_t alarms = 0;  // that make tokens, one after the other, in each process
  uint32_t hops_max = 1;
  uint32_t bytes_max = 1;  // more than a message needs
  uint64_t seed = 0;
};

struct Tally {
  uint64_t visits = 0;
  uint64_t sum = 0;  // over all visits, whatever their order
  friend bool operator==(const Tally&, const Tally&) = default;
};

class Walk final : public conclave::flow::Process {
 public:
  // All that was sent to another process and received from it, in order.
  struct Way {
    uint64_t sent = 0;
    uint64_t received = 0;
    friend bool operator==(const Way&, const Way&) = default;
  };

  // All versions compute the same result, but send different bytes.
  Walk(const Plan& plan, Name name, uint64_t version = 0) : plan_(plan), name_(std::move(name)), version_(version) {}

  void begin(conclave::flow::Context& context) override;
  void receive(const conclave::flow::Message& message, conclave::flow::Context& context) override;
  Bytes save() override;
  void load(BytesView state) override;

  const Tally& tally() const { return tally_; }
  const std::map<Name, Way>& ways() const { return ways_; }
  // Adds a message to what was sent or received before.
  static uint64_t add(uint64_t before, BytesView message);

 private:
  struct Token;

  void visit(Token token, conclave::flow::Context& context);
  void send(const Name& to, const Token& token, conclave::flow::Context& context);

  const Plan& plan_;
  const Name name_;
  const uint64_t version_;
  Tally tally_;
  std::map<Name, Way> ways_;
  uint64_t mood_ = 0;  // of all that was ever drawn and heard
};

// What has to come out, of each process: its result, and the tokens that leave there.
struct Expected {
  Tally tally;
  std::vector<uint64_t> leave;  // in rising order
};
std::map<Name, Expected> expected(const Plan& plan);

// The content of post `number`, and the token in a message that has left.
Bytes post(uint64_t number);
uint64_t token_of(BytesView left);

}  // namespace conclave::sim::flow
