#include "sim/flow/world.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/checksum.h"

namespace conclave::sim::flow {
namespace {

using namespace conclave::flow;

constexpr int64_t kBeganMs = 1'766'400'000'000;
constexpr Duration kCellMax = Duration::millis(5);
constexpr Duration kNewsMax = Duration::seconds(1);
constexpr Duration kDialEvery = Duration::millis(100);

}  // namespace

World::World(const Conditions& conditions) : conditions_(conditions), random_(conditions.seed) {
  for (const Name& name : conditions.plan.names) {
    hosts_.emplace_back();
    hosts_.back().name = name;
  }
  keep_connecting();
}

void World::run(Duration time) {
  const int64_t until = now_us_ + time.us;
  while (!actions_.empty() && actions_.begin()->first <= until) {
    const auto first = actions_.begin();
    now_us_ = first->first;
    const Action action = std::move(first->second);
    actions_.erase(first);
    action();
  }
  now_us_ = until;
}

void World::later(Duration most, Action action) {
  at(now_us_ + static_cast<int64_t>(random_.between(0, static_cast<uint64_t>(most.us))), std::move(action));
}

void World::later(size_t index, Duration most, std::function<void(Host&)> action) {
  later(most, [this, index, life = hosts_[index].life, action = std::move(action)] {
    Host& there = hosts_[index];
    if (there.machine && there.life == life) action(there);
  });
}

// --- processes

// As README.md of `flow` says.
void World::start(size_t index) {
  Host& host = hosts_[index];
  Config config = conditions_.config;
  config.name = host.name;
  config.address = host.name + ":1";
  config.life = ++host.life;
  config.seed = random_.u64();
  host.walk = std::make_unique<Walk>(conditions_.plan, host.name);
  host.machine = std::make_unique<Machine>(config, *host.walk);
  host.generation = 0;
  host.proposes = host.in_turn = host.posts = false;
  host.wake_us = std::numeric_limits<int64_t>::max();
  host.disk_free_us = now_us_;
  if (config.keep == Keep::log) {
    const auto& checkpoints = host.disk.checkpoints;
    if (!checkpoints.empty()) host.machine->load(checkpoints.rbegin()->second);
    for (const Input& input : host.disk.journal) {
      if (input.position <= host.machine->state().position) continue;
      if (const auto same = host.machine->replay(input); !same) return on_fault(same.error().message);
    }
  }
  look_at_cell(index, true);
}

void World::kill(size_t index) {
  Host& host = hosts_[index];
  host.machine.reset();
  const auto begins = [&](const auto& all) { return random_.below(all.size() + 1); };
  host.unsynced.resize(begins(host.unsynced));
  host.disk.journal.insert(host.disk.journal.end(), host.unsynced.begin(), host.unsynced.end());
  host.unsaved.resize(begins(host.unsaved));
  for (Checkpoint& one : host.unsaved) host.disk.checkpoints[one.id] = std::move(one);
  host.unsynced.clear();
  host.unsaved.clear();
  for (size_t other = 0; other < size(); ++other) break_connection(index, other);
}

void World::tell(Host& host, Event event) {
  host.machine->handle(kBeganMs + now_us_ / 1000, std::move(event));
  if (std::exchange(host.in_turn, true)) return;
  const auto index = static_cast<size_t>(&host - hosts_.data());
  later(index, random_.chance(1, 2) ? Duration() : conditions_.turn_max, [this, index](Host&) { end_turn(index); });
}

void World::end_turn(size_t index) {
  Host& host = hosts_[index];
  host.in_turn = false;
  carry_out(index, host.machine->finish_turn());
  if (!host.machine) return;
  const int64_t wake_ms = host.machine->wake_ms();
  if (wake_ms == std::numeric_limits<int64_t>::max()) return;
  const int64_t wake_us = std::max((wake_ms - kBeganMs) * 1000, now_us_ + 1);
  if (wake_us >= host.wake_us && host.wake_us > now_us_) return;
  host.wake_us = wake_us;
  at(wake_us, [this, index, life = host.life] {
    Host& there = hosts_[index];
    if (there.machine && there.life == life && there.wake_us == now_us_) tell(there, Tick());
  });
}

void World::carry_out(size_t index, Output output) {
  Host& host = hosts_[index];
  if (output.failure) {
    on_fault(host.name + " ends: " + output.failure->message);
    return kill(index);
  }
  if (output.needed) {
    std::erase_if(host.disk.journal, [&](const Input& one) { return one.position <= output.needed->behind; });
    std::erase_if(host.disk.checkpoints, [&](const auto& one) {
      return std::ranges::find(output.needed->checkpoints, one.first) == output.needed->checkpoints.end();
    });
  }
  if (output.load) {
    later(index, conditions_.save_max, [this, id = *output.load](Host& there) {
      const auto found = there.disk.checkpoints.find(id);
      if (found == there.disk.checkpoints.end()) {
        return on_fault(there.name + " has lost the checkpoint of the line");
      }
      tell(there, Loaded{found->second});
    });
  }
  write(index, std::move(output.log), std::move(output.save));
  for (const Name& name : output.disconnect) break_connection(index, host_of(name));
  for (const Envelope& one : output.send) send(index, one);
  for (const Leaving& one : output.leave) leave(index, one);
  if (output.propose) propose(index, *output.propose);
  if (output.read) look_at_cell(index, true);
  post(index);
}

// --- disk

void World::write(size_t index, std::vector<Input> log, std::vector<Checkpoint> save) {
  Host& host = hosts_[index];
  const auto busy = [&](Duration most) {
    ++deeds_;
    host.disk_free_us = std::max(host.disk_free_us, now_us_);
    host.disk_free_us += static_cast<int64_t>(random_.between(1, static_cast<uint64_t>(most.us)));
  };
  if (!log.empty()) {
    busy(conditions_.sync_max);
    const size_t count = log.size();
    host.unsynced.insert(host.unsynced.end(), log.begin(), log.end());
    at(host.disk_free_us, [this, index, life = host.life, count] {
      Host& there = hosts_[index];
      if (!there.machine || there.life != life) return;
      const auto end = there.unsynced.begin() + static_cast<ptrdiff_t>(count);
      const Index last = std::prev(end)->position;
      there.disk.journal.insert(there.disk.journal.end(), there.unsynced.begin(), end);
      there.unsynced.erase(there.unsynced.begin(), end);
      tell(there, Synced{last});
    });
  }
  for (Checkpoint& one : save) {
    busy(conditions_.save_max);
    host.unsaved.push_back(std::move(one));
    at(host.disk_free_us, [this, index, life = host.life] {
      Host& there = hosts_[index];
      if (!there.machine || there.life != life) return;
      const CheckpointId id = there.unsaved.front().id;
      there.disk.checkpoints[id] = std::move(there.unsaved.front());
      there.unsaved.erase(there.unsaved.begin());
      tell(there, Saved{id});
    });
  }
}

// --- streams

void World::connect(size_t one, size_t other) {
  const Connection fresh{.number = ++connections_, .last_us = now_us_};
  hosts_[one].to[other] = hosts_[other].to[one] = fresh;
  hosts_[one].to[other].is_told = true;
  tell(hosts_[one], Connected{hosts_[other].name});
}

void World::keep_connecting() {
  for (size_t one = 0; one < size(); ++one) {
    for (size_t other = one + 1; other < size(); ++other) {
      const bool can = runs(one) && runs(other) && hosts_[one].to[other].number == 0 &&
                       machine(one).record().find(name(other)) != nullptr && random_.chance(1, 2);
      if (can) connect(one, other);
    }
  }
  at(now_us_ + kDialEvery.us, [this] { keep_connecting(); });
}

void World::break_connection(size_t one, size_t other) {
  if (hosts_[one].to[other].number == 0) return;
  for (const auto& [here, there] : {std::pair(one, other), std::pair(other, one)}) {
    hosts_[here].to[there] = {};
    if (runs(here)) tell(hosts_[here], Disconnected{hosts_[there].name});
  }
}

// Whoever was dialled hears of the connection by the first message.
void World::send(size_t index, const Envelope& envelope) {
  const size_t to = host_of(envelope.to);
  Connection& connection = hosts_[index].to[to];
  if (connection.number == 0) return;
  ++deeds_;
  ++messages_;
  digest_ = xxh3_64(envelope.to, digest_ + envelope.message.index());
  const auto delay = static_cast<int64_t>(random_.between(1, static_cast<uint64_t>(conditions_.delay_max.us)));
  connection.last_us = std::max(connection.last_us, now_us_ + delay);
  at(connection.last_us, [this, index, to, number = connection.number, message = envelope.message] {
    Host& there = hosts_[to];
    if (!there.machine || there.to[index].number != number) return;
    if (!std::exchange(there.to[index].is_told, true)) tell(there, Connected{hosts_[index].name});
    tell(there, Received{hosts_[index].name, message});
  });
}

// --- the outside

void World::leave(size_t index, const Leaving& message) {
  Host& host = hosts_[index];
  ++deeds_;
  const auto [place, is_new] = host.left.emplace(message.number, message.bytes.view());
  if (!is_new && place->second != message.bytes.view()) {
    on_fault(host.name + " says something else to the outside than before a crash, under the same number");
  }
  const Duration delay = random_.chance(1, 4) ? Duration::seconds(2) : conditions_.delay_max;
  later(index, delay, [this, number = message.number](Host& there) { tell(there, Taken{number}); });
}

void World::post(size_t index) {
  Host& host = hosts_[index];
  if (host.posts || !host.machine->accepts() || host.machine->posts().counted >= conditions_.plan.posts) return;
  host.posts = true;
  const uint64_t number = host.machine->posts().counted + 1;
  later(index, conditions_.post_max, [this, number](Host& there) {
    there.posts = false;
    tell(there, Posted{.number = number, .bytes = Blob(sim::flow::post(number))});
  });
}

// --- the cell

void World::propose(size_t index, const Record& record) {
  Host& host = hosts_[index];
  if (std::exchange(host.proposes, true)) return;  // what is told then will make it propose again
  ++deeds_;
  const auto write = [this, index, life = host.life, generation = host.generation, text = to_text(record)] {
    if (cell_.generation == generation) {
      cell_ = {.text = text, .generation = generation + 1};
      const auto written = parse_record(text);
      if (!written) return on_fault("a record that nobody can read: " + written.error().message);
      on_record(*written);
      for (size_t other = 0; other < size(); ++other) {
        if (other != index && runs(other)) {
          later(other, kNewsMax, [this, other](Host&) { look_at_cell(other, false); });
        }
      }
    }
    if (!runs(index) || hosts_[index].life != life) return;
    hosts_[index].proposes = false;
    look_at_cell(index, true);
  };
  at(std::max(now_us_, cell_back_us_) + static_cast<int64_t>(random_.between(1, static_cast<uint64_t>(kCellMax.us))),
     write);
}

void World::look_at_cell(size_t index, bool is_answer) {
  const int64_t wait = std::max<int64_t>(cell_back_us_ - now_us_, 0);
  later(index, Duration::micros(wait) + kCellMax, [this, is_answer, index](Host& there) {
    if (now_us_ < cell_back_us_) return look_at_cell(index, is_answer);
    if (!is_answer && cell_.generation == there.generation) return;
    there.generation = cell_.generation;
    const auto record = cell_.text.empty() ? Result<Record>() : parse_record(cell_.text);
    tell(there, Chosen{*record});
  });
}

size_t World::host_of(const Name& name) const {
  return static_cast<size_t>(std::ranges::find(conditions_.plan.names, name) - conditions_.plan.names.begin());
}

}  // namespace conclave::sim::flow
