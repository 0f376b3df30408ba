// The part of Machine that has to do with the record in the cell: joining the flow, checkpoints, and going back to the
// line.
#include <algorithm>
#include <string>
#include <utility>

#include "flow/line.h"
#include "flow/machine.h"

namespace conclave::flow {
namespace {

// Of one process, in the record. Beyond that the oldest ones but the line go: there is less to choose from.
constexpr size_t kCheckpointsMax = 8;

Entry& entry_of(Record& record, const Name& name) {
  const auto place = std::ranges::lower_bound(record.processes, name, {}, &Entry::name);
  if (place != record.processes.end() && place->name == name) return *place;
  return *record.processes.insert(place, Entry{.name = name, .life = 0, .address = {}, .checkpoints = {}});
}

// Somebody goes on from what that process did, and it is not there.
bool is_missed(const Record& record, const Name& name) {
  return std::ranges::any_of(record.processes, [&](const Entry& one) {
    const std::vector<Counts>& with = one.checkpoints.front().with;
    const auto counts = std::ranges::find(with, name, &Counts::peer);
    return counts != with.end() && (counts->received > 0 || counts->acknowledged > 0);
  });
}

}  // namespace

void Machine::take(const Chosen& event) {
  const Record& there = event.record;
  const Entry* own = there.find(config_.name);
  if (!there.processes.empty() && there.keep != config_.keep) {
    return end({ErrorKind::invalid_argument, "the flow was created in mode `" + std::string(to_string(there.keep)) +
                                                 "`, which cannot be changed to `" +
                                                 std::string(to_string(config_.keep)) + "`"});
  }
  if (own != nullptr && own->life > config_.life) {
    return end({ErrorKind::closed, "another process of the flow has taken the name `" + config_.name + "`"});
  }
  if (own != nullptr && own->place != 0 && own->place != config_.place) {
    return end({ErrorKind::corrupt, "the process `" + config_.name + "` must use its original data directory"});
  }
  if (phase_ != Phase::joining && is_outdated(there)) {
    output_.propose = record_;
    return;
  }
  if (own == nullptr && config_.keep != Keep::log &&
      (phase_ != Phase::joining || config_.has_run || is_missed(there, config_.name))) {
    return end({ErrorKind::corrupt, "the flow record does not list the process `" + config_.name +
                                        "`, although the process has run before: the flow's record in the cell was "
                                        "deleted, or restored from a backup"});
  }
  if (own == nullptr && there.processes.size() >= kProcessesMax) {
    return end({ErrorKind::limit, "the process `" + config_.name + "` cannot join: the flow already has " +
                                      std::to_string(kProcessesMax) + " processes, which is the limit"});
  }
  record_ = there;
  for (const Entry& one : record_.processes) peers_.replaced(one.name, one.life);
  if (own != nullptr && own->life == config_.life && own->address == config_.address) {
    follow(*record_.find(config_.name));
  } else if (own == nullptr && config_.keep != Keep::log && !checkpoints_.is_saving() &&
             checkpoints_.on_disk().empty()) {
    // Whoever goes back may have to go back to the beginning.
    checkpoints_.begin({}, {.era = there.era, .number = 0});
    take_checkpoint();
  }
  output_.propose = wanted_record();
}

void Machine::follow(const Entry& own) {
  if (config_.keep == Keep::log) {
    if (phase_ == Phase::joining) run();
    return;
  }
  if (phase_ == Phase::joining || record_.era > era_) return go_back();
  if (phase_ != Phase::running) return;
  checkpoints_.recorded(own.checkpoints);
  peers_.settle(own.checkpoints.front().position);
  uint64_t round = round_;
  for (const Entry& one : record_.processes) {
    const Summary& newest = one.checkpoints.back();
    if (newest.id.era == era_) round = std::max(round, newest.round);
  }
  join_round(round);
}

void Machine::go_back() {
  era_ = record_.era;
  const CheckpointId line = record_.find(config_.name)->checkpoints.front().id;
  if (std::exchange(phase_, Phase::loading) != Phase::loading) output_.load = line;  // otherwise it is under way
}

void Machine::take(const Loaded& event) {
  if (phase_ != Phase::loading) return;
  const Summary& line = record_.find(config_.name)->checkpoints.front();
  if (event.checkpoint.id != line.id || !is_own(event.checkpoint)) return;
  program_.load(event.checkpoint);
  checkpoints_.begin({line}, {.era = era_, .number = 1});
  round_ = 0;
  run();
}

void Machine::run() {
  phase_ = Phase::running;
  timers_.restart(state());
  round_ms_ = timers_.now_ms();
  if (auto same = peers_.begin(config_.life, era_); !same) return end(same.error());
  if (state().position == Index()) tell(Input::Kind::begin, config_.name, config_.seed, {});
}

void Machine::take(Saved event) {
  if (!checkpoints_.saved(event.checkpoint)) return;
  if (config_.keep != Keep::log) {
    if (phase_ != Phase::stopping) output_.propose = wanted_record();
    return;
  }
  checkpoints_.drop_before(event.checkpoint);
  peers_.settle(checkpoints_.on_disk().back().position);
}

void Machine::take_checkpoint() {
  log_bytes_ = 0;
  output_.save.push_back(checkpoints_.take(program_, round_));
}

// One at a time: while the record has not heard of the last one the moment passes.
void Machine::save_as_asked() {
  if (config_.keep != Keep::own || checkpoints_.is_saving()) return;
  const Summary& recorded = record_.find(config_.name)->checkpoints.back();
  if (checkpoints_.on_disk().back().id == recorded.id) take_checkpoint();
}

void Machine::join_round(uint64_t round) {
  if (phase_ != Phase::running || config_.keep == Keep::log || round <= round_) return;
  round_ = round;
  round_ms_ = timers_.now_ms();
  take_checkpoint();
}

void Machine::take_due_checkpoint() {
  if (config_.keep == Keep::log) {
    if (log_bytes_ > 0 && log_bytes_ >= config_.log_bytes_max && !checkpoints_.is_saving()) take_checkpoint();
  } else if (const auto due_ms = next_round_ms(); due_ms && *due_ms <= timers_.now_ms()) {
    join_round(round_ + 1);
  }
}

// One after the other: while a process is away there is no new line, and what is done meanwhile will be undone.
std::optional<int64_t> Machine::next_round_ms() const {
  if (config_.keep == Keep::log || checkpoints_.is_saving()) return std::nullopt;
  const Summary& line = record_.find(config_.name)->checkpoints.front();
  const bool is_line = round_ == 0 || (line.id.era == era_ && line.round >= round_);
  const bool waits = config_.keep == Keep::line ? state().position > checkpoints_.position()
                                                : peers_.is_full() || peers_.outside_waits();
  if (!is_line || !waits) return std::nullopt;
  constexpr int64_t kSoonerIfFull = 10;
  return round_ms_ + config_.checkpoint_every.ms() / (peers_.is_full() ? kSoonerIfFull : 1);
}

// The cell was restored from a backup, and does not know of this process what it knew.
bool Machine::is_outdated(const Record& there) const {
  if (config_.keep == Keep::log || there.era > record_.era) return false;
  const Entry* own = there.find(config_.name);
  return there.era < record_.era || own == nullptr ||
         own->checkpoints.back().id < record_.find(config_.name)->checkpoints.back().id;
}

// With what this process has to say, if that is not there.
std::optional<Record> Machine::wanted_record() const {
  const bool is_kept_by_log = config_.keep == Keep::log;
  if (phase_ == Phase::joining && !is_kept_by_log && record_.find(config_.name) == nullptr &&
      checkpoints_.on_disk().empty()) {
    return std::nullopt;
  }
  Record record = record_;
  if (record.processes.empty()) record = {.keep = config_.keep, .era = 0, .key = config_.key, .processes = {}};
  Entry& own = entry_of(record, config_.name);
  const bool was_there = own.life != 0;
  if (own.life != config_.life || own.address != config_.address) {
    own.life = config_.life;
    own.address = config_.address;
    own.place = config_.place;
    if (was_there && !is_kept_by_log) {  // what it did after the line is lost
      ++record.era;
      for (Entry& one : record.processes) one.checkpoints.resize(1);
    }
  }
  if (!is_kept_by_log && (!was_there || phase_ == Phase::running)) {
    for (const Summary& one : checkpoints_.on_disk()) {
      if (own.checkpoints.empty() || own.checkpoints.back().id < one.id) own.checkpoints.push_back(one);
    }
    if (own.checkpoints.size() > kCheckpointsMax) own.checkpoints.erase(own.checkpoints.begin() + 1);
    advance_line(record);
  }
  if (record == record_) return std::nullopt;
  return record;
}

}  // namespace conclave::flow
