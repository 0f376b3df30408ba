#include "sim/rollout/trial.h"

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "client/rollout/control.h"
#include "sim/rollout/cell.h"
#include "sim/rollout/host.h"
#include "sim/rollout/judge.h"
#include "sim/rollout/process.h"
#include "sim/rollout/registry.h"

namespace conclave::sim::rollout {
namespace {

constexpr Duration kSecond = Duration::seconds(1);
constexpr Duration kRecovery = kLease * 4;               // after a fault, until sessions and reports are what they were
constexpr Duration kSettleMax = Duration::seconds(120);  // longer than the pause before a command is run again
constexpr Duration kRollOutMax = Duration::seconds(400);  // longer than a tracker remembers

// Numbers of client hosts. The operator and the registry are on client 0.
constexpr uint32_t kControllerClient = 1;
constexpr uint32_t kFirstSeedClient = 2;
constexpr uint32_t kFirstMachineClient = 10;

struct ControllerProcess {
  ControllerProcess(Record& record, sim::Host& host, Process::OnEvent on_event, shipped::ControlOptions options)
      : process(record, host, "controller", std::move(on_event)),
        control(shipped::Control::start(process, std::move(options))) {}

  Process process;
  std::unique_ptr<shipped::Control> control;
};

class Fleet {
 public:
  Fleet(uint64_t seed, consensus::EngineKind engine, const std::set<std::string>& without)
      : world_(seed),
        record_{.world = world_, .random = Random(seed ^ 0x2011), .without = without},
        cell_(record_, engine, [this](const shipped::Target& next) { on_write(next); }),
        registry_(record_, qualities_),
        controller_(world_.client(kControllerClient)) {
    cell_.put(std::string(shipped::kTargetName), "0");
    const uint64_t sites = random().between(1, 3);
    // Only a large fleet has more peers than a tracker names.
    const uint64_t hosts = random().chance(1, 10) ? random().between(32, 36) : random().between(3, 7);
    for (uint32_t i = 0; i < hosts; ++i) {
      hosts_.emplace_back(record_, swarm_, qualities_, world_.client(kFirstMachineClient + i),
                          fmt::format("m{:02}-{}", i, seed), std::to_string(random().below(sites)));
    }
    for (uint32_t i = 0, seeds = random().chance(1, 2) ? 1 : 2; i < seeds; ++i) {
      swarm_.seeds.emplace_back(record_, world_.client(kFirstSeedClient + i));
    }
    pace_ = random().between(2, 12);
  }
  // Processes go while all that they refer to is there.
  ~Fleet() {
    for (const uint32_t host : all_hosts()) world_.host(host).crash(Crash::kill);
    world_.scheduler().clear();
  }
  Fleet(const Fleet&) = delete;
  Fleet& operator=(const Fleet&) = delete;

  Trial run(Duration faults) {
    publish(Quality::good);
    step();
    settle();
    faults_until_ = world_.now() + faults;
    while (world_.now() < faults_until_ && is_sound()) roll_out(static_cast<Quality>(random().below(4)));
    if (!is_sound()) return result();

    world_.run_for(std::max(Duration(), disturbed_until_ - world_.now()));
    world_.end_faults();
    record_.calm = true;
    cell_.put(record_.target.version, torrent_of(record_.target.version));  // it may have been deleted
    settle();
    world_.run_for(kRecovery);
    expect_result(Quality::good, "done");
    expect_result(static_cast<Quality>(random().between(1, 3)), "gone_back");
    return result();
  }

 private:
  Trial result() {
    record_.trial.simulated = world_.now() - Instant();
    record_.trial.digest = world_.trace_hash();
    return std::move(record_.trial);
  }

  Random& random() { return record_.random; }
  bool is_sound() const { return record_.trial.violations.empty(); }

  std::vector<uint32_t> all_hosts() const {
    std::vector<uint32_t> all = {controller_.id().value};
    for (uint32_t host = 1; host <= kReplicas; ++host) all.push_back(host);
    for (const Seed& seed : swarm_.seeds) all.push_back(seed.host());
    for (const Host& host : hosts_) all.push_back(host.machine().id().value);
    return all;
  }

  std::string publish(Quality quality) {
    const std::string version = std::to_string(qualities_.size());
    qualities_[version] = quality;
    for (Seed& seed : swarm_.seeds) seed.add(version, content_id(version));
    cell_.put(version, torrent_of(version));
    record_.trace(fmt::format("release {} is {}", version, quality == Quality::good ? "good" : "bad"));
    return version;
  }

  shipped::Plan draw_plan(const std::string& version) {
    shipped::Plan plan{.version = version,
                       .stages = {0},
                       .hold = Duration::seconds(7),
                       .patience = Duration::seconds(6),
                       .tolerance = 0};
    while (plan.stages.back() < 100) {
      plan.stages.push_back(std::min(100U, plan.stages.back() + static_cast<unsigned>(random().between(20, 95))));
    }
    // Without the stage for fetching, machines are told to switch before they can.
    if (!record_.calm && random().chance(1, 2)) plan.stages.erase(plan.stages.begin());
    return plan;
  }

  // Returns the controller's last event; empty: it was killed after it had begun to roll back.
  std::string roll_out(Quality quality) {
    judge_.reset();
    const std::string version = publish(quality);
    if (random().chance(1, 3)) cell_.put(record_.target.version, std::nullopt);
    // The operator may write `current` directly, and then ask whether the machines have followed.
    const bool by_hand = quality == Quality::good && !record_.calm && random().chance(1, 2);
    if (by_hand) cell_.put(std::string(shipped::kTargetName), version);
    const bool needs_health = quality == Quality::fails_its_check || quality == Quality::kills_the_agent;
    judge_.emplace(record_, hosts_, swarm_, registry_,
                   Judge::Subject{draw_plan(version), quality, needs_health || random().chance(1, 2)});
    result_.clear();
    for (const Instant end = std::max(world_.now(), faults_until_) + kRollOutMax; is_sound(); world_.run_for(kSecond)) {
      if (!controller_.running() && (!result_.empty() || judge_->is_rolled_back())) return result_;
      if (!controller_.running() && world_.now() >= controller_at_) {
        controller_.boot([this](const env::World& /*env*/) { return start_controller(); });
      }
      if (world_.now() < end) continue;
      record_.violate("stops", fmt::format("the roll-out stays at `{}`", to_string(record_.target)));
    }
    return result_;
  }

  void expect_result(Quality quality, const std::string& event) {
    if (!is_sound()) return;
    const std::string last = roll_out(quality);
    if (last != event && is_sound()) {
      record_.violate("stops", fmt::format("without faults a roll-out ends with `{}`, not `{}`", last, event));
    }
    settle();
  }

  std::shared_ptr<void> start_controller() {
    registry_.forget_controller();
    // If a release has killed all agents, the roll-out cannot be resumed, and the operator rolls it back.
    const bool back = record_.target.is_under_way() && (registry_.view().health.empty() || random().chance(1, 8));
    const Judge::Subject& subject = judge_->subject();
    const auto on_event = [this, started = world_.now()](std::string_view event, std::string_view text) {
      if (event == "done" || event == "gone_back" || event == "unconfirmed") result_ = event;
      if (event != "done" && event != "gone_back") return;
      ++(event == "done" ? record_.trial.done : record_.trial.gone_back);
      judge_->on_result(text, [&](const Host& host) {
        return std::max(cell_disturbed_until_, host_disturbed_until_[host.name()]) + kRecovery < started;
      });
    };
    return std::make_shared<ControllerProcess>(record_, controller_, on_event,
                                               shipped::ControlOptions{.directory = kDirectory,
                                                                       .plan = subject.plan,
                                                                       .service = subject.watched ? "web" : "",
                                                                       .unwatched = !subject.watched,
                                                                       .agent = registry_.address(),
                                                                       .back = back});
  }

  void on_write(const shipped::Target& next) {
    record_.trace(fmt::format("the cell says `{}`", to_string(next)));
    if (judge_) judge_->on_write(next);
  }

  void settle() {
    const auto lags = [this](const Host& host) {
      return host.running() != record_.target.version || !host.uses(record_.target.version);
    };
    for (const Instant end = world_.now() + kSettleMax; is_sound(); world_.run_for(kSecond)) {
      const auto host = std::ranges::find_if(hosts_, lags);
      if (host == hosts_.end()) return world_.run_for(kSecond * 3);  // until the registry shows it
      if (world_.now() < end) continue;
      record_.violate("whole",
                      fmt::format("{} runs {} at rest, not {}", host->name(), host->running(), record_.target.version));
    }
  }

  void step() {
    world_.scheduler().after(kSecond, [this] { step(); });
    if (world_.now() < faults_until_ && random().chance(1, pace_)) strike();
    for (Seed& seed : swarm_.seeds) seed.step();
    for (Host& host : hosts_) host.step();
    registry_.step(hosts_);
  }

  void strike() {
    const Duration time = record_.some_time(500, random().chance(1, 2) ? 4'000 : 20'000);
    disturbed_until_ = std::max(disturbed_until_, world_.now() + time);
    const std::string what =
        random().chance(2, 3) ? strike_machine(hosts_[random().below(hosts_.size())], time) : strike_others(time);
    ++record_.trial.faults;
    record_.trace(fmt::format("fault: {}, for {} ms", what, time.ms()));
  }

  std::string strike_machine(Host& host, Duration time) {
    sim::Host& machine = host.machine();
    const Instant until = world_.now() + time;
    Instant& disturbed = host_disturbed_until_[host.name()];
    disturbed = std::max(disturbed, until);
    switch (random().below(10)) {
      case 0:
        host.lose_power(until);
        return host.name() + " has no power";
      case 1:
        host.stop_follower(until, random().chance(2, 3));
        return host.name() + " has no follower";
      case 2:
        cut_off(machine.id().value, time);
        return host.name() + " is cut off";
      case 3:
        if (machine.running()) machine.pause_for(time);
        return host.name() + " is paused";
      case 4:
        // Not killed in a sync: the simulated disk would treat that as a failed sync, of which no process learns.
        machine.disk().inject(
            random().chance(1, 2)
                ? DiskFault{.on = kChangingOperations, .effect = DiskEffect::power_cut, .nth = random().between(1, 40)}
                : DiskFault{
                      .on = {DiskOperation::create, DiskOperation::write, DiskOperation::rename, DiskOperation::remove},
                      .effect = DiskEffect::kill,
                      .nth = random().between(1, 20)});
        disturbed = faults_until_ + kRollOutMax;
        return host.name() + " will crash in a disk operation";
      case 5:
        machine.disk().options().capacity_bytes = machine.disk().used_bytes();
        world_.scheduler().after(time, [&machine] { machine.disk().options().capacity_bytes = uint64_t{1} << 30; });
        return host.name() + " has a full disk";
      case 6:
        machine.disk().inject(
            {.on = kChangingOperations, .effect = DiskEffect::io_error, .nth = random().between(1, 30)});
        return host.name() + " will have an I/O error";
      default:
        host.damage_content();
        return host.name() + " has a content deleted or damaged";
    }
  }

  std::string strike_others(Duration time) {
    const Instant until = world_.now() + time;
    switch (random().below(6)) {
      case 0:
        swarm_.seeds[random().below(swarm_.seeds.size())].crash(until);
        return "a seed is down";
      case 1:
        controller_.crash(Crash::kill);
        controller_at_ = until;
        return "the controller is killed";
      case 2:
        if (controller_.running()) controller_.pause_for(time);
        return "the controller is paused";
      case 3:
        registry_.fail_until(until);
        return "the registry does not answer";
      default:
        cell_disturbed_until_ = std::max(cell_disturbed_until_, until);
        sim::Host& master = world_.host(cell_.master());
        master.crash(Crash::power_cut);
        world_.scheduler().after(time, [&master] {
          if (!master.running()) master.restart();
        });
        return "the master is down";
    }
  }

  void cut_off(uint32_t host, Duration time) {
    std::vector<uint32_t> others = all_hosts();
    std::erase(others, host);
    world_.partition({host}, others);
    world_.scheduler().after(time, [this, host, others] {
      for (const uint32_t other : others) {
        world_.heal(host, other);
        world_.heal(other, host);
      }
    });
  }

  World world_;
  Record record_;
  Qualities qualities_;
  Cell cell_;
  Registry registry_;
  Swarm swarm_;
  std::deque<Host> hosts_;
  sim::Host& controller_;
  Instant controller_at_;  // when it may start again
  std::optional<Judge> judge_;
  std::string result_;

  uint64_t pace_ = 1;  // seconds from one fault to the next, on average
  Instant faults_until_;
  Instant disturbed_until_;  // by any fault
  Instant cell_disturbed_until_;
  std::map<std::string, Instant> host_disturbed_until_;
};

}  // namespace

Trial run_trial(uint64_t seed, Duration faults, consensus::EngineKind engine, const std::set<std::string>& without) {
  return Fleet(seed, engine, without).run(faults);
}

}  // namespace conclave::sim::rollout
