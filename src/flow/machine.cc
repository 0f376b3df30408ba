#include "flow/machine.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "base/assert.h"
#include "base/overloaded.h"
#include "base/plant.h"

namespace conclave::flow {
namespace {

// Approximates the size of an input in the journal, where an empty message takes space too.
uint64_t journal_bytes(const Input& input) {
  constexpr uint64_t kRecordBytes = 64;
  return kRecordBytes + input.from.size() + input.bytes.size();
}

}  // namespace

Machine::Machine(Config config, Process& process)
    : config_(std::move(config)),
      program_(config_.name, process),
      peers_(config_.keep, config_.kept_bytes_max, program_) {
  CONCLAVE_ASSERT(is_name(config_.name));
}

void Machine::load(const Checkpoint& checkpoint) {
  CONCLAVE_ASSERT(config_.keep == Keep::log);
  if (!is_own(checkpoint)) return;
  program_.load(checkpoint);
  const Summary on_disk{.id = checkpoint.id, .position = checkpoint.state.position};
  checkpoints_.begin({on_disk}, {.era = checkpoint.id.era, .number = checkpoint.id.number + 1});
}

Result<> Machine::replay(const Input& input) {
  log_bytes_ += journal_bytes(input);
  return program_.replay(input);
}

void Machine::handle(int64_t now_ms, Event event) {
  timers_.advance(now_ms);
  if (phase_ == Phase::ended || (phase_ == Phase::stopping && !std::holds_alternative<Saved>(event))) return;
  std::visit([&](const auto& one) { take(one); }, event);
}

Output Machine::finish_turn() {
  if (phase_ == Phase::running) {
    take_due_checkpoint();
    output_.send = peers_.send(round_);
    output_.leave = peers_.leave();
    output_.needed = checkpoints_.take_needed();
  }
  return std::exchange(output_, {});
}

int64_t Machine::wake_ms() const {
  constexpr int64_t kNever = std::numeric_limits<int64_t>::max();
  if (phase_ != Phase::running) return kNever;
  int64_t wake = next_round_ms().value_or(kNever);
  if (accepts()) wake = std::min(wake, timers_.next_ms().value_or(kNever));
  return wake;
}

Posts Machine::posts() const {
  return {.counted = program_.link(kOutside).received, .settled = peers_.settled_posts()};
}

// --- events

void Machine::take(const Received& event) {
  std::visit(Overloaded{
                 [&](const Hello& hello) { greeted(hello); },
                 [&](const Data& data) { receive(event.from, data); },
                 [&](const Acknowledged& up_to) {
                   if (!peers_.counts(event.from)) return;
                   join_round(up_to.round);
                   peers_.acknowledged(event.from, up_to.number);
                 },
                 [&](const Full& full) { peers_.full(event.from, full.is_full); },
             },
             event.message);
}

void Machine::greeted(const Hello& hello) {
  if (hello.to != config_.name || peers_.is_former(hello)) {
    output_.disconnect.push_back(hello.from);
    return;
  }
  if (phase_ == Phase::running && hello.era == era_) join_round(hello.round);
  if (hello.era > era_) output_.read = true;
  if (auto same = peers_.greeted(hello); !same) end(same.error());
}

void Machine::receive(const Name& from, const Data& data) {
  if (!peers_.counts(from)) return;
  const bool reads_first = CONCLAVE_PLANT(read_before_checkpoint);
  if (!reads_first) join_round(data.round);
  const uint64_t received = program_.link(from).received;
  if (data.number > received + 1) {
    output_.disconnect.push_back(from);  // it goes on where it should when it is back
  } else if (data.number > received) {
    peers_.told(from, data.number, tell(Input::Kind::message, from, data.number, data.bytes));
  }
  if (reads_first) join_round(data.round);
}

void Machine::take(const Posted& event) {
  if (phase_ != Phase::running || event.number != posts().counted + 1) return;
  const Name outside(kOutside);
  peers_.told(outside, event.number, tell(Input::Kind::message, outside, event.number, event.bytes));
}

// Alarms that are set meanwhile have to wait for the next one.
void Machine::take(Tick /*event*/) {
  for (const uint64_t newest = timers_.newest(); accepts() && timers_.is_due(newest);) {
    const uint64_t number = timers_.take_next();
    tell(Input::Kind::alarm, config_.name, number, state().alarms.at(number).bytes);
  }
}

// The previous checkpoint and the journal stay until the next start, for `conclave flow replay`.
void Machine::take(Stop /*event*/) {
  phase_ = Phase::stopping;
  output_.propose.reset();
  if (is_logged() && state().position > checkpoints_.position()) take_checkpoint();
}

// --- the program

bool Machine::is_own(const Checkpoint& checkpoint) {
  const Name& name = checkpoint.state.name;
  if (name != config_.name)
    end({ErrorKind::invalid_argument, "the data directory belongs to the process `" + name + "`"});
  return name == config_.name;
}

Index Machine::tell(Input::Kind kind, std::string_view from, uint64_t number, Blob bytes) {
  Input input = program_.tell(kind, from, number, timers_.flow_time_ms(), std::move(bytes));
  const Index position = input.position;
  if (const auto& misuse = program_.misuse()) {
    end(*misuse);  // the input is neither logged nor acknowledged, so a corrected program gets it again
    return position;
  }
  timers_.add_new(state());
  if (config_.keep == Keep::log) {
    log_bytes_ += journal_bytes(input);
    output_.log.push_back(std::move(input));
  }
  if (program_.take_wish_to_save()) save_as_asked();
  return position;
}

void Machine::end(Error error) {
  phase_ = Phase::ended;
  output_ = {};
  output_.failure = std::move(error);
}

}  // namespace conclave::flow
