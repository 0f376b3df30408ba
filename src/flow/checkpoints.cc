#include "flow/checkpoints.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"

namespace conclave::flow {
namespace {

Summary summary(const Checkpoint& checkpoint, uint64_t round) {
  Summary out{.id = checkpoint.id,
              .round = round,
              .position = checkpoint.state.position,
              .time_ms = checkpoint.state.time_ms,
              .with = {}};
  for (const auto& [peer, link] : checkpoint.state.links) {
    if (peer == kOutside) continue;
    out.with.push_back(
        {.peer = peer, .received = link.received, .sent = link.sent, .acknowledged = link.acknowledged()});
  }
  return out;
}

}  // namespace

void Checkpoints::begin(std::vector<Summary> on_disk, CheckpointId next) {
  saving_.clear();
  on_disk_ = std::move(on_disk);
  next_ = next;
  position_ = on_disk_.empty() ? Index() : on_disk_.back().position;
}

Checkpoint Checkpoints::take(Program& program, uint64_t round) {
  Checkpoint out = program.checkpoint(next_);
  ++next_.number;
  saving_.push_back(summary(out, round));
  position_ = out.state.position;
  return out;
}

bool Checkpoints::saved(CheckpointId checkpoint) {
  const auto found = std::ranges::find(saving_, checkpoint, &Summary::id);
  if (found == saving_.end()) return false;
  on_disk_.push_back(std::move(*found));
  saving_.erase(found);
  return true;
}

void Checkpoints::drop_before(CheckpointId oldest) {
  std::erase_if(on_disk_, [&](const Summary& one) { return one.id < oldest; });
}

void Checkpoints::recorded(const std::vector<Summary>& checkpoints) {
  std::erase_if(on_disk_, [&](const Summary& one) {
    return one.id <= checkpoints.back().id && std::ranges::find(checkpoints, one.id, &Summary::id) == checkpoints.end();
  });
}

std::optional<Needed> Checkpoints::take_needed() {
  Needed needed;
  for (const Summary& one : on_disk_) needed.checkpoints.push_back(one.id);
  for (const Summary& one : saving_) needed.checkpoints.push_back(one.id);
  if (!on_disk_.empty()) needed.behind = on_disk_.front().position;
  if (CONCLAVE_PLANT(log_dropped_early) && !saving_.empty()) {
    needed = {.behind = saving_.back().position, .checkpoints = {saving_.back().id}};
  }
  if (told_ == needed) return std::nullopt;
  return told_ = std::move(needed);
}

}  // namespace conclave::flow
