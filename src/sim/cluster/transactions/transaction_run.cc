#include "sim/cluster/transactions/transaction_run.h"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <utility>
#include <vector>

#include "sim/cluster/cell.h"
#include "sim/cluster/faults/nemesis.h"
#include "sim/cluster/resource_checks.h"
#include "sim/cluster/transactions/bank.h"

namespace conclave::sim {
namespace {

constexpr Duration kLook = Duration::millis(50);  // how often conditions and findings are looked at

// One of the cells, and what happens to it.
struct TestedCell {
  TestedCell(Plan of_cell, Findings& findings, const Heritage& heritage)
      : plan(std::move(of_cell)),
        points(static_cast<uint64_t>(plan.seed) + heritage.replicas_before),
        cell(plan, findings, heritage),
        nemesis(cell, points),
        resources(cell) {}

  const Plan plan;
  FaultPoints points;
  Cell cell;
  Nemesis nemesis;
  ResourceChecks resources;
};

class TransactionRun {
 public:
  TransactionRun(const Plan& plan, const RunOptions& options)
      : plan_(plan),
        observer_(options.observer),
        findings_(options.without),
        random_(static_cast<uint64_t>(plan.seed) ^ 0x7A45) {
    for (int64_t number = 0; number < plan.cells; ++number) cells_.push_back(make_cell(number));
    std::vector<std::vector<env::Address>> cells;
    for (const auto& tested : cells_) {
      cells.emplace_back();
      for (const ReplicaId id : tested->cell.replicas())
        cells.back().push_back(World::address(id.value, Cell::kLockPort));
    }
    bank_ = std::make_unique<Bank>(world(), plan_, std::move(cells), cells_.back()->cell.clients_end(), findings_);
    if (options.listener) world().trace().listen(options.listener);
    for (const auto& tested : cells_) {
      if (observer_ != nullptr) observer_->watch(tested->cell);
    }
  }

  // Processes go while all that they refer to is there, and the first cell, which has the world, last.
  ~TransactionRun() {
    bank_->crash_all();
    for (const auto& tested : cells_)
      for (const ReplicaId id : tested->cell.replicas()) world().host(id).crash(Crash::kill);
    world().scheduler().clear();
    while (!cells_.empty()) cells_.pop_back();
  }
  TransactionRun(const TransactionRun&) = delete;
  TransactionRun& operator=(const TransactionRun&) = delete;

  RunResult execute() {
    for (const auto& tested : cells_) {
      tested->cell.start_all();
      for (uint32_t number = 0; number < tested->cell.clients(); ++number) tested->cell.start_client(number);
      tested->cell.lock_crowd().start_all();
      tested->nemesis.schedule(tested->plan.faults);
    }
    for (const Fault& fault : plan_.faults) {
      if (!fault.target.is_site()) continue;
      world().scheduler().after(fault.at, [this, fault] {
        if (!bank_->strike(fault)) ++left_out_;
      });
    }
    bank_->tend();
    run_until(
        [this] {
          for (const auto& tested : cells_) tested->cell.lock_crowd().maybe_strike();
          return false;
        },
        plan_.safety);
    if (!findings_.any()) settle_without_some();
    if (!findings_.any() && liveness_.empty()) settle_whole();
    return verdict();
  }

 private:
  World& world() { return cells_.front()->cell.world(); }

  std::unique_ptr<TestedCell> make_cell(int64_t number) {
    Plan plan = plan_;
    std::erase_if(plan.faults, [&](const Fault& fault) { return fault.target.is_site() || cell_of(fault) != number; });
    const auto before = static_cast<uint8_t>(number * Cell::kReplicasMax);
    if (number == 0) return std::make_unique<TestedCell>(std::move(plan), findings_, Heritage{});
    return std::make_unique<TestedCell>(std::move(plan), findings_,
                                        Heritage{.world = &world(),
                                                 .first_client = cells_.back()->cell.clients_end(),
                                                 .cell = CellId(static_cast<uint64_t>(number)),
                                                 .replicas_before = before});
  }

  // That of the replica which it names; else it follows from its choice.
  int64_t cell_of(const Fault& fault) const {
    const uint8_t who = fault.target.who;
    const bool named = who != Target::kAny && who < Target::kDatabase;
    return named ? (who - 1) / Cell::kReplicasMax
                 : static_cast<int64_t>((fault.choice >> 32) % static_cast<uint64_t>(plan_.cells));
  }

  // Until `reached`, at most `limit`; also ends when something was found. True: reached.
  template <class Reached>
  bool run_until(Reached reached, Duration limit) {
    const Instant end = world().now() + limit;
    while (!findings_.any()) {
      if (reached()) return true;
      const Instant now = world().now();
      if (now >= end) return false;
      run_for(std::min(kLook, end - now));
      bank_->tend();
      for (const auto& tested : cells_) tested->resources.observe();
    }
    return false;
  }

  void run_for(Duration time) {
    const auto watches = [](const auto& tested) { return tested->nemesis.watches(); };
    if (std::ranges::none_of(cells_, watches)) return world().run_for(time);
    world().run_until(
        [this] {
          for (const auto& tested : cells_) tested->nemesis.watch();
          return false;
        },
        time);
  }

  void settle_without_some() {
    for (const auto& tested : cells_) {
      tested->nemesis.stop();
      hold_down_some(*tested);
    }
    bank_->end_faults(random_);
    std::string waiting;
    const auto ended = [&] { return (waiting = bank_->waiting()).empty(); };
    if (run_until(ended, plan_.settle_bound) || findings_.any()) return;
    not_live(
        fmt::format("branches have not ended within {} after the faults\n{}", to_text(plan_.settle_bound), waiting));
  }

  // What is left can decide.
  void hold_down_some(TestedCell& tested) {
    std::vector<ReplicaId> ids = tested.cell.replicas();
    for (size_t i = ids.size(); i > 1; --i) std::swap(ids[i - 1], ids[random_.below(i)]);
    consensus::ReplicaSet up;
    for (const ReplicaId id : ids) up.set(id.value);
    std::vector<ReplicaId> run;
    const uint64_t most = random_.below(ids.size() + 1);
    for (size_t i = 0; i < ids.size(); ++i) {
      if (i < most && tested.nemesis.decide_without_witnesses(consensus::ReplicaSet(up).reset(ids[i].value))) {
        up.reset(ids[i].value);
        tested.nemesis.hold_down(ids[i]);
      } else {
        run.push_back(ids[i]);
      }
    }
    tested.nemesis.let_run(run);
  }

  void settle_whole() {
    for (const auto& tested : cells_) tested->nemesis.let_run(tested->cell.replicas());
    bank_->let_all_run();
    std::string waiting;
    const auto finished = [&] { return (waiting = bank_->unfinished() + bank_->waiting()).empty(); };
    if (run_until(finished, plan_.settle_bound)) return bank_->check_balances();
    if (findings_.any()) return;
    not_live(fmt::format("transactions are not finished within {} although all are there\n{}",
                         to_text(plan_.settle_bound), waiting));
  }

  void not_live(std::string what) { liveness_.push_back({.checker = "liveness", .what = std::move(what)}); }

  RunResult verdict() {
    RunResult result;
    result.violations = findings_.list();
    for (const auto& tested : cells_) {
      RunFigures figures = figures_of(tested->cell, tested->nemesis);
      figures.most = tested->resources.most();
      figures.points = tested->points.counts();
      add(result.figures, figures);
      judge(tested->cell.recorder().with(tested->cell.log(), {}), plan_, &result);
    }
    result.figures.simulated = world().now() - Instant{0};
    result.figures.events = world().scheduler().events_run();
    result.figures.transfers = bank_->oracle().figures();
    result.figures.sites_struck = bank_->struck();
    result.figures.faults_left_out += left_out_;
    conclude(std::move(liveness_), findings_.without(), &result);
    result.trace_hash = world().trace_hash();
    if (observer_ != nullptr) observer_->finish();
    return result;
  }

  const Plan& plan_;
  CellObserver* const observer_;
  Findings findings_;
  Random random_;
  std::vector<std::unique_ptr<TestedCell>> cells_;
  std::unique_ptr<Bank> bank_;
  check::Violations liveness_;
  uint64_t left_out_ = 0;
};

}  // namespace

RunResult run_transactions(const Plan& plan, const RunOptions& options) {
  return TransactionRun(plan, options).execute();
}

}  // namespace conclave::sim
