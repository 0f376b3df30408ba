#include "sim/cluster/run.h"

#include <algorithm>
#include <fmt/format.h>
#include <vector>

#include "frontend/chubby/server.h"
#include "replica/replica.h"
#include "sim/cluster/cell.h"
#include "sim/cluster/clients/client_program.h"
#include "sim/cluster/delay_checks.h"
#include "sim/cluster/disaster/archiver.h"
#include "sim/cluster/disaster/disaster.h"
#include "sim/cluster/keys/crowd.h"
#include "sim/cluster/links/catch_up_checks.h"
#include "sim/cluster/lock_waits.h"
#include "sim/cluster/repair/health_checks.h"
#include "sim/cluster/repair/readiness_checks.h"
#include "sim/cluster/repair/supervisor.h"
#include "sim/cluster/resource_checks.h"
#include "sim/cluster/transactions/transaction_run.h"
#include "sim/cluster/witness_checks.h"

namespace conclave::sim {
namespace {

constexpr Duration kStep = Duration::millis(50);           // how often conditions and findings are looked at
constexpr Duration kFirstElection = Duration::seconds(2);  // duels included

class Run {
 public:
  Run(const Plan& plan, RunOptions options, const Heritage& heritage = {})
      : plan_(plan),
        options_(std::move(options)),
        findings_(options_.without),
        points_(static_cast<uint64_t>(plan.seed)),
        cell_(plan, findings_, heritage),
        nemesis_(cell_, points_),
        delays_(cell_, nemesis_),
        resources_(cell_),
        lock_waits_(cell_),
        archiver_(cell_, nemesis_.atlas()) {}

  RunResult execute() {
    if (options_.listener) cell_.world().trace().listen(options_.listener);
    if (options_.observer != nullptr) options_.observer->watch(cell_);
    if (plan_.repair_after > Duration{0}) repair_.emplace(cell_);
    if (keys_ != nullptr) keys_->start(findings_);
    cell_.start_all();
    for (uint32_t number = 0; number < cell_.clients(); ++number) cell_.start_client(number);
    cell_.lock_crowd().start_all();
    nemesis_.schedule(plan_.faults);
    if (plan_.steady) {
      cell_.world().scheduler().after(kFirstElection, [this] { cell_.engine_checks().keep_master(true); });
    }
    run_until(
        [this] {
          cell_.lock_crowd().maybe_strike();
          delays_.observe();
          health_.observe();
          readiness_.observe();
          catch_ups_.observe();
          return false;
        },
        plan_.safety);
    cell_.engine_checks().keep_master(false);
    if (plan_.disaster_at > Duration{0} || nemesis_.cell_is_lost()) return verdict();
    if (!findings_.any()) settle_core();
    if (!findings_.any()) settle_whole();
    if (!findings_.any() && liveness_.empty()) settle_to_rest();
    return verdict();
  }

  Cell& cell() { return cell_; }
  Nemesis& nemesis() { return nemesis_; }
  Archiver& archiver() { return archiver_; }

 private:
  // Until `reached`, at most `limit`; also ends when something was found. True: reached.
  template <class Reached>
  bool run_until(Reached reached, Duration limit) {
    const Instant end = cell_.world().now() + limit;
    while (!findings_.any()) {
      if (reached()) return true;
      const Instant now = cell_.world().now();
      if (now >= end) return false;
      run_for(std::min(kStep, end - now));
      cell_.digest_checks().observe();
      resources_.observe();
      lock_waits_.observe();
      if (clocks_are_steady_) check_trusted_sessions();
      check_witnesses(cell_);
      if (repair_) repair_->observe();
      if (keys_ != nullptr) keys_->observe(cell_.master().has_value());
      if (clocks_are_steady_) cell_.lock_crowd().check_leases(cell_.log().ended_lock_sessions());
    }
    return false;
  }

  // A ZooKeeper client stays connected until its connection closes or its read timeout passes. A program such as a
  // leader latch works for that long, so the session must not have expired.
  void check_trusted_sessions() {
    for (uint32_t number = 0; number < cell_.clients(); ++number) {
      if (!cell_.client_host(number).running()) continue;
      const SessionId session = cell_.client(number).trusted_session();
      if (!cell_.log().has_ended(session)) continue;
      findings_.add("expiry",
                    fmt::format("session {:#x} has expired, and client {} is still connected", session.value, number));
    }
  }

  void run_for(Duration time) {
    if (!nemesis_.watches()) return cell_.world().run_for(time);
    cell_.world().run_until(
        [this] {
          nemesis_.watch();
          return false;
        },
        time);
  }

  // How many of these, from the first on, hold every majority that the cell may need; all of these if they do not.
  size_t least_of(const std::vector<ReplicaId>& replicas) {
    if (!plan_.founded && cell_.engine_checks().committed() == Index()) return replicas.size();  // all have to meet
    consensus::ReplicaSet set;
    for (size_t n = 0; n < replicas.size(); ++n) {
      if (nemesis_.decide(set)) return n;
      set.set(replicas[n].value);
    }
    return replicas.size();
  }

  // The faults end, but those outside of a random majority of the intact voters stay down.
  void settle_core() {
    nemesis_.stop();
    Random random(static_cast<uint64_t>(plan_.seed) ^ 0xC04E);
    std::vector<ReplicaId> candidates;
    for (const ReplicaId id : cell_.replicas()) {
      const bool may_vote = std::ranges::any_of(nemesis_.memberships_needed(),
                                                [&](const auto& membership) { return cell_.has_vote(id, membership); });
      if (may_vote && nemesis_.atlas().intact(id)) candidates.push_back(id);
    }
    for (size_t i = candidates.size(); i > 1; --i) std::swap(candidates[i - 1], candidates[random.below(i)]);
    candidates.resize(random.between(least_of(candidates), candidates.size()));
    if (repair_) candidates = cell_.replicas();  // the master may be about to change the voters
    for (const ReplicaId id : cell_.replicas()) {
      const bool in_core = std::ranges::find(candidates, id) != candidates.end();
      if (!in_core) nemesis_.hold_down(id);
    }
    nemesis_.let_run(candidates);
    start_clients();
    if (!demand_progress()) return;
    healthy_.emplace_back(cell_.world().now(), cell_.world().now());
  }

  void settle_whole() {
    nemesis_.let_run(cell_.replicas());
    for (uint32_t number = 0; number < cell_.clients(); ++number) cell_.client(number).stop_asking();
    cell_.lock_crowd().stop_asking();
    if (keys_ != nullptr) keys_->stop_writing();
    const bool agreed = run_until([this] { return quiet() && alike(); }, plan_.settle_bound * 2);
    if (!agreed && !findings_.any()) not_live(fmt::format("the replicas do not agree in time\n{}", describe()));
    if (!healthy_.empty()) healthy_.back().second = cell_.world().now();
  }

  // The clients close their sessions; those that died without are over by their time-outs.
  void settle_to_rest() {
    for (uint32_t number = 0; number < cell_.clients(); ++number) cell_.client(number).leave();
    cell_.lock_crowd().leave();
    check::Violations left;
    std::string left_of_keys;
    const auto at_rest = [&] {
      if (keys_ != nullptr) left_of_keys = keys_->settle();
      if (!left_of_keys.empty()) return false;
      for (uint32_t number = 0; number < cell_.clients(); ++number) {
        if (!cell_.client(number).gone()) return false;
      }
      if (!cell_.lock_crowd().gone()) return false;
      if (!alike()) return false;
      left = resources_.left(members());
      return left.empty();
    };
    const Duration longest = std::max(plan_.session_timeout, plan_.lock_lease + plan_.lock_grace);
    const bool rests = run_until(at_rest, longest + plan_.settle_bound);
    if (!healthy_.empty()) healthy_.back().second = cell_.world().now();
    if (rests || findings_.any()) return;
    if (left.empty()) not_live(fmt::format("the cell does not come to rest in time\n{}{}", left_of_keys, describe()));
    for (const check::Violation& found : left) findings_.add(found.checker, found.what);
  }

  // Those that can run.
  std::vector<ReplicaId> members() {
    std::vector<ReplicaId> out;
    for (const ReplicaId id : cell_.replicas()) {
      if (!nemesis_.given_up(id) && cell_.membership().find(id)) out.push_back(id);
    }
    return out;
  }

  void start_clients() {
    for (uint32_t number = 0; number < cell_.clients(); ++number) {
      if (!cell_.client_host(number).running()) cell_.start_client(number);
    }
    cell_.lock_crowd().end_faults(/*members_have_changed=*/cell_.membership().version > 1);
    if (keys_ != nullptr) keys_->end_faults();
  }

  // Of the clients of the lock service and of the etcd v3 API, in words.
  std::string others_without_progress(Instant from) {
    return cell_.lock_crowd().without_progress_since(from) +
           (keys_ != nullptr ? keys_->without_progress_since(from) : "");
  }

  // Every client is answered something that needs the master, asked for from now on.
  bool demand_progress() {
    const Instant from = cell_.world().now();
    for (uint32_t number = 0; number < cell_.clients(); ++number) cell_.client(number).start_probing();
    cell_.lock_crowd().start_probing();
    const auto progressed = [&](uint32_t number) { return cell_.client(number).last_progress() >= from; };
    const auto all_progressed = [&] {
      for (uint32_t number = 0; number < cell_.clients(); ++number) {
        if (!progressed(number)) return false;
      }
      return cell_.master().has_value() && others_without_progress(from).empty();
    };
    // A majority with a witness may have to wait for another replica, and then has to say so.
    const auto excused = [&] { return !waited_ && waits_for_full_replica(cell_) && witness_says_why(cell_); };
    const bool reached = run_until([&] { return all_progressed() || excused(); }, plan_.settle_bound);
    if (reached && !all_progressed()) {
      waited_ = true;
      nemesis_.let_run(cell_.replicas());
      return demand_progress();
    }
    if (reached || findings_.any()) return !findings_.any();
    std::string waiting;
    for (uint32_t number = 0; number < cell_.clients(); ++number) {
      if (!progressed(number)) waiting += fmt::format(" {}", number);
    }
    waiting += others_without_progress(from);
    not_live(fmt::format("the cell answers no write of clients{} within {} after the faults\n{}", waiting,
                         to_text(plan_.settle_bound), describe()));
    return false;
  }

  bool quiet() {
    for (uint32_t number = 0; number < cell_.clients(); ++number) {
      if (cell_.client(number).under_way() > 0) return false;
    }
    return cell_.lock_crowd().quiet();
  }

  // Every member that can run does, has repaired its damage, and is where the log is; no change is under way.
  bool alike() {
    if (cell_.membership().joint() || (repair_ && !repair_->is_cell_whole())) return false;
    for (const ReplicaId id : members()) {
      if (!cell_.up(id)) return false;
      const replica::Replica& replica = cell_.at(id);
      if (cell_.is_witness(id)) {
        const replica::Status status = replica.status();
        if (status.master == ReplicaId() || status.applied != cell_.engine_checks().committed()) return false;
      } else if (!replica.serving() || replica.state().last_zxid() != cell_.log().last()) {
        return false;
      }
      if (replica.status().damaged > 0) return false;
      if (cell_.digest_checks().has_to_heal(id)) return false;
    }
    return cell_.master().has_value();
  }

  std::string describe() {
    std::string text = "  membership " + consensus::to_string(cell_.membership()) + "\n";
    for (const ReplicaId id : cell_.replicas()) {
      text += fmt::format("  replica {}: ", id.value);
      if (!cell_.up(id)) {
        const auto exit = cell_.exited(id);
        text += exit ? fmt::format("ended: {}\n", exit->error.message) : "not running\n";
        continue;
      }
      const replica::Status status = cell_.at(id).status();
      text += fmt::format("role {} master {} ballot {} applied {} committed {} last {} damaged {}\n",
                          static_cast<int>(cell_.at(id).role().role), status.master.value, status.ballot,
                          status.applied.value, status.committed.value, status.last.value, status.damaged);
      if (cell_.digest_checks().has_to_heal(id))
        text += fmt::format("    its state is wrong: {}\n", status.digests.waits_for);
    }
    if (const auto master = cell_.master(); master && cell_.lock_service(*master) != nullptr) {
      const auto figures = cell_.lock_service(*master)->figures().master;
      const auto replica = cell_.at(*master).figures();
      text += fmt::format(
          "  lock service: sessions {} connected {} handles {} cached {} closed {} held {} waiters {} notices {} calls "
          "{} "
          "fail-overs pending {}; held by the proposer {}, backlog {}, in flight {}, unconfirmed {}; forwarded {}\n",
          figures.sessions, figures.connected, figures.handles, figures.cached_names, figures.closed_names,
          figures.held_changes, figures.lock_waiters, figures.notices, figures.calls, figures.fail_overs_pending,
          replica.proposer.held, replica.proposer.backlog, replica.proposer.in_flight, replica.proposer.unconfirmed,
          replica.forwarder.outstanding);
    }
    if (const auto master = cell_.master(); master && plan_.lock_clients > 0) {
      for (const auto& [path, lock] : cell_.at(*master).state().locks()) {
        for (const state::LockPlace& place : lock.places()) {
          text +=
              fmt::format("  lock {}: session {:#x} handle {} exclusive {} lost {}\n", path, place.holder.session.value,
                          place.holder.handle, place.mode == state::LockMode::exclusive, place.lost);
        }
      }
    }
    return text + cell_.lock_crowd().describe();
  }

  void not_live(std::string what) { liveness_.push_back({.checker = "liveness", .what = std::move(what)}); }

  RunResult verdict() {
    archiver_.finish();
    RunResult result;
    result.figures = figures();
    for (uint32_t number = 0; number < cell_.clients(); ++number) {
      if (cell_.client_host(number).running()) cell_.client(number).note_contact();
    }
    cell_.log().leave_out(cell_.lock_crowd().strangers());
    cell_.log().leave_out(readiness_.sessions());
    const check::History history = cell_.recorder().with(cell_.log(), healthy_);
    if (options_.on_history) options_.on_history(history);
    result.violations = findings_.list();
    judge(history, plan_, &result);
    conclude(std::move(liveness_), findings_.without(), &result);
    result.trace_hash = cell_.world().trace_hash();
    if (options_.observer != nullptr) options_.observer->finish();
    return result;
  }

  RunFigures figures() {
    RunFigures figures = figures_of(cell_, nemesis_);
    figures.simulated = cell_.world().now() - Instant{0};
    figures.events = cell_.world().scheduler().events_run();
    figures.most = resources_.most();
    figures.points = points_.counts();
    figures.witness_waits = waited_ ? 1 : 0;
    archiver_.count(&figures);
    return figures;
  }

  const Plan& plan_;
  // A master whose clock jumps tells clients that it has held their KeepAlives for longer than it has.
  const bool clocks_are_steady_ =
      std::ranges::find(plan_.faults, FaultKind::clock_jump, &Fault::kind) == plan_.faults.end();
  RunOptions options_;
  Findings findings_;
  FaultPoints points_;
  std::optional<RepairSupervisor> repair_;  // outlives the replicas
  Cell cell_;
  KeyCrowd* const keys_ = cell_.key_crowd();
  Nemesis nemesis_;
  DelayChecks delays_;
  HealthChecks health_{cell_, nemesis_};
  ReadinessChecks readiness_{cell_};
  CatchUpChecks catch_ups_{cell_};
  ResourceChecks resources_;
  LockWaits lock_waits_;
  Archiver archiver_;
  bool waited_ = false;  // for a full replica outside of the core, which was started then
  check::Violations liveness_;
  std::vector<std::pair<Instant, Instant>> healthy_;
};

// Two incarnations of one cell, and what lies between them.
RunResult run_through_disaster(const Plan& plan, const RunOptions& options) {
  const Plan before = Disaster::before(plan);
  Run first(before, options);
  Disaster disaster(plan, first.cell(), first.nemesis(), first.archiver());
  RunResult result = first.execute();
  if (result.verdict != Verdict::passed) return result;
  if (const std::optional<Heritage> heritage = disaster.strike()) {
    const Plan after = disaster.after();
    Run second(after, options, *heritage);
    RunResult next = second.execute();
    if (next.verdict == Verdict::passed) disaster.check_former_clients();
    const bool restored = plan.backup_at > Duration{0} || plan.archive_every > Duration{0};
    ++(restored ? next.figures.restored : next.figures.recovered);
    add(next.figures, result.figures);
    result = std::move(next);
  }
  const check::Violations& found = first.cell().findings().list();
  if (!found.empty()) result.verdict = Verdict::unsafe;
  result.violations.insert(result.violations.end(), found.begin(), found.end());
  result.figures.simulated = first.cell().world().now() - Instant{0};
  result.figures.events = first.cell().world().scheduler().events_run();
  result.trace_hash = first.cell().world().trace_hash();
  return result;
}

}  // namespace

RunResult run(const Plan& plan, RunOptions options) {
  if (plan.disaster_at > Duration{0}) return run_through_disaster(plan, options);
  if (plan.databases > 0) return run_transactions(plan, options);
  return Run(plan, std::move(options)).execute();
}

}  // namespace conclave::sim
