#include "sim/spread/trial.h"

#include <algorithm>
#include <fmt/format.h>
#include <memory>

#include "sim/cluster/plan/witnesses.h"
#include "sim/spread/machines.h"
#include "sim/spread/program.h"

namespace conclave::sim::spread {
namespace {

constexpr uint32_t kPrograms = 3;                         // and one whose list is incomplete
constexpr Duration kSettleBound = Duration::seconds(60);  // the longest wait of a rank is 38 s here

class SpreadRun {
 public:
  SpreadRun(uint64_t seed, consensus::EngineKind engine, const std::set<std::string>& without)
      : world_(seed), random_(seed ^ 0x5BEAD), rules_(without), shared_{.rules = rules_} {
    machines_ =
        std::make_unique<Machines>(world_, random_.between(2, 4), engine, witness_stream(seed).has_value(), rules_);
    for (uint32_t number = 0; number <= kPrograms; ++number) {
      // Each has another home cell, by chance.
      std::vector<chubby::CellReplicas> list = machines_->list();
      for (size_t i = list.size(); i > 1; --i) std::swap(list[i - 1], list[random_.below(i)]);
      if (number == kPrograms) list.pop_back();
      programs_.push_back(
          std::make_unique<Program>(world_.client(number).env(), number, std::move(list), number < kPrograms, shared_));
    }
  }
  // Processes go while all that they refer to is there.
  ~SpreadRun() {
    programs_.clear();
    for (uint32_t host = 1; host <= replicas(); ++host) world_.host(host).crash(Crash::kill);
    world_.scheduler().clear();
  }
  SpreadRun(const SpreadRun&) = delete;
  SpreadRun& operator=(const SpreadRun&) = delete;

  Trial run(Duration faults) {
    programs_.front()->cells().spread("/jobs", [this](const auto& made) { spread_ = made.has_value(); });
    if (reaches([this] { return spread_; }, "liveness", "/jobs is not spread")) {
      for (const auto& program : programs_) program->start();
      for (const Instant end = world_.now() + faults; world_.now() < end && rules_.violations().empty();) {
        world_.run_for(some_time(3000));
        strike();
      }
      settle();
    }
    trial_.violations = rules_.violations();
    trial_.simulated = world_.now() - Instant{0};
    trial_.changes = rules_.changes();
    trial_.expiries = shared_.expiries;
    trial_.refusals = shared_.refusals;
    trial_.masterships = machines_->masterships();
    trial_.digest = world_.trace_hash();
    return std::move(trial_);
  }

 private:
  uint32_t replicas() const { return static_cast<uint32_t>(machines_->cells() * kMachines); }
  Duration some_time(uint64_t most_ms) { return Duration::millis(static_cast<int64_t>(random_.between(1, most_ms))); }

  void take_down(const std::vector<uint32_t>& hosts, Duration time) {
    const Crash how = random_.chance(1, 2) ? Crash::kill : Crash::power_cut;
    for (const uint32_t host : hosts) world_.host(host).crash(how);
    world_.scheduler().after(time, [this, hosts] {
      for (const uint32_t host : hosts) {
        if (!world_.host(host).running()) world_.host(host).restart();
      }
    });
  }

  void cut(const std::vector<uint32_t>& some, const std::vector<uint32_t>& others, Duration time) {
    world_.partition(some, others);
    world_.scheduler().after(time, [=, this] {
      for (const uint32_t one : some) {
        for (const uint32_t other : others) {
          world_.heal(one, other);
          world_.heal(other, one);
        }
      }
    });
  }

  void strike() {
    const size_t machine = random_.below(kMachines);
    const size_t cell = random_.below(machines_->cells());
    const uint32_t program = World::kFirstClient + static_cast<uint32_t>(random_.below(kPrograms));
    const uint32_t master = Machines::host_of(cell, machines_->master(cell).value_or(machine));
    std::vector<uint32_t> of_machine, of_others, of_cell;
    for (uint32_t host = 1; host <= replicas(); ++host) {
      ((host - 1) % kMachines == machine ? of_machine : of_others).push_back(host);
      if ((host - 1) / kMachines == cell) of_cell.push_back(host);
    }
    const Duration time = some_time(random_.chance(1, 2) ? 2'000 : 11'000);
    std::string what;
    switch (random_.below(7)) {
      case 0:
        what = fmt::format("machine {} is down", machine);
        take_down(of_machine, time);
        break;
      case 1:
        what = fmt::format("machine {} is cut off from the others", machine);
        cut(of_machine, of_others, time);
        break;
      case 2:
        what = fmt::format("replica {} is down", master);
        take_down({master}, time);
        break;
      case 3:
        what = fmt::format("replica {} stands still", master);
        if (world_.host(master).running()) world_.host(master).pause_for(time);
        break;
      case 4:
        what = fmt::format("what {} sends to replica {} is held back", program, master);
        world_.clog(program, master, time);
        break;
      default:
        what = fmt::format("{} is cut off from cell {}", program, machines_->list()[cell].name);
        cut({program}, of_cell, time);
    }
    ++trial_.faults;
    trial_.trace += fmt::format("{:7} ms: {} for {} ms\n", (world_.now() - Instant{0}).ms(), what, time.ms());
  }

  // False: a rule is broken, this one if the condition does not come to hold in time.
  bool reaches(const std::function<bool()>& condition, const std::string& rule, const std::string& otherwise) {
    for (const Instant end = world_.now() + kSettleBound; rules_.violations().empty();
         world_.run_for(Duration::millis(100))) {
      if (condition()) return true;
      if (world_.now() < end) continue;
      rules_.broken(rule, fmt::format("{} after {} s without a fault", otherwise, kSettleBound.ms() / 1000));
      break;
    }
    return rules_.violations().empty();
  }

  bool masters_are_spread() {
    for (size_t cell = 0; cell < machines_->cells(); ++cell) {
      if (machines_->master(cell) != Machines::preferred(cell)) return false;
    }
    return true;
  }

  bool only_present_sessions_have_files() {
    for (size_t cell = 0; cell < machines_->cells(); ++cell) {
      const auto names = machines_->children(cell, "/");
      if (!names) return false;
      for (const std::string& name : *names) {
        const auto owns = [&name](const auto& program) { return program->presence() == name; };
        if (name.ends_with(".alive") && std::ranges::none_of(programs_, owns)) return false;
      }
    }
    return true;
  }

  void settle() {
    world_.end_faults();
    for (uint32_t host = 1; host <= replicas(); ++host) {
      if (!world_.host(host).running()) world_.host(host).restart();
    }
    world_.run_for(kLease);  // elections that the last faults have caused
    for (uint32_t number = 0; number < kPrograms; ++number) {
      const Program& program = *programs_[number];
      reaches([&program, before = program.acknowledged()] { return program.acknowledged() > before; }, "liveness",
              fmt::format("program {} makes no change", number));
    }
    reaches([this] { return only_present_sessions_have_files(); }, "session", "a file of an expired session is there");
    if (!reaches([this] { return masters_are_spread(); }, "masters", "a master is not where the ranks want it")) return;
    const uint64_t masterships = machines_->masterships();
    world_.run_for(Duration::seconds(2));
    if (machines_->masterships() != masterships) rules_.broken("masters", "a master has changed without a fault");
  }

  World world_;
  Random random_;
  Rules rules_;
  Shared shared_;
  std::unique_ptr<Machines> machines_;
  std::vector<std::unique_ptr<Program>> programs_;
  bool spread_ = false;
  Trial trial_;
};

}  // namespace

Trial run_trial(uint64_t seed, Duration faults, consensus::EngineKind engine, const std::set<std::string>& without) {
  return SpreadRun(seed, engine, without).run(faults);
}

}  // namespace conclave::sim::spread
