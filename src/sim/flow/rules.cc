#include "sim/flow/rules.h"

#include <algorithm>
#include <memory>

#include "client/flow/history.h"
#include "sim/world/disk/files.h"

namespace conclave::sim::flow {
namespace {

using conclave::flow::Checkpoint;
using conclave::flow::Keep;
using conclave::flow::Link;

constexpr size_t kCheckpointsMax = 20;
constexpr size_t kWhileToldBytes = 3000;     // may arrive while others are told that a process is full
constexpr size_t kWhileSavedBytes = 60'000;  // may be logged while a checkpoint is being written
constexpr size_t kInputBytesMin = 40;        // of an empty input in the journal

// Reads a disk whether or not its host is up.
Files files_of(World& world, const Station& station) {
  Host& host = world.host(station.host);
  return {std::make_shared<Life>(host.id(), 0, world.scheduler(), 0), host.disk()};
}

}  // namespace

void Rules::add(const std::string& rule, const std::string& what) {
  const bool is_known = std::ranges::find(violations_, rule, &check::Violation::checker) != violations_.end();
  if (is_known || without_.contains(rule)) return;
  violations_.push_back(
      {.checker = rule, .what = fmt::format("after {} ms: {}", (world_.now() - Instant{0}).ms(), what)});
}

const Process* Rules::process(const Station& station) {
  Host& host = world_.host(station.host);
  return host.running() && host.process<Process>().machine() != nullptr ? &host.process<Process>() : nullptr;
}

// --- line

void Rules::check_record(BytesView text) {
  const auto record = conclave::flow::parse_record(text);
  if (!record) return violated("line", "the record is invalid: {}", record.error().message);
  if (record->keep == Keep::log) return;
  std::vector<Checkpoint> line;
  for (const conclave::flow::Entry& one : record->processes) {
    Files files = files_of(world_, station_of(one.name));
    auto checkpoint = conclave::flow::read_checkpoint(files, one.checkpoints.front().id);
    if (!checkpoint) return violated("line", "{} has lost its checkpoint: {}", one.name, checkpoint.error().message);
    line.push_back(*std::move(checkpoint));
  }
  for (const Checkpoint& sender : line) {
    for (const Checkpoint& receiver : line) {
      if (&sender != &receiver) check_way(sender, receiver);
    }
  }
}

// By the messages themselves: what one has received, and what the other one keeps behind that, is what that one sent.
void Rules::check_way(const Checkpoint& sender, const Checkpoint& receiver) {
  Walk sends(setting_.plan, sender.state.name);
  sends.load(sender.program.view());
  Walk receives(setting_.plan, receiver.state.name);
  receives.load(receiver.program.view());
  const auto from = receiver.state.links.find(sender.state.name);
  const auto to = sender.state.links.find(receiver.state.name);
  const uint64_t received = from == receiver.state.links.end() ? 0 : from->second.received;
  const Link link = to == sender.state.links.end() ? Link() : to->second;
  if (received > link.sent) {
    return violated("line", "{} has received a message that {} has not sent", receiver.state.name, sender.state.name);
  }
  if (received < link.acknowledged()) {
    return violated("line", "a message from {} to {} is lost on its way", sender.state.name, receiver.state.name);
  }
  const auto way = [](const Walk& walk, const Name& name) {
    const auto found = walk.ways().find(name);
    return found == walk.ways().end() ? Walk::Way() : found->second;
  };
  uint64_t sum = way(receives, sender.state.name).received;
  for (size_t i = received - link.acknowledged(); i < link.kept.size(); ++i) {
    sum = Walk::add(sum, link.kept[i].bytes.view());
  }
  if (sum != way(sends, receiver.state.name).sent) {
    violated("line", "{} has received something else than {} has sent", receiver.state.name, sender.state.name);
  }
}

// --- bounded

void Rules::check_sizes() {
  const size_t log_max = setting_.config.log_bytes_max + kWhileSavedBytes;
  const size_t journal_max = 2 * log_max + 4 * kSegmentBytes;  // with headers, and with spare segments
  size_t kept_max = setting_.config.kept_bytes_max * (stations_.size() + 1) + kWhileToldBytes;
  if (setting_.config.keep == Keep::log) kept_max += log_max;  // a replay keeps all, until it hears what has arrived
  for (const Station& station : stations_) {
    size_t checkpoints = 0;
    size_t journal = 0;
    for (const FileInfo& file : world_.host(station.host).disk().files()) {
      if (file.name.starts_with("checkpoint-")) ++checkpoints;
      if (file.name.starts_with(conclave::flow::kJournalDirectory)) journal += file.size;
    }
    if (checkpoints > kCheckpointsMax) violated("bounded", "{} has {} checkpoints", station.name, checkpoints);
    if (journal > journal_max) violated("bounded", "the journal of {} has {} bytes", station.name, journal);
    const Process* const running = process(station);
    if (running == nullptr) continue;
    size_t kept = 0;
    for (const auto& [peer, link] : running->machine()->state().links) {
      for (const Link::Kept& one : link.kept) kept += one.bytes.size();
    }
    if (kept > kept_max) violated("bounded", "{} keeps {} bytes", station.name, kept);
  }
}

void Rules::check_journal(const Station& station) {
  Files files = files_of(world_, station);
  const auto checkpoint = conclave::flow::newest_checkpoint(files);
  const auto history = conclave::flow::read_history(files);
  if (!checkpoint || !history) return violated("process", "the directory of {} cannot be read", station.name);
  size_t bytes = 0;
  for (const conclave::flow::Input& input : history->inputs) {
    if (!*checkpoint || input.position > (*checkpoint)->state.position) bytes += kInputBytesMin + input.bytes.size();
  }
  if (bytes > setting_.config.log_bytes_max) {
    violated("bounded", "{} is at rest, and would replay {} bytes at a start", station.name, bytes);
  }
}

// --- result

bool Rules::is_complete() {
  return std::ranges::all_of(stations_, [this](const Station& station) {
    return process(station) != nullptr && station.left.size() >= expected_[station.name].leave.size();
  });
}

void Rules::check_result() {
  for (const Station& station : stations_) {
    if (process(station) == nullptr) return violated("rest", "{} has not joined the flow again", station.name);
  }
  for (const Station& station : stations_) {
    const Expected& wanted = expected_[station.name];
    const Tally& tally = process(station)->walk().tally();
    visits_ += tally.visits;
    if (tally != wanted.tally) {
      violated("result", "{} has counted {} visits instead of {}", station.name, tally.visits, wanted.tally.visits);
    }
    std::vector<uint64_t> left;
    left.reserve(station.left.size());
    for (const auto& [number, bytes] : station.left) left.push_back(token_of(bytes));
    std::ranges::sort(left);
    if (left != wanted.leave) {
      violated("result", "{} tokens have left at {} instead of {}", left.size(), station.name, wanted.leave.size());
    }
    check_end(station);
  }
}

void Rules::check_end(const Station& station) {
  const conclave::flow::Machine& machine = *process(station)->machine();
  for (const auto& [other, way] : process(station)->walk().ways()) {
    const auto& back = process(station_of(other))->walk().ways();
    const auto found = back.find(station.name);
    if (found == back.end() || found->second.sent != way.received) {
      violated("result", "{} has received something else than {} has sent", station.name, other);
    }
  }
  if (station.settled != setting_.plan.posts) {
    violated("rest", "{} posts are settled at {}", station.settled, station.name);
  }
  if (setting_.config.keep == Keep::log) check_journal(station);
  if (setting_.config.keep == Keep::line &&
      machine.record().find(station.name)->checkpoints.front().position != machine.state().position) {
    violated("line", "{} is at rest and behind it there is no line", station.name);
  }
}

}  // namespace conclave::sim::flow
