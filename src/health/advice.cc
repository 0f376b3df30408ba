#include "health/advice.h"

#include <fmt/format.h>

#include "base/printing/printable.h"

namespace conclave::health {
namespace {

double mebibytes(uint64_t bytes) {
  return static_cast<double>(bytes) / (1 << 20);
}

Finding memory_advice(const ReplicaReport& replica) {
  const TreeUse& use = replica.status.memory;
  const std::string problem = tree_limit_problem(use);
  return {"memory", replica.leads() && (use.is_full() || use.has_refused),
          problem.empty()
              ? fmt::format(
                    "the data of {} takes {} % of its memory limit of {:.1f} MiB; a master refuses writes at the limit",
                    replica.name(), use.bytes / (use.limit / 100), mebibytes(use.limit))
              : fmt::format("at {}, {}", replica.name(), problem),
          use.is_mostly_history()
              ? fmt::format("{}.", kHistoryAdvice)
              : "Delete data, or add memory and raise memory.bytes and memory.tree_bytes_max if they are set."};
}

Finding space_advice(const Problem& problem, const CellReport& cell) {
  const bool has_refused = cell.master() != nullptr && cell.master()->status.disk.has_refused;
  std::string text = summary_of(problem);
  if (problem.report != nullptr) {
    const admin::ReplicaStatus& status = problem.report->status;
    text += fmt::format(": {:.1f} MiB are free, and the data takes {:.1f} MiB",
                        mebibytes(status.disk.free_bytes.value_or(0)), mebibytes(status.memory.bytes));
    if (status.memory.overwritten_bytes > status.memory.bytes / 2) {
      text += ", mostly for overwritten etcd values, which stay for etcd.history_min_ms";
    }
  }
  return {"disk", has_refused, text + (has_refused ? "; writes were refused in the last minute" : ""),
          "Free disk space or enlarge the disk, or delete data. Do not delete the replica's own files. It needs ten "
          "times the size of the data plus 1 GB, and no restart. If `df` shows free space, check the free inodes with "
          "`df -i`, any quota, and storage.disk_bytes."};
}

std::string member_name(const Problem& problem) {
  if (problem.member == nullptr) return problem.report->name();
  return fmt::format("{} {} ({})", problem.member->voter ? "voter" : "observer", problem.member->id,
                     problem.member->peer.host);
}

Finding absence_advice(const Problem& problem) {
  const ReplicaReport* const report = problem.report;
  if (report != nullptr && report->works() && report->status.waiting) {
    return {"member", false,
            fmt::format("{} serves, but does not take full part in the cell: {}", report->name(),
                        report->status.waiting.text),
            "If it has lost its disk, replace it with itself by `conclave member replace`. Automatic repair does that "
            "only if the replica's own peer address is spelled exactly as in the member list."};
  }
  return {"member", false,
          report != nullptr && !report->works()
              ? fmt::format("{} does not serve: {}", member_name(problem), report->problem())
          : problem.cause == Cause::unreachable ? member_name(problem) + " does not answer the master"
                                                : summary_of(problem),
          fmt::format("Start it, and check its log and its peer port. If its machine or disk is lost, run `conclave "
                      "member replace {} NEW`.",
                      problem.replica.value_or(0))};
}

Finding corruption_advice(const Problem& problem) {
  const admin::Integrity& integrity = problem.report->status.integrity;
  if (integrity.state == admin::State::healing) {
    return {"member", false, fmt::format("{} does not serve: {}", member_name(problem), problem.report->problem()),
            "Start all other replicas, so that it can copy their state. Then test its machine's memory."};
  }
  return {"corruption", true,
          fmt::format("the state of {} is {}: {}", problem.report->name(),
                      integrity.state == admin::State::wrong ? "wrong" : "disputed", integrity.reason),
          "Start all replicas, and enable digests.heal, so that a majority can replace a corrupt state."};
}

const admin::Member& link_of(const Problem& problem) {
  return *problem.report->status.find(problem.peer);
}

std::string with_detail(const std::string& summary, const std::string& detail) {
  return detail.empty() ? summary : summary + ": " + detail;
}

Finding advice_by_cause(const Problem& problem, const CellReport& cell) {
  const std::string summary = summary_of(problem);
  const admin::ReplicaStatus unknown;
  const admin::ReplicaStatus& own = problem.report != nullptr ? problem.report->status : unknown;
  switch (problem.cause) {
    case Cause::disk_error:
      return {"disk", !cell.healthy(), with_detail(summary, own.disk.error),
              "Check the kernel log, whether the file system is read-only, the permissions of the data directory, and "
              "the limit on open files. The replica returns by itself when it can write again. If the disk is broken, "
              "run `conclave member replace`."};
    case Cause::files_missing:
      return {"disk", false, with_detail(summary, own.disk.loss),
              "Do not restart the replica, and stop whatever deletes its files. It writes them again from memory, and "
              "this warning ends a minute later. If its directory was moved, move it back. If the directory itself was "
              "deleted, run `conclave member replace`."};
    case Cause::certificate_refused:
      return {"certificate", false, with_detail(summary, why_certificate_is_refused(*problem.report, cell)),
              "Do not restart any replica. Install a certificate that all replicas trust, or add its CA to "
              "tls.peer_authorities or tls.authorities everywhere. The servers reload these files without a restart."};
    case Cause::unusable_file:
      return {"files", false, with_detail(summary, own.unusable_file),
              "Correct the file before you restart the replica. Until then, it uses the previous contents."};
    case Cause::disk_stalled:
      return {"disk", !cell.healthy(), summary + ": its syncs do not complete in time",
              "Check the disk and the kernel log. The replica returns by itself when the disk responds. If the disk is "
              "broken, run `conclave member replace`."};
    case Cause::disk_full:
    case Cause::disk_low:
      return space_advice(problem, cell);
    case Cause::not_applying:
      return {"member", !cell.healthy(), summary,
              "Check the disk of its replica.data_directory. If that responds, read its log and restart it."};
    case Cause::corrupt_state:
      return corruption_advice(problem);
    case Cause::old_release:
      return {"member", false, summary, "Upgrade it. Its release cannot read the data of this finalized cell."};
    case Cause::foreign_data:
      return {"member", false, summary,
              "Compare the cell identities with `conclave status --wide`. Stop the replica that has the wrong data, "
              "move its data directory away, and run `conclave member replace`."};
    case Cause::lost_disk:
    case Cause::waiting:
    case Cause::unreachable:
    case Cause::not_serving:
      return absence_advice(problem);
    case Cause::name_resolution:
      return {"dns", !cell.healthy(), summary + ": " + link_of(problem).resolver_error.value_or(""),
              "Check the name servers in /etc/resolv.conf on that machine, and the DNS record of the name. The replica "
              "keeps trying the last address that it has resolved."};
    case Cause::link_stalls:
      return {"link", !cell.healthy(), summary + " with data in flight, although they open",
              "The link probably drops large packets. Check the MTU of tunnels and interfaces on the path, for example "
              "with `ping -M do -s 1472`, and check for packet loss."};
    case Cause::link_slow:
      return {"link", false,
              fmt::format("{}: it carries {:.1f} Mbit/s", summary,
                          static_cast<double>(link_of(problem).saturated_bytes_per_second.value_or(0)) * 8 / 1e6),
              "If that replica is catching up, wait for it. Otherwise write less, or give the link more bandwidth."};
    case Cause::link_down:
      return {"link", false, summary,
              "Check firewalls, routes and certificates between their peer ports, in both directions. An election may "
              "need this link."};
    case Cause::behind:
      return {"lag", false, member_name(problem) + " is more than a second behind the master",
              "If it has just started, let it catch up. Otherwise check its disk, its CPU and its network."};
    case Cause::damaged_log:
      return {"corruption", false,
              fmt::format("{} has {} damaged log entries", problem.report->name(),
                          problem.report->status.integrity.damaged_entries),
              "Start all other replicas, so that they can repair the entries. Then check this replica's disk."};
    case Cause::memory_low:
      return memory_advice(*problem.report);
    case Cause::connections_full:
      return {"connections", true,
              summary + ", because it has reached a connection limit or the memory for connections",
              "Find the clients that hold the connections, or raise the limit that the replica's log names."};
    case Cause::no_lock_service:
      return {"services", problem.report != nullptr && problem.report->leads(),
              summary + ", which other replicas offer",
              "Give it chubby.port and a valid certificate, and restart it. Until then, it hands the mastership to "
              "another voter."};
    case Cause::disk_slow:
      break;
  }
  return {"disk", false,
          fmt::format("{} has a slow disk: the 99th percentile of fsync is {} ms", problem.report->name(),
                      problem.report->status.disk.sync_p99_us / 1000),
          "Put replica.journal_directory on an SSD that no other program keeps busy."};
}

JsonObject with_source(JsonObject json, const Problem& problem) {
  if (problem.replica) json.number("replica", *problem.replica);
  if (problem.peer) json.number("peer", *problem.peer);
  return json.text("cause", name_of(problem.cause));
}

}  // namespace

Finding advice_for(const Problem& problem, const CellReport& cell) {
  Finding finding = advice_by_cause(problem, cell);
  finding.source = problem;
  return finding;
}

JsonObject json_of(const Problem& problem) {
  return with_source(JsonObject().text("problem", summary_of(problem)), problem);
}

JsonObject json_of(const Finding& finding) {
  JsonObject json;
  json.text("check", finding.check)
      .text("severity", finding.severity())
      .text("problem", printable(finding.problem))
      .text("fix", finding.fix);
  return finding.source ? with_source(std::move(json), *finding.source) : json;
}

}  // namespace conclave::health
