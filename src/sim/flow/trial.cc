#include "sim/flow/trial.h"

#include <fmt/format.h>
#include <memory>
#include <utility>
#include <vector>

#include "sim/flow/process.h"
#include "sim/flow/replicas.h"
#include "sim/flow/rules.h"
#include "sim/flow/setting.h"

namespace conclave::sim::flow {
namespace {

constexpr Duration kRestWithin = Duration::seconds(300);
constexpr Duration kSilent = Duration::seconds(6);  // more than between two rounds of checkpoints
constexpr Duration kRestartPause = Duration::seconds(1);

class Run {
 public:
  Run(uint64_t seed, const std::set<std::string>& without)
      : random_(seed ^ 0xF10F),
        setting_(draw_setting(random_)),
        world_(seed),
        rules_(world_, setting_, stations_, without),
        replicas_(world_, setting_.replicas,
                  {.on_record =
                       [this](BytesView text) {
                         ++records_;
                         rules_.check_record(text);
                       },
                   .on_exit = [this](const std::string& what) { rules_.violated("process", "{}", what); }}) {
    for (const Name& name : setting_.plan.names) {
      stations_.push_back({.name = name, .host = World::kFirstClient + static_cast<uint32_t>(stations_.size())});
    }
    out_.processes = stations_.size();
    out_.keep = setting_.config.keep;
    trace("{} processes, kept by `{}`, {} posts and {} alarms each; {} replicas", stations_.size(),
          to_string(out_.keep), setting_.plan.posts, setting_.plan.alarms, setting_.replicas);
    world_.listen_to_connections([this](HostId from, HostId to, uint64_t /*channel*/, BytesView /*bytes*/) {
      if (from.value >= World::kFirstClient && to.value >= World::kFirstClient) ++out_.messages;
    });
    for (Station& station : stations_) boot(station);
  }
  // Processes are destroyed while all that they refer to still exists.
  ~Run() {
    for (const Station& station : stations_) world_.host(station.host).crash(Crash::kill);
    for (const uint32_t host : replicas_.hosts()) world_.host(host).crash(Crash::kill);
    world_.scheduler().clear();
  }
  Run(const Run&) = delete;
  Run& operator=(const Run&) = delete;

  Trial run(Duration faults) {
    // Most faults strike while there is work to do, and some in quick succession.
    while (elapsed() < faults && rules_.violations().empty()) {
      world_.run_for(up_to(random_, random_.chance(1, 4) ? Duration::millis(5) : Duration::seconds(2)));
      strike();
      rules_.check_sizes();
    }
    trace("no more faults");
    world_.end_faults();
    is_supervised_ = true;
    for (const Station& station : stations_) start(station);
    come_to_rest();
    if (rules_.violations().empty()) rules_.check_result();
    out_.violations = rules_.violations();
    out_.visits = rules_.visits();
    out_.simulated = elapsed();
    out_.digest = world_.trace_hash();
    return std::move(out_);
  }

 private:
  Duration elapsed() const { return world_.now() - Instant{0}; }
  template <class... Args>
  void trace(fmt::format_string<Args...> text, Args&&... args) {
    out_.trace += fmt::format("{:9.3f} s  {}\n", static_cast<double>(elapsed().us) / 1e6,
                              fmt::format(text, std::forward<Args>(args)...));
  }

  // --- processes

  void boot(Station& station) {
    for (const Station& other : stations_) {
      if (&other != &station) world_.set_link(station.host, other.host, setting_.link);
    }
    Host& host = world_.host(station.host);
    host.disk().options() = setting_.disk;
    host.boot([this, &station](const env::World& /*env*/) {
      return std::make_shared<Process>(
          world_, setting_, station, replicas_.addresses(),
          Process::Listener{
              .on_exit = [this, &station](const Result<Process::End>& how) { on_exit(station, how); },
              .on_violation = [this](const std::string& what) { rules_.violated("process", "{}", what); }});
    });
  }

  // The version that follows an orderly stop could not replay the inputs of the previous one.
  void on_exit(Station& station, const Result<Process::End>& how) {
    if (!how) {
      rules_.violated("process", "{} ends: {}", station.name, how.error().message);
    } else if (!how->is_stopped) {
      trace("{} has no session: {}", station.name, how->why);
    } else {
      trace("{} has stopped, and its program is upgraded", station.name);
      ++station.version;
      ++out_.upgrades;
    }
    world_.host(station.host).crash(Crash::kill);
    if (is_supervised_ || random_.chance(2, 3)) {
      world_.scheduler().after(kRestartPause, [this, &station] { start(station); });
    }
  }

  void start(const Station& station) {
    if (world_.host(station.host).running()) return;
    trace("{} starts", station.name);
    world_.host(station.host).restart();
  }

  // --- faults

  Crash some_crash() { return random_.chance(1, 2) ? Crash::kill : Crash::power_cut; }
  // Some outages last longer than a session does.
  Duration some_outage() { return up_to(random_, random_.chance(1, 4) ? kLease * 4 : Duration::seconds(2)); }

  void strike() {
    const Station& station = stations_[random_.below(stations_.size())];
    if (!world_.host(station.host).running()) return start(station);
    ++out_.faults;
    switch (random_.below(8)) {
      case 0:
        return strike_network(station);
      case 1:
        return strike_cell(station);
      case 2:
        return strike_time(station);
      case 3:
        trace("{} is asked to stop", station.name);
        return world_.host(station.host).process<Process>().stop();
      default:
        return crash(station);
    }
  }

  void crash(const Station& station) {
    Host& host = world_.host(station.host);
    const Crash how = some_crash();
    const char* const what = how == Crash::kill ? "is killed" : "loses power";
    ++out_.kills;
    switch (random_.below(6)) {
      case 0:
        trace("{} {} in one of its next calls on the disk", station.name, what);
        return host.crash_at_disk_operation(random_.between(1, 10), how);
      case 1:
        trace("{} {} after one of its next events", station.name, what);
        return host.crash_after_events(random_.between(1, 50), how);
      default:
        trace("{} {}", station.name, what);
        host.crash(how);
        if (random_.chance(2, 3)) start(station);
    }
  }

  void strike_network(const Station& station) {
    const Station& other = stations_[random_.below(stations_.size())];
    if (&other == &station) return;
    if (random_.chance(1, 2)) {
      trace("the connection between {} and {} is reset", station.name, other.name);
      return world_.reset_connections(station.host, other.host);
    }
    const Duration time = some_outage();
    trace("{} and {} are partitioned for {} ms", station.name, other.name, time.ms());
    partition(station.host, {other.host}, time);
  }

  void strike_cell(const Station& station) {
    const Duration time = some_outage();
    if (random_.chance(1, 2)) {
      trace("{} is cut off from the cell for {} ms", station.name, time.ms());
      return partition(station.host, replicas_.hosts(), time);
    }
    const uint32_t host = replicas_.hosts()[random_.below(replicas_.hosts().size())];
    trace("replica {} is down for {} ms", host, time.ms());
    world_.host(host).crash(some_crash());
    world_.scheduler().after(time, [this, host] {
      if (!world_.host(host).running()) world_.host(host).restart();
    });
  }

  void strike_time(const Station& station) {
    Host& host = world_.host(station.host);
    if (random_.chance(1, 3)) {
      const Duration time = some_outage();
      trace("{} is paused for {} ms", station.name, time.ms());
      return host.pause_for(time);
    }
    const Duration step = up_to(random_, Duration::seconds(3600)) * (random_.chance(2, 3) ? -1 : 1);
    trace("the wall clock of {} is stepped by {} ms", station.name, step.ms());
    host.jump_wall_clock(step);
  }

  void partition(uint32_t host, const std::vector<uint32_t>& others, Duration time) {
    world_.partition({host}, others);
    world_.scheduler().after(time, [this, host, others] {
      for (const uint32_t other : others) {
        world_.heal(host, other);
        world_.heal(other, host);
      }
    });
  }

  // --- after the faults

  uint64_t activity() {
    uint64_t sum = out_.messages + records_;
    for (const Station& station : stations_) sum += world_.host(station.host).disk().file_syncs();
    return sum;
  }

  // A flow that is silent but not complete is left to the rule `result`.
  void come_to_rest() {
    bool is_silent = false;
    for (const Duration end = elapsed() + kRestWithin; elapsed() < end && rules_.violations().empty();) {
      const uint64_t before = activity();
      world_.run_for(kSilent);
      rules_.check_sizes();
      is_silent = activity() == before;
      if (is_silent && rules_.is_complete()) return;
    }
    if (!is_silent && rules_.violations().empty()) {
      rules_.violated("rest", "after {} s there is still something to do", kRestWithin.ms() / 1000);
    }
  }

  Random random_;
  const Setting setting_;
  World world_;
  std::vector<Station> stations_;
  Rules rules_;
  Replicas replicas_;
  Trial out_;
  uint64_t records_ = 0;        // writes to the record
  bool is_supervised_ = false;  // every process that exits is restarted
};

}  // namespace

Trial run_trial(uint64_t seed, Duration faults, const std::set<std::string>& without) {
  return Run(seed, without).run(faults);
}

}  // namespace conclave::sim::flow
