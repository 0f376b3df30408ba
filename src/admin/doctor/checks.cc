#include "admin/doctor/checks.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>
#include <set>
#include <utility>

#include "admin/status/builds.h"
#include "admin/status/upkeep.h"
#include "base/codec/text.h"
#include "base/printing/tree_limit.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::cli::doctor {
namespace {

using wire::zookeeper::ServerLine;

constexpr int64_t kDaySeconds = 86'400;
constexpr int64_t kBackupDelaySecondsMax = 3600, kArchiveAgeSecondsMax = 900;
constexpr int64_t kSlowSyncUs = 100'000;
constexpr uint64_t kMemoryWarningPercent = 80;
constexpr std::string_view kSettingPrefix = "setting.";

std::string name_of(const ReplicaReport& replica) {
  const std::string address = env::to_string(replica.address);
  return replica.number("id") ? fmt::format("replica {} ({})", replica.text("id"), address) : address;
}

// Older releases and ZooKeeper lack the facts that several checks need.
bool reports_everything(const ReplicaReport& replica) {
  return !replica.text("without_tls").empty();
}

// Returns nothing if the replica does not list the members.
std::vector<ServerLine> members_of(const ReplicaReport& replica) {
  std::string text(replica.text("members"));
  std::ranges::replace(text, ' ', '\n');
  return wire::zookeeper::parse_member_config(text).value_or(wire::zookeeper::MemberConfig()).servers;
}

// Returns nothing if the member does not answer the master.
std::optional<int64_t> acknowledged_by(int64_t id, const ReplicaReport& master) {
  for (std::string_view list = master.text("followers"); !list.empty();) {
    std::string_view item = take_until(' ', &list);
    if (parse_number<int64_t>(take_until('=', &item), 0) == id) return parse_number<int64_t>(item, 0);
  }
  return std::nullopt;
}

class Checks {
 public:
  explicit Checks(const Observations& observations) : seen_(observations), cell_(observations.cell) {}

  std::vector<Finding> run() && {
    if (cell_.spans_cells()) {
      add("master", true, "the replicas belong to different cells",
          "Run `conclave status --wide` to see each replica's cell, and name the replicas of only one.");
      return std::move(findings_);
    }
    check_master();
    for (const ReplicaReport& replica : cell_.replicas) {
      if (replica.works()) check_replica(replica);
    }
    check_settings();
    check_versions();
    check_backups();
    std::ranges::stable_partition(findings_, &Finding::is_critical);
    return std::move(findings_);
  }

 private:
  void add(std::string_view check, bool is_critical, std::string problem, std::string fix) {
    findings_.push_back({check, is_critical, std::move(problem), std::move(fix)});
  }
  const ReplicaReport* report_of(int64_t id) const {
    const auto found = std::ranges::find(cell_.replicas, id, [](const auto& one) { return one.number("id"); });
    return found == cell_.replicas.end() ? nullptr : &*found;
  }

  // --- the cell

  void check_master() {
    const auto masters = cell_.leaders();
    if (masters.size() == 1 && cell_.voters().up > cell_.voters().all / 2) return check_members(*masters.front());
    const bool none_answers = std::ranges::all_of(cell_.replicas, [](const auto& one) { return one.figures.empty(); });
    std::string problem = none_answers ? "no replica could be queried" : cell_.verdict();
    for (const ReplicaReport& replica : cell_.replicas) {
      if (!replica.works()) problem += fmt::format("; {}: {}", name_of(replica), replica.problem);
    }
    add(cell_.healthy() ? "unchecked" : "master", !cell_.healthy(), std::move(problem),
        none_answers || cell_.healthy()
            ? "Check --servers and the TLS options, and that the replicas are running."
            : "Start the stopped voters, and check that they can reach each other's peer ports. If most disks are "
              "lost, use `conclave recover`.");
  }

  void check_members(const ReplicaReport& master) {
    const auto [up, voters] = cell_.voters();
    if (voters % 2 == 0) {
      add("even", false,
          fmt::format("the cell has {} voters, which tolerate no more failures than {}", voters, voters - 1),
          "Add a voter or a witness with `conclave member add`, or remove a voter.");
    }
    const std::vector<ServerLine> members = members_of(master);
    if (master.text("followers").empty() || members.empty()) {
      if (up == voters) return;
      return add("member", false, fmt::format("only {} of {} voters are up", up, voters),
                 "Find the others with `conclave member list`, and start or replace them.");
    }
    for (const ServerLine& member : members) {
      if (member.id != master.number("id")) check_follower(member, master);
    }
    check_zones(members);
    check_repair(members, master);
  }

  void check_repair(const std::vector<ServerLine>& members, const ReplicaReport& master) {
    const std::string_view repair = master.text("repair");
    if (repair.starts_with("blocked")) {
      add("repair", false, fmt::format("automatic repair is {}", repair),
          "Set cell.reconfig = true on every replica, or run `conclave repair disable`.");
    }
    for (const ServerLine& member : members) {
      if (!repair.starts_with("disabled") || master.mark_of(member.id) != "learner") continue;
      add("repair", false, fmt::format("learner {} gets no vote, because automatic repair is disabled", member.id),
          fmt::format("Run `conclave member promote {}`, or `conclave repair enable`.", member.id));
    }
  }

  void check_follower(const ServerLine& member, const ReplicaReport& master) {
    const std::string name =
        fmt::format("{} {} ({})", member.observer ? "observer" : "voter", member.id, member.peers.front().host);
    const ReplicaReport* const report = report_of(member.id);
    const std::optional<ReplicaReport>& later = seen_.master_a_second_later;
    const bool has_later = later && later->leads();
    const std::optional<int64_t> acknowledged = acknowledged_by(member.id, has_later ? *later : master);
    if (report != nullptr && report->works() && report->text("waits_for") != "nothing") return;  // check_replica's
    if (!acknowledged || (report != nullptr && !report->works())) {
      return add("member", false,
                 report != nullptr && !report->works() ? fmt::format("{} does not serve: {}", name, report->problem)
                                                       : name + " does not answer the master",
                 fmt::format("Start it, and check its log and its peer port. If its machine or disk is lost, run "
                             "`conclave member replace {} NEW`.",
                             member.id));
    }
    if (later && !has_later) {
      add("unchecked", false, fmt::format("the master changed while the lag of {} was measured", name),
          "Run the check again. `conclave why master` explains the change.");
    }
    if (const int64_t lag = master.number("committed").value_or(0) - *acknowledged; has_later && lag > 0) {
      add("lag", false,
          fmt::format("{} is more than a second behind the master, by at least {} log entries", name, lag),
          "If it has just started, let it catch up. Otherwise check its disk, its CPU and its network.");
    }
    if (report == nullptr) {
      add("unchecked", false, name + " follows the master, but could not be checked",
          "Add its client address to --servers, allow `mntr` in its clients.four_letter_words, and upgrade it.");
    }
  }

  // With only two zones, one of them must have the majority.
  void check_zones(const std::vector<ServerLine>& members) {
    std::map<std::string, size_t> voters_in;  // has the places of observers too
    size_t voters = 0;
    for (const ServerLine& member : members) {
      const ReplicaReport* const report = report_of(member.id);
      if (report == nullptr || !report->works()) {
        if (member.observer) continue;
        return;  // its zone is unknown
      }
      const std::string_view zone = report->text("zone");
      voters_in[zone.empty() ? "on the host " + member.peers.front().host : fmt::format("in the zone {}", zone)] +=
          member.observer ? 0 : 1;
      voters += member.observer ? 0 : 1;
    }
    for (const auto& [place, count] : voters_in) {
      if (voters < 2 || count < (voters_in.size() > 2 ? voters / 2 + 1 : voters)) continue;
      add("zone", false,
          fmt::format("{} {} voters are {}, so one failure can stop the cell",
                      count == voters ? "all" : fmt::format("{} of", count), voters, place),
          "Move voters to other machines and zones with `conclave member`, and set replica.zone on each.");
    }
  }

  // A witness serves no clients and is never the master, so its settings do not matter.
  void check_settings() {
    std::vector<const ReplicaReport*> compared;
    std::set<std::string_view> keys;
    for (const ReplicaReport& replica : cell_.replicas) {
      if (!replica.serves() || !reports_everything(replica)) continue;
      compared.push_back(&replica);
      for (const auto& [key, value] : replica.figures) {
        if (key.starts_with(kSettingPrefix)) keys.insert(key);
      }
    }
    for (const std::string_view key : keys) {
      std::map<std::string_view, std::vector<std::string>> holders;
      for (const ReplicaReport* replica : compared) holders[replica->text(key)].push_back(name_of(*replica));
      if (holders.size() == 1) continue;
      std::vector<std::string> values;
      values.reserve(holders.size());
      for (const auto& [value, names] : holders) {
        values.push_back(fmt::format("{} on {}", value.empty() ? "the default" : value, fmt::join(names, ", ")));
      }
      add("settings", false, fmt::format("{} differs: {}", key.substr(kSettingPrefix.size()), fmt::join(values, "; ")),
          "Use the same value on all replicas, and restart the changed ones, one at a time.");
    }
  }

  void check_versions() {
    std::vector<std::string> builds;
    for (const auto& [build, addresses] : builds_of(cell_)) builds.push_back(fmt::format("{} on {}", build, addresses));
    if (builds.size() < 2) return;
    add("versions", false, fmt::format("the replicas run different builds: {}", fmt::join(builds, "; ")),
        "Finish the upgrade, or roll it back.");
  }

  void check_backups() {
    const auto could_back_up = [](const ReplicaReport& one) { return one.serves() && reports_everything(one); };
    if (std::ranges::none_of(cell_.replicas, could_back_up)) return;
    const ReplicaReport* const newest = newest_backup(cell_);
    if (newest == nullptr) {
      return add("backup", false, "no replica takes scheduled backups", "Set backup.directory on every replica.");
    }
    const std::string fix =
        "Check that backup.directory is mounted and writable and has free space, and read the replicas' logs.";
    int64_t archived_s = 0;
    for (const ReplicaReport& replica : cell_.replicas) {
      archived_s = std::max(archived_s, replica.number("backup_archive_time_seconds").value_or(0));
      if (const std::string_view problem = replica.text("backup_problem"); !problem.empty()) {
        add("backup", false, fmt::format("the scheduled backup of {} failed: {}", name_of(replica), problem), fix);
      }
    }
    if (has_new_gap(*newest)) {
      add("backup", false, "the archive has missed log entries since the last backup, so some times cannot be restored",
          "Share backup.directory between the replicas, and check its speed. To keep the log longer, raise "
          "storage.snapshot_every and storage.snapshot_bytes.");
    }
    const auto age = newest->number("backup_age_seconds");
    if (!age) {
      add("backup", false, "there is no verified backup yet", fix);
    } else if (*age > newest->number("backup_interval_seconds").value_or(0) + kBackupDelaySecondsMax) {
      add("backup", false, fmt::format("the last verified backup is {} old", age_text(*age)), fix);
    } else if (seen_.now_s - archived_s > kArchiveAgeSecondsMax) {
      add("backup", false,
          archived_s == 0 ? "the log is not being archived"
                          : fmt::format("the log has not been archived for {}", age_text(seen_.now_s - archived_s)),
          fix);
    }
  }

  // --- one replica

  void check_replica(const ReplicaReport& replica) {
    const std::string name = name_of(replica);
    if (const std::string_view reason = replica.text("waits_for"); !reason.empty() && reason != "nothing") {
      add("member", false, fmt::format("{} serves, but does not take full part in the cell: {}", name, reason),
          "If it has lost its disk, replace it with itself by `conclave member replace`. Automatic repair does that "
          "only "
          "if the replica's own peer address is spelled exactly as in the member list.");
    }
    if (const int64_t sync_us = replica.number("fsync_p99_us").value_or(0); sync_us > kSlowSyncUs) {
      add("disk", false, fmt::format("{} has a slow disk: the 99th percentile of fsync is {} ms", name, sync_us / 1000),
          "Put replica.journal_directory on an SSD that no other program keeps busy.");
    }
    check_integrity(replica, name);
    check_memory(replica, name);
    check_expiry(replica, "certificate_expiry_seconds", "certificate for clients", 14 * kDaySeconds);
    check_expiry(replica, "peer_certificate_expiry_seconds", "certificate for other replicas", 14 * kDaySeconds);
    check_expiry(replica, "crl_expiry_seconds", "revocation list for clients", kDaySeconds);
    check_expiry(replica, "peer_crl_expiry_seconds", "revocation list for replicas", kDaySeconds);
    if (!reports_everything(replica)) {
      add("unchecked", false, name + " runs an older release, which does not report its settings and certificates",
          "Upgrade it.");
    } else if (replica.text("without_tls") != "none") {
      add("tls", false, fmt::format("{} accepts connections without TLS: {}", name, replica.text("without_tls")),
          "Require TLS with tls.only, tls.lock_service = \"only\", etcd.tls and tls.peers (without "
          "tls.peers_plain_too), or listen on loopback.");
    }
  }

  void check_integrity(const ReplicaReport& replica, const std::string& name) {
    if (const int64_t damaged = replica.number("damaged").value_or(0); damaged > 0) {
      add("corruption", false, fmt::format("{} has {} damaged log entries", name, damaged),
          "Start all other replicas, so that they can repair the entries. Then check this replica's disk.");
    }
    if (const std::string_view state = replica.text("state"); state == "wrong" || state == "disputed") {
      add("corruption", true, fmt::format("the state of {} is {}: {}", name, state, replica.text("state_reason")),
          "Start all replicas, and enable digests.heal, so that a majority can replace a corrupt state.");
    }
  }

  void check_memory(const ReplicaReport& replica, const std::string& name) {
    const auto use =
        TreeUse::from([&](std::string_view key) { return static_cast<uint64_t>(replica.number(key).value_or(0)); });
    if (use.limit < 100) return;
    const uint64_t percent = use.bytes / (use.limit / 100);
    const std::string problem = tree_limit_problem(use);
    if (problem.empty() && percent < kMemoryWarningPercent) return;
    add("memory", replica.leads() && (use.is_full() || use.has_refused),
        problem.empty()
            ? fmt::format(
                  "the data of {} takes {} % of its memory limit of {:.1f} MiB; a master refuses writes at the limit",
                  name, percent, static_cast<double>(use.limit) / (1 << 20))
            : fmt::format("at {}, {}", name, problem),
        use.is_mostly_history()
            ? fmt::format("{}.", kHistoryAdvice)
            : "Delete data, or add memory and raise memory.bytes and memory.tree_bytes_max if they are set.");
  }

  void check_expiry(const ReplicaReport& replica, std::string_view key, std::string_view what, int64_t notice_s) {
    const int64_t expiry = replica.number(key).value_or(0);
    if (expiry <= 0 || expiry > seen_.now_s + notice_s) return;
    const int64_t hours = (expiry - seen_.now_s) / 3600;
    const std::string when = expiry <= seen_.now_s ? "has expired"
                             : hours < 48          ? fmt::format("expires in less than {} h", hours + 1)
                                                   : fmt::format("expires in {} days", hours / 24);
    add("certificate", expiry <= seen_.now_s, fmt::format("the {} of {} {}", what, name_of(replica), when),
        "Replace its file with a new one. The server reloads it without a restart.");
  }

  const Observations& seen_;
  const CellReport& cell_;
  std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> diagnose(const Observations& observations) {
  return Checks(observations).run();
}

}  // namespace conclave::cli::doctor
