#include "sim/rollout/host.h"

namespace conclave::sim::rollout {

Host::Host(Record& record, std::string name, std::string site, const std::string& version)
    : record_(record),
      site_(std::move(site)),
      machine_{.name = std::move(name), .keep = record.random.below(2), .stored = {version}, .linked = version},
      disk_{{version, {.written = ~Pieces(), .durable = ~Pieces()}}},
      running_(version) {}

Pieces Host::serves(const std::string& content) const {
  return is_connected() && machine_.fetching.contains(content) ? disk_.at(content).written : Pieces();
}

void Host::lose_power(int64_t until) {
  down_until_ = until;
  for (auto& [content, copy] : disk_) copy.written &= copy.durable | Pieces(record_.random.u64());
  machine_.fetching.clear();
  machine_.verified.clear();
  machine_.command_runs = false;
  transfers_.clear();
  wish_ = {};
  running_.clear();
}

void Host::step(const conclave::rollout::Target& target, std::deque<Seed>& seeds, const Serves& serves) {
  if (!is_up()) return;
  if (running_.empty()) run(machine_.linked);  // as the machine boots
  if (is_connected() && wish_.target != target && record_.random.chance(2, 3)) {
    wish_ = {.target = target, .contents = {{target.version, target.version}}};
    if (target.is_under_way()) wish_.contents[target.former] = target.former;
  }
  for (const std::string& content : machine_.fetching) {
    if (is_connected() && record_.second >= transfers_[content].announce_at) announce(content, seeds, false);
    transfer(content, serves);
  }
  if (machine_.command_runs && record_.second >= command_ends_at_) {
    machine_.command_runs = false;
    machine_.command_is_due = record_.random.chance(1, 8);  // it has failed
    if (!machine_.command_is_due) run(machine_.linked);
  }
  carry_out(next_steps(wish_, machine_), seeds);
  if (const auto linked = disk_.find(machine_.linked); linked == disk_.end() || !linked->second.written.all()) {
    record_.violate("whole", fmt::format("{} has its link at {}, which is not whole", name(), machine_.linked));
  }
}

void Host::announce(const std::string& content, std::deque<Seed>& seeds, bool stopped) {
  Transfer& transfer = transfers_[content];
  transfer.peers.clear();
  Duration interval = tracker::kInterval;
  for (Seed& seed : seeds) {
    const tracker::Answer answer = !seed.is_up() ? tracker::Answer{.interval = tracker::kShortInterval}
                                                 : seed.announce({.info_hash = content,
                                                                  .endpoint = name(),
                                                                  .site = site_,
                                                                  .complete = disk_[content].written.all(),
                                                                  .stopped = stopped});
    transfer.peers.insert(transfer.peers.end(), answer.peers.begin(), answer.peers.end());
    interval = std::min(interval, answer.interval);
  }
  transfer.announce_at = record_.second + interval.ms() / 1000;
}

void Host::transfer(const std::string& content, const Serves& serves) {
  Copy& copy = disk_[content];
  if (copy.written.all()) {
    if (machine_.verified.contains(content) || record_.random.chance(1, 2)) return;  // a sync takes time
    copy.durable = copy.written;
    machine_.verified.insert(content);
    return;
  }
  Transfer& transfer = transfers_[content];
  if (!is_connected() || transfer.peers.empty()) return;
  const size_t first = record_.random.below(transfer.peers.size());
  for (size_t i = 0; i < transfer.peers.size(); ++i) {
    const Pieces lacking = serves(transfer.peers[(first + i) % transfer.peers.size()], content) & ~copy.written;
    if (lacking.none()) continue;
    size_t piece = record_.random.below(lacking.size());
    while (!lacking[piece]) piece = (piece + 1) % lacking.size();
    copy.written.set(piece);
    fetched_at_ = record_.second;
    if (copy.written.all()) transfer.announce_at = 0;
    return;
  }
}

void Host::carry_out(const conclave::rollout::Steps& steps, std::deque<Seed>& seeds) {
  for (const std::string& content : steps.release) {
    if (is_connected()) announce(content, seeds, true);
    transfers_.erase(content);
    machine_.fetching.erase(content);
    machine_.verified.erase(content);
  }
  for (const std::string& content : steps.remove) {
    disk_.erase(content);
    std::erase(machine_.stored, content);
  }
  for (const std::string& content : steps.fetch) {
    if (disk_.try_emplace(content).second) machine_.stored.insert(machine_.stored.begin(), content);
    machine_.fetching.insert(content);
  }
  if (steps.stop_command) machine_.command_runs = false;
  if (steps.link) link(*steps.link);
  if (steps.run_command) {
    require_verified(machine_.linked, "runs its command for");
    machine_.command_runs = true;
    command_ends_at_ = record_.later(1, 2);
  }
}

void Host::link(const std::string& content) {
  require_verified(content, "switches to");
  if (machine_.command_runs) record_.violate("whole", name() + " moves its link while its command runs");
  if (wish_.target.is_under_way() && machine_.linked == wish_.target.version) {
    record_.violate("staged", fmt::format("{} goes back to {} at `{}`", name(), content, to_string(wish_.target)));
  }
  machine_.command_is_due = true;
  machine_.linked = content;
  std::erase(machine_.stored, content);
  machine_.stored.insert(machine_.stored.begin(), content);
  ++record_.trial.switches;
  record_.note(name() + content);
}

void Host::require_verified(const std::string& content, std::string_view doing) {
  const auto copy = disk_.find(content);
  if (copy != disk_.end() && copy->second.durable.all()) return;
  record_.violate("verified", fmt::format("{} {} {}, of which not all is on its disk", name(), doing, content));
}

void Host::run(const std::string& content) {
  running_ = content;
  running_since_ = record_.second;
}

}  // namespace conclave::sim::rollout
