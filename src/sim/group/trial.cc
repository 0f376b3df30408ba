#include "sim/group/trial.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "sim/group/ending.h"
#include "sim/group/machines.h"

namespace conclave::sim::group {
namespace {

constexpr uint64_t kUnheldMax = 4096;  // bytes; then a process waits before it sends more

enum class Fault : uint8_t {
  kill,
  kill_machine,
  kill_all,
  start,
  stand_still,
  cut_off,
  part,
  heal,
  cell,
  cell_link,
  stream,
  clog,
  hang,
  slow_save,
  flood,
  leave,
  late_view,
  late_head,
  broken_transfer,
  reject
};
constexpr uint64_t kFaultKinds = static_cast<uint64_t>(Fault::reject) + 1;

Duration up_to(Random& random, int64_t ms) {
  return Duration::micros(static_cast<int64_t>(random.between(1, static_cast<uint64_t>(ms) * 1000)));
}

// The limits are far below the shipped ones, so that small messages reach them.
Conditions draw(Random& random) {
  Conditions out{.seed = random.u64(), .members = random.between(1, 7), .listeners = random.below(5)};
  out.world.link.latency_max = Duration::micros(50) + up_to(random, random.chance(1, 2) ? 1 : 20);
  out.world.link.datagram_loss_per_million = random.chance(1, 2) ? 0 : static_cast<uint32_t>(random.below(300'000));
  out.world.link.datagram_duplicate_per_million = 10'000;
  out.world.break_after = Duration::millis(100) + up_to(random, 2000);
  out.cell.latency_max = Duration::micros(50) + up_to(random, random.chance(1, 2) ? 5 : 150);
  out.settings.backlog_max = size_t{8} << random.between(10, 15);
  out.settings.feed.history_bytes = size_t{1} << random.between(8, 20);
  out.settings.feed.children_max = random.between(1, 4);
  if (random.chance(1, 3)) out.settings.multicast = env::Address{.host = "239.0.0.1", .port = 7500};
  out.all_in_order = random.chance(1, 2);
  return out;
}

class Run {
 public:
  Run(uint64_t seed, const std::set<std::string>& without)
      : random_(seed), machines_(draw(random_), without), world_(machines_.world()), rules_(machines_.rules()) {
    for (uint64_t fault = 0; fault < kFaultKinds; ++fault) {
      if (random_.chance(1, 2)) kinds_.push_back(static_cast<Fault>(fault));
    }
    pace_ = up_to(random_, random_.chance(1, 2) ? 300 : 2000);
    load_ = random_.between(1, 25);
    const Conditions& conditions = machines_.conditions();
    trace("{} members, {} listeners, {}{}", conditions.members, conditions.listeners,
          conditions.all_in_order ? "all in order" : "any order", conditions.settings.multicast ? ", datagrams" : "");
    rules_.on_view([this](const View& view) {
      std::string who;
      for (const auto& listed : view.members) who += fmt::format(" {}={}", listed.who.name, name_of(listed.who.id));
      trace("view {}:{}", view.number, who);
    });
  }

  Trial run(Duration faults) {
    for (size_t machine = 0; machine < machines_.size(); ++machine) machines_.start(machine);
    world_.run_until([this] { return rules_.newest().number > 0; }, Duration::seconds(10));
    const Instant end = world_.now() + faults;
    Instant strike_at = world_.now() + up_to(random_, 500);
    while (world_.now() < end && rules_.violations().empty()) {
      if (world_.now() >= strike_at) {
        if (!kinds_.empty()) strike(kinds_[random_.below(kinds_.size())]);
        strike_at = world_.now() + up_to(random_, pace_.ms() + 1);
      }
      talk();
      world_.run_for(up_to(random_, 20));
    }
    if (rules_.violations().empty()) finish();
    out_.hosts = machines_.size();
    out_.simulated = world_.now() - Instant{};
    out_.views = rules_.newest().number;
    out_.sent = rules_.sent();
    out_.deliveries = rules_.deliveries();
    out_.heard = rules_.heard();
    out_.digest = rules_.digest() ^ world_.trace_hash();
    out_.violations = rules_.violations();
    for (const check::Violation& violation : out_.violations) {
      out_.trace += fmt::format("{}: {}\n", violation.checker, violation.what);
    }
    return std::move(out_);
  }

 private:
  // --- faults

  void strike(Fault fault) {
    const size_t machine = random_.below(machines_.size());
    const size_t other = random_.below(machines_.size());
    const uint32_t host = Machines::host_of(machine);
    Process* const process = machines_.at(machine);
    const Duration time = up_to(random_, random_.chance(1, 2) ? 100 : 3000);
    ++out_.faults;
    if (process == nullptr || process->has_left()) {
      trace("{} starts", machine);
      return machines_.start(machine);
    }
    switch (fault) {
      case Fault::kill:
      case Fault::kill_machine:
        if (is_last(machine)) return;
        trace("{} is killed{}", machine, fault == Fault::kill ? "" : " with its machine");
        return machines_.kill(machine, fault == Fault::kill ? Crash::kill : Crash::power_cut);
      case Fault::kill_all:
        return end_all();
      case Fault::start:
        if (is_last(machine)) return;
        trace("{} is restarted", machine);
        return machines_.start(machine);
      case Fault::stand_still:
        trace("{} is paused for {} ms", machine, time.ms());
        return machines_.host(machine).pause_for(time);
      case Fault::cut_off:
        trace("{} is cut off from the other processes", machine);
        for (size_t one = 0; one < machines_.size(); ++one) cut(machine, one, one != machine);
        return;
      case Fault::part:
        return part();
      case Fault::heal:
        return heal();
      case Fault::cell:
        return stop_cell();
      case Fault::cell_link:
        trace("what the cell sends to {} is held back for {} ms", machine, time.ms());
        return world_.clog(Cell::kHost, host, time);
      case Fault::stream:
        trace("the streams between {} and {} break", machine, other);
        return world_.reset_connections(host, Machines::host_of(other));
      case Fault::clog:
        trace("what {} sends to {} is held back for {} ms", machine, other, time.ms());
        return world_.clog(host, Machines::host_of(other), time);
      case Fault::hang:
        trace("the service of {} {}", machine, other % 2 == 0 ? "hangs" : "runs");
        return process->hang(other % 2 == 0);
      case Fault::slow_save:
        trace("save() takes {} ms at {}", time.ms(), machine);
        return process->set_save_time(time);
      case Fault::flood:
        if (std::exchange(has_flooded_, true)) return;
        trace("{} sends most of a window", machine);
        for (int i = 0; i < 12; ++i) process->multicast(any_order(), 200'000);
        return;
      case Fault::leave:
        if (is_last(machine)) return;
        trace("{} leaves", machine);
        return process->leave();
      case Fault::late_view:
        return delay_view();
      case Fault::late_head:
        return expel_head();
      case Fault::broken_transfer:
        return break_transfer(machine);
      case Fault::reject:
        return reject(machine, other, time);
    }
  }

  bool is_last(size_t machine) { return machines_.survivors() == std::vector{machine}; }

  // Seldom: little happens until the group has restarted.
  void end_all() {
    if (!random_.chance(1, 4)) return;
    const bool in_order = random_.chance(1, 2);
    trace("all members {}", in_order ? "leave" : "are restarted");
    for (const size_t machine : machines_.survivors()) {
      if (in_order) {
        machines_.at(machine)->leave();
      } else {
        machines_.start(machine);
      }
    }
  }

  void cut(size_t a, size_t b, bool is_cut) {
    for (const auto& [from, to] : {std::pair(a, b), std::pair(b, a)}) {
      if (is_cut) {
        world_.cut(Machines::host_of(from), Machines::host_of(to));
      } else {
        world_.heal(Machines::host_of(from), Machines::host_of(to));
      }
    }
  }

  // In two, or anybody from anybody.
  void part() {
    const bool in_two = random_.chance(1, 2);
    const uint64_t side = random_.u64();
    std::string who;
    for (size_t a = 0; a < machines_.size(); ++a) {
      for (size_t b = 0; b < a; ++b) {
        const bool is_cut = in_two ? ((side >> a ^ side >> b) & 1) != 0 : random_.chance(1, 4);
        cut(a, b, is_cut);
        if (is_cut) who += fmt::format(" {}-{}", b, a);
      }
    }
    trace("the network is partitioned:{}", who);
  }

  void heal() {
    trace("the network is healed");
    world_.heal_all();
  }

  // At times for so long that the sessions expire.
  void stop_cell() {
    Host& cell = world_.host(Cell::kHost);
    if (!cell.running() || cell.paused()) return;
    const Duration time = up_to(random_, random_.chance(1, 4) ? 8000 : 2000);
    const bool is_down = random_.chance(1, 2);
    trace("the cell is {} for {} ms", is_down ? "down" : "paused", time.ms());
    if (!is_down) return cell.pause_for(time);
    cell.crash(random_.chance(1, 2) ? Crash::kill : Crash::power_cut);
    world_.scheduler().after(time, [&cell] {
      if (!cell.running()) cell.restart();
    });
  }

  // A member is paused with messages in flight. The youngest member learns late of the view without it, when the
  // listeners have restarted and ask it already.
  void delay_view() {
    const std::vector<size_t> members = machines_.survivors();
    if (members.size() < 3) return;
    const size_t youngest = std::ranges::max(members, {}, [this](size_t machine) { return place_of(machine); });
    const size_t paused = members[random_.below(members.size())];
    if (paused == youngest) return;
    trace("{} is paused, {} hears late from the cell, and the listeners will restart", paused, youngest);
    machines_.host(paused).pause_for(Duration::seconds(1));
    world_.clog(Cell::kHost, Machines::host_of(youngest), Duration::millis(1'400));
    for (const size_t machine : members) machines_.at(machine)->multicast(Order::safe, 10);
    for (size_t machine = machines_.conditions().members; machine < machines_.size(); ++machine)
      machines_.kill(machine);
    world_.run_for(Duration::millis(800));
    for (size_t machine = machines_.conditions().members; machine < machines_.size(); ++machine)
      machines_.start(machine);
  }

  // The head is expelled while it is paused, and sends again before anybody has heard of the new view.
  void expel_head() {
    const std::vector<size_t> members = machines_.survivors();
    if (members.empty()) return;
    const size_t head = std::ranges::min(members, {}, [this](size_t machine) { return place_of(machine); });
    trace("{} is paused, and all members hear late from the cell", head);
    machines_.host(head).pause_for(Duration::millis(700));
    machines_.at(head)->multicast(Order::safe, 10);
    for (const size_t machine : members) world_.clog(Cell::kHost, Machines::host_of(machine), Duration::seconds(1));
    world_.run_for(Duration::millis(800));
  }

  // A new process loses its streams while it waits for the state, and asks again.
  void break_transfer(size_t machine) {
    if (is_last(machine)) return;
    trace("save() takes 500 ms everywhere; {} is restarted, and its streams will break", machine);
    for (const size_t member : machines_.survivors()) machines_.at(member)->set_save_time(Duration::millis(500));
    machines_.start(machine);
    world_.scheduler().after(up_to(random_, 600), [this, machine] {
      for (size_t other = 0; other < machines_.size(); ++other) {
        world_.reset_connections(Machines::host_of(machine), Machines::host_of(other));
      }
    });
  }

  size_t place_of(size_t machine) { return rules_.newest().place(machines_.at(machine)->id()).value_or(0); }

  // One process, or every other one, is made to believe that this one has ended.
  void reject(size_t machine, size_t one, Duration time) {
    const bool by_all = random_.chance(1, 2);
    trace("connections of {} to {} are refused for {} ms", by_all ? "all" : std::to_string(one), machine, time.ms());
    for (size_t from = 0; from < machines_.size(); ++from) {
      if (from != machine && (by_all || from == one)) machines_.reject(from, machine);
    }
    world_.scheduler().after(time, [this] { machines_.accept_all(); });
  }

  void finish() {
    heal();
    machines_.accept_all();
    Host& cell = world_.host(Cell::kHost);
    cell.end_faults();
    if (!cell.running()) cell.restart();
    for (size_t machine = 0; machine < machines_.size(); ++machine) {
      machines_.host(machine).end_faults();
      if (Process* const process = machines_.at(machine)) {
        process->hang(false);
        process->set_save_time({});
      } else if (random_.chance(1, 2)) {
        machines_.start(machine);
      }
    }
    trace("no more faults");
    const Instant began = world_.now();
    Ending ending(machines_, random_, [this](const std::string& line) { trace("{}", line); });
    const bool has_settled = ending.settle();
    out_.settled = world_.now() - began;
    if (has_settled) ending.check();
  }

  // --- what programs do

  Order any_order() {
    return static_cast<Order>(machines_.conditions().all_in_order ? random_.between(2, 3) : random_.below(4));
  }

  void talk() {
    if (!random_.chance(load_, 50)) return;
    const size_t machine = random_.below(machines_.conditions().members);
    const auto* const member = machines_.member(machine);
    if (member == nullptr || member->unheld_bytes() > kUnheldMax || machines_.host(machine).paused()) return;
    for (uint64_t i = random_.between(1, 4); i > 0; --i) {
      const Order order = any_order();
      machines_.at(machine)->multicast(order, random_.below(random_.chance(1, 50) ? 3000 : 40));
    }
  }

  template <class... Args>
  void trace(fmt::format_string<Args...> text, Args&&... args) {
    out_.trace += fmt::format("{:7.1f} ms  {}\n", static_cast<double>(world_.now().us) / 1000,
                              fmt::format(text, std::forward<Args>(args)...));
  }

  Random random_;
  Trial out_;
  Machines machines_;
  World& world_;
  Rules& rules_;
  std::vector<Fault> kinds_;
  Duration pace_;
  uint64_t load_ = 0;
  bool has_flooded_ = false;  // once is enough, and costs as much as the rest of the trial
};

}  // namespace

Trial run_trial(uint64_t seed, Duration faults, const std::set<std::string>& without) {
  return Run(seed, without).run(faults);
}

}  // namespace conclave::sim::group
