#include "sim/mirror/processes.h"

#include <fmt/format.h>
#include <memory>
#include <utility>

#include "env/jobs.h"
#include "services/mirror/core/mirror.h"

namespace conclave::sim::mirror {
namespace {

struct Process {
  Process(const env::World& env, conclave::mirror::Options options, Findings& findings)
      : mirror({.clock = env.clock,
                .executor = env.executor,
                .entropy = env.entropy,
                .to_source = env.network,
                .to_target = env.network},
               std::move(options),
               [&findings](const Error& error) { findings.add("equal", "a mirror has ended: " + error.message); }) {}

  conclave::mirror::Mirror mirror;
  bool is_stopping = false;
};

}  // namespace

Processes::Processes(World& world, Findings& findings, std::vector<uint32_t> hosts, std::vector<uint32_t> source,
                     std::vector<uint32_t> target)
    : world_(world),
      findings_(findings),
      hosts_(std::move(hosts)),
      source_(std::move(source)),
      target_(std::move(target)) {}

void Processes::start(uint32_t host) {
  if (are_held_down_ || world_.host(host).running()) return;
  world_.host(host).boot([this, host](const env::World& env) {
    conclave::mirror::Options own = options;
    if (host % 2 == 0) env.executor.jobs().set_slice(Duration::micros(1));  // so that small subtrees take many slices
    own.process = fmt::format("host {}", host);
    return std::make_shared<Process>(env, std::move(own), findings_);
  });
}

void Processes::start_all() {
  are_held_down_ = false;
  for (const uint32_t host : hosts_) start(host);
}

void Processes::kill_all() {
  are_held_down_ = true;
  for (const uint32_t host : hosts_) world_.host(host).crash(Crash::kill);
}

std::string Processes::strike(Random& random) {
  const uint32_t number = hosts_[random.below(hosts_.size())];
  Host& host = world_.host(number);
  const Duration lasting =
      Duration::millis(static_cast<int64_t>(random.between(10, random.chance(1, 3) ? 9000 : 1500)));
  const auto said = [&](std::string_view what) {
    return fmt::format("mirror {} {}, {} ms", number, what, lasting.ms());
  };
  const auto end = [this, &host, number, lasting] {
    host.crash(Crash::kill);
    world_.scheduler().after(lasting, [this, number] { start(number); });
  };
  if (!host.running() || host.paused() || host.process<Process>().is_stopping) return "";
  switch (random.below(6)) {
    case 0:
      end();
      return said("is killed");
    case 1:
      host.process<Process>().is_stopping = true;
      host.process<Process>().mirror.stop(end);
      return said("is stopped");
    case 2:
      host.pause_for(lasting);
      return said("stands still");
    case 3:
      cut(number, source_, lasting);
      return said("is cut off from the source");
    case 4:
      cut(number, target_, lasting);
      return said("is cut off from the target");
    default:
      for (const uint32_t replica : random.chance(1, 2) ? source_ : target_) world_.reset_connections(number, replica);
      return said("loses connections");
  }
}

void Processes::cut(uint32_t host, const std::vector<uint32_t>& others, Duration lasting) {
  world_.partition({host}, others);
  world_.scheduler().after(lasting, [this, host, others] {
    for (const uint32_t other : others) {
      world_.heal(host, other);
      world_.heal(other, host);
    }
  });
}

void Processes::end_faults() {
  world_.heal_all();
  for (const uint32_t host : hosts_) world_.host(host).end_faults();
  start_all();
}

}  // namespace conclave::sim::mirror
