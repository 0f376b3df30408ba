#include "sim/group/machines.h"

#include <memory>

namespace conclave::sim::group {

Machines::Machines(const Conditions& conditions, const std::set<std::string>& without)
    : conditions_(conditions),
      world_(conditions.seed, conditions.world),
      rules_(world_.scheduler(), without, conditions.all_in_order),
      cell_(world_, rules_),
      machines_(conditions.members + conditions.listeners) {
  for (size_t machine = 0; machine < size(); ++machine) {
    host(machine);
    machines_[machine].identity = world_.random().u64();
    world_.set_link(host_of(machine), Cell::kHost, conditions.cell);
    world_.set_link(Cell::kHost, host_of(machine), conditions.cell);
  }
}

// The processes go while all that they refer to is there.
Machines::~Machines() {
  for (size_t machine = 0; machine < size(); ++machine) kill(machine);
  world_.host(Cell::kHost).crash(Crash::kill);
  world_.scheduler().clear();
}

std::vector<size_t> Machines::survivors() {
  std::vector<size_t> found;
  for (size_t machine = 0; machine < size(); ++machine) {
    const Process* const process = at(machine);
    if (process != nullptr && !process->leaves() && rules_.newest().place(process->id())) found.push_back(machine);
  }
  return found;
}

void Machines::start(size_t machine, const std::optional<env::Address>& address) {
  kill(machine);
  Machine& it = machines_[machine];
  Settings settings = conditions_.settings;
  settings.path = kPath;
  settings.name = std::to_string(machine);
  settings.address = address.value_or(World::address(host_of(machine), kPort));
  settings.listens = machine >= conditions_.members;
  settings.machine = it.identity;
  host(machine).boot([this, &it, settings](const env::World& env) {
    auto process = std::make_shared<Process>(env, settings, size(), it.rejected, rules_);
    it.process = process.get();
    return process;
  });
}

void Machines::kill(size_t machine, Crash how) {
  Machine& it = machines_[machine];
  if (it.process == nullptr) return;
  it.process = nullptr;
  if (how == Crash::power_cut) it.identity = world_.random().u64();
  host(machine).crash(how);
}

void Machines::reject(size_t from, size_t to) {
  machines_[from].rejected.insert(World::address(host_of(to), kPort).host);
  world_.reset_connections(host_of(from), host_of(to));
}

void Machines::accept_all() {
  for (Machine& machine : machines_) machine.rejected.clear();
}

}  // namespace conclave::sim::group
