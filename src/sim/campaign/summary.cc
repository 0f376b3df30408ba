#include "sim/campaign/summary.h"

#include <algorithm>
#include <fmt/format.h>
#include <numeric>
#include <utility>

#include "base/probe.h"

namespace conclave::cli {
namespace {

uint64_t sum(const std::array<uint64_t, sim::kPhases>& phases) {
  return std::accumulate(phases.begin(), phases.end(), uint64_t{0});
}

}  // namespace

void Summary::add(const SeedReport& report) {
  ++seeds_;
  ++endings_[report.ending];
  if (report.repeated) ++repeated_;
  core_us_ += report.core_us;
  sim::add(total_, report.figures);
  for (const auto& [probe, hits] : report.probes) probes_[probe] += hits;
}

uint64_t Summary::count(Ending ending) const {
  const auto found = endings_.find(ending);
  return found == endings_.end() ? 0 : found->second;
}

uint64_t Summary::failed() const {
  return seeds_ - count(Ending::passed);
}

size_t Summary::fault_kinds_struck() const {
  return static_cast<size_t>(std::ranges::count_if(total_.struck, [](const auto& phases) { return sum(phases) > 0; }));
}

std::vector<std::string> Summary::probes_never_reached() const {
  std::vector<std::string> names;
  for (const auto& [name, hits] : Probe::all()) {
    const auto reached = probes_.find(name);
    if (reached == probes_.end() || reached->second == 0) names.push_back(name);
  }
  return names;
}

std::string Summary::matrix() const {
  std::string text = fmt::format("{:<20}", "faults by phase");
  for (size_t phase = 0; phase < sim::kPhases; ++phase) {
    text += fmt::format(" {:>13}", sim::name_of(static_cast<sim::Phase>(phase)));
  }
  text += "\n";
  size_t cells = 0;
  size_t hit = 0;
  for (const sim::FaultType& type : sim::fault_types()) {
    const auto& phases = total_.struck[static_cast<size_t>(type.kind)];
    text += fmt::format("{:<20}", type.name);
    for (const uint64_t count : phases) {
      text += fmt::format(" {:>13}", count);
      ++cells;
      if (count > 0) ++hit;
    }
    text += "\n";
  }
  return text + fmt::format("{} of {} pairs of fault and phase hit\n", hit, cells);
}

void Summary::visit_most(const std::function<void(std::string_view, uint64_t)>& visit) const {
  for (size_t i = 0; i < sim::check::kResources; ++i) {
    visit(sim::check::name_of(static_cast<sim::check::Resource>(i)), total_.most[i]);
  }
}

std::string Summary::text(double wall_seconds) const {
  const double simulated_seconds = static_cast<double>(total_.simulated.us) / 1e6;
  std::string out = matrix() + "\n";
  out += "fault points        passed        fired\n";
  for (const auto& [point, count] : total_.points) {
    out += fmt::format("{:<20} {:>10} {:>10}\n", point, count.passed, count.fired);
  }
  const auto never = probes_never_reached();
  out += fmt::format("\ncode probes: {} of {} reached", Probe::all().size() - never.size(), Probe::all().size());
  for (size_t i = 0; i < never.size(); ++i) out += fmt::format("{}{}", i == 0 ? "; never: " : ", ", never[i]);
  out += fmt::format(
      "\n\nseeds {}: passed {}, unsafe {}, no liveness {}, not deterministic {}, crashed {}, hung {}; {} run twice\n"
      "simulated {:.1f} hours in {:.0f} s ({:.0f} core-seconds): {:.0f} simulated seconds a core-second, {:.1f} "
      "seeds/s\n"
      "{} kinds of faults struck, {} faults left out\n"
      "operations {}, answered {}; judged by the linear checker {}, order-blind {} (given up {}); watch events {}\n"
      "transactions {}, skipped by primary order {}; masters {}; memberships {}; recoveries from disk {}\n"
      "engine steps checked {}, digests compared {}, events {}\n",
      seeds_, count(Ending::passed), count(Ending::unsafe), count(Ending::no_liveness),
      count(Ending::not_deterministic), count(Ending::crashed), count(Ending::hung), repeated_, simulated_hours(),
      wall_seconds, core_seconds(), core_us_ > 0 ? simulated_seconds / core_seconds() : 0.0,
      wall_seconds > 0 ? static_cast<double>(seeds_) / wall_seconds : 0.0, fault_kinds_struck(), total_.faults_left_out,
      total_.operations, total_.answered, total_.linear_checked, total_.order_blind_checked,
      total_.order_blind_given_up, total_.watch_events, total_.transactions, total_.skipped_by_primary_order,
      total_.masters, total_.memberships, total_.recoveries, total_.engine_steps, total_.digests_compared,
      total_.events);
  if (total_.restored + total_.recovered > 0) {
    out += fmt::format("cells made from a backup {}, from the disk of a last replica {}\n", total_.restored,
                       total_.recovered);
  }
  if (total_.archive_restores > 0) {
    out += fmt::format("archives: points restored {}, gaps {}, updates ended by a crash or a disk error {}\n",
                       total_.archive_restores, total_.archive_gaps, total_.archiver_faults);
  }
  if (const sim::KeyFigures& keys = total_.keys; keys.answers > 0) {
    out +=
        fmt::format("etcd v3 API: answers {}, events {}, messages of progress {}; watches resumed {}, compacted {}\n",
                    keys.answers, keys.events, keys.progress, keys.resumed, keys.compacted);
  }
  if (total_.witnesses > 0) {
    out += fmt::format("witnesses {}; majorities with one that had to wait for another replica {}\n", total_.witnesses,
                       total_.witness_waits);
  }
  if (const auto& transfers = total_.transfers; transfers.begun > 0) {
    out += fmt::format(
        "transactions over several databases: begun {}, committed {}, aborted {}; readings of all accounts {}; faults "
        "of "
        "databases and coordinators {}\n",
        transfers.begun, transfers.committed, transfers.aborted, transfers.readings, total_.sites_struck);
  }
  if (const sim::LockFigures& locks = total_.locks; locks.files_judged > 0) {
    out += fmt::format(
        "lock service: grants {}; reads, writes and deletions of files judged {}, cached reads {}; fail-overs of "
        "sessions {}, leases by datagram {}, jeopardies {}, expired {}; calls sent again {}; writes under a verified "
        "lock {}, refused {}; lost without {}\n"
        "new masters killed at each of the nine steps of a fail-over: {}\n",
        locks.grants, locks.files_judged, locks.cached_reads, locks.fail_overs_seen, locks.datagram_leases,
        locks.jeopardies, locks.expired, locks.calls_sent_again, locks.guarded_writes, locks.guarded_refused,
        locks.unguarded_lost, fmt::join(total_.killed_at_steps, " "));
  }
  out += "a replica held at most:";
  std::string_view separator = " ";
  visit_most([&](std::string_view name, uint64_t amount) {
    if (amount > 0) out += fmt::format("{}{} {}", std::exchange(separator, ", "), name, amount);
  });
  out += "\n";
  return out;
}

std::string Summary::json(double wall_seconds) const {
  std::string most;
  visit_most([&](std::string_view name, uint64_t amount) {
    std::string key(name);
    std::ranges::replace(key, ' ', '_');
    most += fmt::format(R"({}"{}": {})", most.empty() ? "" : ", ", key, amount);
  });
  return fmt::format(
      R"({{"seeds": {}, "failed": {}, "unsafe": {}, "no_liveness": {}, "not_deterministic": {}, "crashed": {}, )"
      R"("hung": {}, "repeated": {}, "simulated_hours": {:.3f}, "wall_seconds": {:.1f}, "core_seconds": {:.1f}, )"
      R"("fault_kinds": {}, "operations": {}, "answered": {}, "linear_checked": {}, "order_blind_checked": {}, )"
      R"("order_blind_given_up": {}, "watch_events": {}, "transactions": {}, "recoveries": {}, "masters": {}, )"
      R"("memberships": {}, "restored": {}, "recovered": {}, )"
      R"("transfers_committed": {}, "transfers_aborted": {}, "readings_of_all": {}, "sites_struck": {}, )"
      R"("grants": {}, "files_judged": {}, "cached_reads": {}, "fail_overs_seen": {}, "datagram_leases": {}, )"
      R"("jeopardies": {}, )"
      R"("guarded_writes": {}, "guarded_refused": {}, "unguarded_lost": {}, "killed_at_least_at_each_step": {}, )"
      R"("key_answers": {}, "key_events": {}, "key_progress": {}, "watches_resumed": {}, "watches_compacted": {}, )"
      R"("engine_steps": {}, "digests_compared": {}, "probes": {}, "probes_never_reached": {}, )"
      R"("archive_restores": {}, "archive_gaps": {}, "archiver_faults": {}, )"
      R"("at_most": {{{}}}}})",
      seeds_, failed(), count(Ending::unsafe), count(Ending::no_liveness), count(Ending::not_deterministic),
      count(Ending::crashed), count(Ending::hung), repeated_, simulated_hours(), wall_seconds, core_seconds(),
      fault_kinds_struck(), total_.operations, total_.answered, total_.linear_checked, total_.order_blind_checked,
      total_.order_blind_given_up, total_.watch_events, total_.transactions, total_.recoveries, total_.masters,
      total_.memberships, total_.restored, total_.recovered, total_.transfers.committed, total_.transfers.aborted,
      total_.transfers.readings, total_.sites_struck, total_.locks.grants, total_.locks.files_judged,
      total_.locks.cached_reads, total_.locks.fail_overs_seen, total_.locks.datagram_leases, total_.locks.jeopardies,
      total_.locks.guarded_writes, total_.locks.guarded_refused, total_.locks.unguarded_lost,
      std::ranges::min(total_.killed_at_steps), total_.keys.answers, total_.keys.events, total_.keys.progress,
      total_.keys.resumed, total_.keys.compacted, total_.engine_steps, total_.digests_compared, Probe::all().size(),
      probes_never_reached().size(), total_.archive_restores, total_.archive_gaps, total_.archiver_faults, most);
}

}  // namespace conclave::cli
