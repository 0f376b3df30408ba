#include "health/findings.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>
#include <set>
#include <utility>

namespace conclave::health {
namespace {

using admin::Member;

constexpr int64_t kClockSkewMsMax = 1000;
constexpr int64_t kDaySeconds = 86'400;
constexpr int64_t kBackupDelaySecondsMax = 3600, kArchiveAgeSecondsMax = 900;

bool reports_configuration(const ReplicaReport& replica) {
  return replica.status.detail >= admin::Detail::configuration;
}

class Checks {
 public:
  Checks(const CellReport& cell, int64_t now_s) : cell_(cell), now_s_(now_s) {}

  std::vector<Finding> run() && {
    if (cell_.spans_cells()) {
      add("master", true, "the replicas belong to different cells",
          "Run `conclave status --wide` to see each replica's cell, and stop the replicas that do not belong, or "
          "remove them from --servers.");
      return std::move(findings_);
    }
    check_master();
    for (const Problem& problem : problems_of(cell_)) {
      // Without a quorum, the finding about the master lists the replicas that are absent.
      const bool is_absent =
          problem.cause == Cause::unreachable || (problem.cause == Cause::waiting && !problem.report->works());
      if (has_quorum() || !is_absent) findings_.push_back(advice_for(problem, cell_));
    }
    for (const ReplicaReport& replica : cell_.replicas) {
      if (replica.works()) check_replica(replica);
    }
    check_settings();
    check_service(&admin::Services::has_etcd, "etcd.port");
    check_service(&admin::Services::has_super_user, "a super user (clients.super_digest or login.super_users)");
    check_versions();
    check_clocks();
    check_backups();
    std::ranges::stable_partition(findings_, &Finding::is_critical);
    return std::move(findings_);
  }

 private:
  void add(std::string_view check, bool is_critical, std::string problem, std::string fix) {
    findings_.push_back({check, is_critical, std::move(problem), std::move(fix)});
  }
  bool has_quorum() const { return cell_.voters().up > cell_.voters().all / 2; }

  // --- the cell

  void check_master() {
    if (cell_.is_rolled_back())
      return add("master", true, cell_.verdict(),
                 "When `conclave etcd rollback` has succeeded, restart all members with etcd.");
    if (has_quorum()) return check_members(cell_.master()->status);
    if (cell_.healthy() && cell_.master() != nullptr) return;  // check_replica reports that it permits no checks.
    const auto is_of_disk = [](const Problem& problem) { return problem.cause <= Cause::disk_full; };
    add(cell_.healthy() ? "unchecked" : "master", !cell_.healthy(), cell_.verdict_with_causes(),
        !cell_.has_answer() || cell_.healthy()
            ? "Check --servers and the TLS options, and that the replicas are running."
        : std::ranges::any_of(problems_of(cell_), is_of_disk)
            ? "Fix the disks that the other findings name, and start any stopped voters. The cell then continues by "
              "itself."
            : "Start the stopped voters, and check that they can reach each other's peer ports. If most disks are "
              "lost, use `conclave recover`.");
  }

  // A member that does not answer may have been named by any address, so only the number of silent servers tells.
  void check_strangers(const admin::ReplicaStatus& master) {
    const auto has_no_report = [this](const Member& member) { return cell_.find(member.id) == nullptr; };
    const auto is_silent = [](const ReplicaReport& replica) { return !replica.status.id && !replica.works(); };
    if (master.members.empty()) return;
    const bool has_silent_stranger =
        std::ranges::count_if(cell_.replicas, is_silent) > std::ranges::count_if(master.members, has_no_report);
    for (const ReplicaReport& replica : cell_.replicas) {
      const auto is_at_address = [&](const Member& member) { return member.client == replica.address; };
      if (replica.status.id && master.find(replica.status.id) == nullptr) {
        add("member", false, fmt::format("{} is not a member of this cell", replica.name()),
            "Add it with `conclave member add`; a line in the configuration files does not add a member. If it was "
            "removed, stop it.");
      } else if (has_silent_stranger && is_silent(replica) && std::ranges::none_of(master.members, is_at_address)) {
        add("unchecked", false, fmt::format("{} could not be checked: {}", replica.name(), replica.problem()),
            "Correct --servers. If the server should be a member, start it and add it with `conclave member add`.");
      }
    }
  }

  void check_clocks() {
    const ReplicaReport *fastest = nullptr, *slowest = nullptr;
    for (const ReplicaReport& replica : cell_.replicas) {
      if (!replica.clock) continue;
      if (fastest == nullptr || replica.clock->min_ms > fastest->clock->min_ms) fastest = &replica;
      if (slowest == nullptr || replica.clock->max_ms < slowest->clock->max_ms) slowest = &replica;
    }
    const int64_t skew_ms = fastest == nullptr ? 0 : fastest->clock->min_ms - slowest->clock->max_ms;
    if (skew_ms <= kClockSkewMsMax) return;
    add("clock", false,
        fmt::format("clock skew: the clock of {} is at least {} ahead of that of {}", fastest->name(),
                    age_text(skew_ms / 1000), slowest->name()),
        "Synchronize the clocks with NTP. They determine node timestamps, when TTL nodes expire, and the times in "
        "backups.");
  }

  void check_members(const admin::ReplicaStatus& master) {
    const auto [up, voters] = cell_.voters();
    if (voters % 2 == 0) {
      add("even", false,
          fmt::format("the cell has {} voters, which tolerate no more failures than {}", voters, voters - 1),
          "Add a voter or a witness with `conclave member add`, or remove a voter.");
    }
    check_strangers(master);
    if (master.role == admin::Role::standalone) return;
    if (!master.lists_followers) {
      if (up == voters) return;
      return add("member", false, fmt::format("only {} of {} voters are up", up, voters),
                 "Find the others with `conclave member list`, and start or replace them.");
    }
    for (const Member& member : master.members) {
      if (!member.acknowledged || cell_.find(member.id) != nullptr) continue;
      add("unchecked", false,
          fmt::format("{} {} ({}) follows the master, but could not be checked", member.voter ? "voter" : "observer",
                      member.id, member.peer.host),
          "Add its client address to --servers, allow `mntr` in its clients.four_letter_words, and upgrade it.");
    }
    check_zones(master.members);
    check_configured_voters(master.members);
    if (master.upkeep) check_repair(master.members, *master.upkeep);
  }

  void check_configured_voters(const std::vector<Member>& members) {
    std::vector<std::string> outdated;
    for (const ReplicaReport& replica : cell_.replicas) {
      const std::vector<int64_t>& configured = replica.status.configured_voters;
      const auto is_left_out = [&](const Member& one) {
        return one.voter && std::ranges::count(configured, one.id) == 0;
      };
      if (!configured.empty() && std::ranges::count_if(members, is_left_out) > cell_.voters().all / 2) {
        outdated.push_back(replica.name());
      }
    }
    if (outdated.empty()) return;
    add("settings", false,
        fmt::format("most voters are not configured as voters on {}, so machines with empty disks could bootstrap a "
                    "second cell",
                    fmt::join(outdated, ", ")),
        "Copy the members of `conclave member list` into every configuration file, and restart the replicas, one at a "
        "time.");
  }

  void check_repair(const std::vector<Member>& members, const admin::Upkeep& upkeep) {
    if (upkeep.repair == admin::Repair::blocked) {
      add("repair", false, fmt::format("automatic repair is {}", upkeep.repair_text),
          "Set cell.reconfig = true on every replica, or run `conclave repair disable`.");
    }
    if (upkeep.repair == admin::Repair::enabled &&
        std::ranges::count(members, admin::Mark::spare, &Member::mark) == 0) {
      add("spare", false, "automatic repair has no spare, so it cannot replace a voter that fails",
          "Add an observer with `conclave member add --observer`, and run `conclave repair mark ID spare`.");
    }
    for (const Member& member : members) {
      if (upkeep.repair != admin::Repair::disabled || member.mark != admin::Mark::learner) continue;
      add("repair", false, fmt::format("learner {} gets no vote, because automatic repair is disabled", member.id),
          fmt::format("Run `conclave member promote {}`, or `conclave repair enable`.", member.id));
    }
  }

  // With only two zones, one of them must have the majority.
  void check_zones(const std::vector<Member>& members) {
    std::map<std::string, size_t> voters_in;  // has the places of observers too
    size_t voters = 0;
    for (const Member& member : members) {
      const ReplicaReport* const report = cell_.find(member.id);
      if (report == nullptr || !report->works()) {
        if (!member.voter) continue;
        return;  // its zone is unknown
      }
      const std::string_view zone = report->status.zone;
      voters_in[zone.empty() ? "on the host " + member.peer.host : fmt::format("in the zone {}", zone)] +=
          member.voter ? 1 : 0;
      voters += member.voter ? 1 : 0;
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
    std::set<std::string> keys;
    for (const ReplicaReport& replica : cell_.replicas) {
      if (!replica.serves() || !reports_configuration(replica)) continue;
      compared.push_back(&replica);
      for (const auto& [key, value] : replica.status.settings) keys.insert(key);
    }
    for (const std::string& key : keys) {
      std::map<std::string, std::vector<std::string>> holders;
      for (const ReplicaReport* replica : compared) {
        const auto& settings = replica->status.settings;
        holders[settings.contains(key) ? settings.at(key) : ""].push_back(replica->name());
      }
      if (holders.size() == 1) continue;
      std::vector<std::string> values;
      values.reserve(holders.size());
      for (const auto& [value, names] : holders) {
        values.push_back(fmt::format("{} on {}", value.empty() ? "the default" : value, fmt::join(names, ", ")));
      }
      add("settings", false, fmt::format("{} differs: {}", key, fmt::join(values, "; ")),
          "Use the same value on all replicas, and restart the changed ones, one at a time.");
    }
  }

  void check_service(bool admin::Services::* service, std::string_view what) {
    std::vector<std::string> with, without;
    for (const ReplicaReport& replica : cell_.replicas) {
      if (!replica.serves() || replica.status.detail < admin::Detail::progress) continue;
      (replica.status.services.*service ? with : without).push_back(replica.name());
    }
    if (with.empty() || without.empty()) return;
    add("services", false, fmt::format("{} is set on other replicas, but not on {}", what, fmt::join(without, ", ")),
        "Set it on every replica, including the spares, and restart the changed ones, one at a time.");
  }

  void check_versions() {
    std::vector<std::string> builds;
    for (const auto& [build, addresses] : cell_.builds()) builds.push_back(fmt::format("{} on {}", build, addresses));
    if (builds.size() < 2) return;
    add("versions", false, fmt::format("the replicas run different builds: {}", fmt::join(builds, "; ")),
        "Finish the upgrade, or roll it back.");
  }

  void check_backups() {
    const auto could_back_up = [](const ReplicaReport& one) {
      return one.serves() && reports_configuration(one) && !one.status.services.runs_as_etcd;
    };
    if (std::ranges::none_of(cell_.replicas, could_back_up)) return;
    const admin::Backups* const newest = cell_.newest_backups();
    if (newest == nullptr) {
      return add("backup", false, "no replica takes scheduled backups", "Set backup.directory on every replica.");
    }
    const std::string fix =
        "Check that backup.directory is mounted and writable and has free space, and read the replicas' logs.";
    int64_t archived_s = 0;
    for (const ReplicaReport& replica : cell_.replicas) {
      if (!replica.serves() || !replica.status.backups) continue;
      archived_s = std::max(archived_s, replica.status.backups->archived_at);
      if (const std::string& problem = replica.status.backups->problem; !problem.empty()) {
        add("backup", false, fmt::format("the scheduled backup of {} failed: {}", replica.name(), problem), fix);
      }
    }
    if (newest->gap_at > newest->taken_at) {
      add("backup", false, "the archive has missed log entries since the last backup, so some times cannot be restored",
          "Share backup.directory between the replicas, and check its speed. To keep the log longer, raise "
          "storage.snapshot_every and storage.snapshot_bytes.");
    }
    const auto age = newest->age_s;
    if (!age) {
      add("backup", false, "there is no verified backup yet", fix);
    } else if (*age > newest->interval_s + kBackupDelaySecondsMax) {
      add("backup", false, fmt::format("the last verified backup is {} old", age_text(*age)), fix);
    } else if (now_s_ - archived_s > kArchiveAgeSecondsMax) {
      add("backup", false,
          archived_s == 0 ? "the log is not being archived"
                          : fmt::format("the log has not been archived for {}", age_text(now_s_ - archived_s)),
          fix);
    }
  }

  // --- one replica

  void check_replica(const ReplicaReport& replica) {
    const std::string name = replica.name();
    const admin::ReplicaStatus& status = replica.status;
    check_expiry(replica, status.client_tls.certificate, "certificate for clients", 14 * kDaySeconds);
    check_expiry(replica, status.peer_tls.certificate, "certificate for other replicas", 14 * kDaySeconds);
    check_expiry(replica, status.client_tls.revocation_list, "revocation list for clients", kDaySeconds);
    check_expiry(replica, status.peer_tls.revocation_list, "revocation list for replicas", kDaySeconds);
    if (status.detail == admin::Detail::role) {
      add("unchecked", false, name + " does not answer mntr, so it could not be checked",
          "Give the super user's credentials with --auth, or add mntr to clients.four_letter_words.");
    } else if (!reports_configuration(replica)) {
      add("unchecked", false, name + " runs an older release, which does not report its settings and certificates",
          "Upgrade it.");
    } else if (!status.services.without_tls.empty()) {
      add("tls", false, fmt::format("{} accepts connections without TLS: {}", name, status.services.without_tls),
          "Require TLS with tls.only, tls.lock_service = \"only\", etcd.tls and tls.peers (without "
          "tls.peers_plain_too), or listen on loopback.");
    }
  }

  void check_expiry(const ReplicaReport& replica, int64_t expiry, std::string_view what, int64_t notice_s) {
    if (expiry <= 0 || expiry > now_s_ + notice_s) return;
    const int64_t hours = (expiry - now_s_) / 3600;
    const std::string when = expiry <= now_s_ ? "has expired"
                             : hours < 48     ? fmt::format("expires in less than {} h", hours + 1)
                                              : fmt::format("expires in {} days", hours / 24);
    add("certificate", expiry <= now_s_, fmt::format("the {} of {} {}", what, replica.name(), when),
        "Replace its file with a new one. The server reloads it without a restart.");
  }

  const CellReport& cell_;
  const int64_t now_s_;
  std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> diagnose(const CellReport& cell, int64_t now_s) {
  return Checks(cell, now_s).run();
}

}  // namespace conclave::health
