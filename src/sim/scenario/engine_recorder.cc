#include "sim/scenario/engine_recorder.h"

#include "sim/recording/engine_words.h"

namespace conclave::sim::scenario {
namespace {

using explore::ActionKind;
using recording::Look;

std::string name_of(ReplicaId id) {
  return std::to_string(id.value);
}

}  // namespace

void EngineRecorder::begin(Instant now, const explore::World& world, uint8_t replicas) {
  name_engine(engine_, recording_);
  for (uint8_t i = 0; i < replicas; ++i) {
    const explore::ReplicaState& replica = cell_.replicas()[world.replicas[i]];
    const std::string name = name_of(replica.id);
    recording_.add_place({.name = name, .title = "Replica " + name, .may_suffer = "kill isolate"});
    recording_.becomes(now, name, state_of(engine_, replica.role));
  }
}

void EngineRecorder::act(Instant now, const explore::Action& action, const explore::ReplicaState& before,
                         const explore::ReplicaState& after) {
  const std::string name = name_of(after.id);
  arrive(now, action);
  if (action.kind == ActionKind::drop) return;
  if (action.kind == ActionKind::crash) {
    recording_.mark(now, name, recording::Mark::kill);
    recording_.becomes(now, name, {.is = "down", .look = Look::off});
  }
  if (action.kind == ActionKind::restart) recording_.mark(now, name, recording::Mark::start);
  const bool is_new = before.engine == nullptr || before.role.role != after.role.role;
  if (after.engine != nullptr && (is_new || before.role.ballot != after.role.ballot)) {
    recording_.becomes(now, name, state_of(engine_, after.role));
  }
  log(now, before, after);
  for (const explore::MessageId id : cell_.happened().sent) send(now, id);
}

void EngineRecorder::arrive(Instant now, const explore::Action& action) {
  const bool arrives = action.kind == ActionKind::deliver || action.kind == ActionKind::duplicate;
  if (!arrives && action.kind != ActionKind::drop) return;
  if (action.kind == ActionKind::duplicate) send(now, action.argument);
  std::deque<uint64_t>& copies = in_flight_[action.argument];
  if (copies.empty()) return;  // it was sent before the recording began
  const uint64_t message = action.kind == ActionKind::duplicate ? copies.back() : copies.front();
  action.kind == ActionKind::duplicate ? copies.pop_back() : copies.pop_front();
  arrives ? recording_.got(now, message) : recording_.lost(now, message);
}

void EngineRecorder::send(Instant now, explore::MessageId id) {
  const explore::Sent& sent = cell_.messages()[id];
  in_flight_[id].push_back(messages_.tell(now, sent.from, sent.to, sent.message));
}

void EngineRecorder::log(Instant now, const explore::ReplicaState& before, const explore::ReplicaState& after) {
  const std::string name = name_of(after.id);
  const auto is_same = [](const consensus::Entry& a, const consensus::Entry& b) {
    return to_string(a) == to_string(b);
  };
  const auto& journal = after.journal;
  if (journal.size() < before.journal.size()) recording_.cut_log(now, name, journal.size() + 1);
  for (size_t i = 0; i < journal.size(); ++i) {
    if (i < before.journal.size() && is_same(journal[i], before.journal[i])) continue;
    recording_.entry(now, name, i + 1, to_string(journal[i].ballot), entry_text(journal[i]));
  }
  if (after.given.size() > before.given.size()) recording_.applied(now, name, after.given.size());
}

}  // namespace conclave::sim::scenario
