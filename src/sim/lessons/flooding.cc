#include "sim/lessons/flooding.h"

#include <algorithm>
#include <utility>

#include "base/overloaded.h"

namespace conclave::lessons {

Flooding::Flooding(Process self, uint8_t processes) : self_(self) {
  for (uint8_t n = 1; n <= processes; ++n) alive_.insert(Process(n));
  rounds_[0].from = alive_;
}

Flooding::Output Flooding::step(const FloodingEvent& event) {
  output_ = {};
  std::visit(Overloaded{
                 [&](const Propose& propose) { tell(1, {propose.value}); },
                 [&](const TakenForDead& dead) { alive_.erase(dead.who); },
                 [&](const Received& received) {
                   if (const auto* heard = std::get_if<Heard>(&received.message)) {
                     Round& round = rounds_[heard->round];
                     round.from.insert(received.from);
                     round.values.insert(heard->values.begin(), heard->values.end());
                   } else if (alive_.contains(received.from) && !decision_) {
                     decide(std::get<Decided>(received.message).value);
                   }
                 },
             },
             event);
  end_rounds();
  return std::exchange(output_, {});
}

// To all, and so to itself.
void Flooding::tell(uint32_t round, const std::set<Value>& values) {
  rounds_[round].from.insert(self_);
  rounds_[round].values.insert(values.begin(), values.end());
  output_.send_to_others.emplace_back(Heard{.round = round, .values = values});
}

void Flooding::decide(const Value& value) {
  decision_ = output_.decided = value;
  output_.send_to_others.emplace_back(Decided{value});
}

// A round is over when all who live have been heard. If they are those of the round before, then nobody who died can
// have told one of them what the others do not know.
void Flooding::end_rounds() {
  while (!decision_ && std::ranges::includes(rounds_[round_].from, alive_)) {
    const Round& over = rounds_[round_];
    if (over.from == rounds_[round_ - 1].from) return decide(*over.values.begin());
    tell(++round_, over.values);
  }
}

}  // namespace conclave::lessons
