#include "health/problems.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "health/roll.h"

namespace conclave::health {
namespace {

constexpr int64_t kSlowSyncUs = 100'000;

struct CauseWords {
  std::string_view name;
  std::string_view summary;
};

CauseWords words_of(Cause cause) {
  switch (cause) {
    case Cause::disk_error:
      return {"disk_error", "{0} has a disk error"};
    case Cause::files_missing:
      return {"files_missing", "{0} has lost files of its data directory"};
    case Cause::certificate_refused:
      return {"certificate_refused", "the peers of {0} would refuse its certificate"};
    case Cause::unusable_file:
      return {"unusable_file", "{0} could not start again with its changed files"};
    case Cause::disk_stalled:
      return {"disk_stalled", "{0} has a stalled disk"};
    case Cause::disk_full:
      return {"disk_full", "{0} has a full disk"};
    case Cause::not_applying:
      return {"not_applying", "{0} has stopped applying transactions"};
    case Cause::corrupt_state:
      return {"corrupt_state", "the state of {0} is corrupt or disputed"};
    case Cause::old_release:
      return {"old_release", "{0} is refused because it runs an older release"};
    case Cause::foreign_data:
      return {"foreign_data", "{0} has the data of another cell"};
    case Cause::lost_disk:
      return {"lost_disk", "{0} has lost its disk"};
    case Cause::waiting:
      return {"waiting", "{0} does not take part in the cell yet"};
    case Cause::name_resolution:
      return {"name_resolution", "{0} cannot resolve the name of replica {1}"};
    case Cause::link_stalls:
      return {"link_stalls", "the connections from {0} to replica {1} keep timing out"};
    case Cause::link_slow:
      return {"link_slow", "the link from {0} to replica {1} is saturated"};
    case Cause::unreachable:
      return {"unreachable", "the other replicas have no contact with {0}"};
    case Cause::not_serving:
      return {"not_serving", "{0} does not serve clients"};
    case Cause::link_down:
      return {"link_down", "{0} and replica {1} cannot reach each other"};
    case Cause::behind:
      return {"behind", "{0} is behind"};
    case Cause::damaged_log:
      return {"damaged_log", "{0} has damaged log entries"};
    case Cause::memory_low:
      return {"memory_low", "{0} is short of memory"};
    case Cause::disk_low:
      return {"disk_low", "{0} is short of disk space"};
    case Cause::connections_full:
      return {"connections_full", "{0} refuses new connections"};
    case Cause::no_lock_service:
      return {"no_lock_service", "{0} cannot serve the lock service"};
    case Cause::disk_slow:
      return {"disk_slow", "{0} has a slow disk"};
  }
  return {};
}

bool is_near(uint64_t bytes, uint64_t limit) {
  return limit >= 100 && bytes / (limit / 100) >= 80;
}

class ProblemList {
 public:
  void add(Cause cause, const Seat& seat, std::optional<int64_t> peer = {}) {
    const auto id = seat.member != nullptr ? seat.member->id : seat.report->status.id;
    if (peer || !has(cause, id)) problems_.push_back({cause, id, peer, seat.member, seat.report});
  }

  void check_member(const Seat& seat, const std::vector<Seat>& roll) {
    if (seat.failure && seat.failure != Cause::link_down) add(*seat.failure, seat);
    const auto is_present = [](const Seat& one) {
      return one.failure != Cause::unreachable && one.failure != Cause::old_release &&
             one.failure != Cause::foreign_data && one.failure != Cause::waiting;
    };
    for (const Seat& other : roll) {
      const bool matters = seat.member->id < other.member->id && (may_get_vote(seat) || may_get_vote(other));
      if (matters && is_present(seat) && is_present(other) && is_cut(seat, other))
        add(Cause::link_down, seat, other.member->id);
    }
    if (seat.progress == nullptr) return;
    if (seat.progress->ailment != admin::Ailment::none) add(cause_of(seat.progress->ailment), seat);
    const auto serves_locks = [](const Seat& one) {
      return one.progress != nullptr && one.progress->serves_locks && !one.member->witness;
    };
    if (may_get_vote(seat) && !seat.member->witness && !serves_locks(seat) && std::ranges::any_of(roll, serves_locks)) {
      add(Cause::no_lock_service, seat);
    }
  }

  // A replica without a master knows best why it cannot reach the others.
  void check_links(const ReplicaReport& report) {
    for (const admin::Member& peer : report.status.members) {
      if (peer.resolver_error) add(Cause::name_resolution, {.report = &report}, peer.id);
      if (peer.stalled_connections) {
        add(Cause::link_stalls, {.report = &report}, peer.id);
      } else if (peer.saturated_bytes_per_second.value_or(0) > 0 && peer.link == admin::Link::up) {
        add(Cause::link_slow, {.report = &report}, peer.id);
      }
    }
  }

  // These may be the reason why a replica does not serve.
  void check_files(const ReplicaReport& report, const CellReport& cell) {
    const Seat seat{.report = &report};
    if (!report.status.disk.error.empty()) add(Cause::disk_error, seat);
    if (!report.status.disk.loss.empty()) add(Cause::files_missing, seat);
    if (!why_certificate_is_refused(report, cell).empty()) add(Cause::certificate_refused, seat);
    if (!report.status.unusable_file.empty()) add(Cause::unusable_file, seat);
  }

  void check_replica(const ReplicaReport& report) {
    const Seat seat{.report = &report};
    const admin::ReplicaStatus& status = report.status;
    const admin::State state = status.integrity.state;
    if (const auto failure = own_failure(status); failure && !has(Cause::lost_disk, status.id)) add(*failure, seat);
    if (state == admin::State::wrong || state == admin::State::disputed) add(Cause::corrupt_state, seat);
    if (status.integrity.damaged_entries > 0) add(Cause::damaged_log, seat);
    if (is_near(status.memory.bytes, status.memory.limit) || status.memory.is_history_full() ||
        status.memory.has_refused) {
      add(Cause::memory_low, seat);
    }
    if (status.services.refuses_connections) add(Cause::connections_full, seat);
    if (has(Cause::disk_stalled, status.id) || has(Cause::disk_full, status.id)) return;
    // Overwritten values of etcd keys may take only half of the limit.
    const uint64_t used = std::max(status.memory.bytes, 2 * status.memory.overwritten_bytes);
    if (is_near(used, status.disk.data_bytes_max.value_or(0))) add(Cause::disk_low, seat);
    if (status.disk.sync_p99_us > kSlowSyncUs) add(Cause::disk_slow, seat);
  }

  std::vector<Problem> sorted() && {
    std::ranges::stable_sort(problems_, {}, &Problem::cause);
    return std::move(problems_);
  }

 private:
  static bool may_get_vote(const Seat& seat) { return seat.member->voter || seat.member->mark != admin::Mark::none; }
  bool has(Cause cause, std::optional<int64_t> id) const {
    return id &&
           std::ranges::any_of(problems_, [&](const Problem& one) { return one.cause == cause && one.replica == id; });
  }

  std::vector<Problem> problems_;
};

}  // namespace

std::vector<Problem> problems_of(const CellReport& cell) {
  ProblemList list;
  const std::vector<Seat> roll = roll_of(cell);
  for (const Seat& seat : roll) list.check_member(seat, roll);
  for (const ReplicaReport& replica : cell.replicas) {
    list.check_links(replica);
    list.check_files(replica, cell);
    if (replica.works()) list.check_replica(replica);
  }
  return std::move(list).sorted();
}

std::string why_certificate_is_refused(const ReplicaReport& report, const CellReport& cell) {
  const admin::PeerTrust& own = report.status.peer_trust;
  if (!own.refusal.empty() || own.issuers.empty()) return own.refusal;
  bool is_trusted_by_peer = false;
  for (const ReplicaReport& peer : cell.replicas) {
    const std::vector<std::string>& trusted = peer.status.peer_trust.trusted;
    if (peer.status.id == report.status.id || trusted.empty()) continue;
    is_trusted_by_peer = std::ranges::find_first_of(own.issuers, trusted) != own.issuers.end();
    if (!is_trusted_by_peer) return fmt::format("{} does not trust the CA that has issued it", peer.name());
  }
  return own.has_unknown_issuer && !is_trusted_by_peer ? "it was not issued by a trusted CA" : "";
}

std::string_view name_of(Cause cause) {
  return words_of(cause).name;
}

std::string summary_of(const Problem& problem) {
  return fmt::format(fmt::runtime(words_of(problem.cause).summary),
                     problem.replica ? fmt::format("replica {}", *problem.replica) : problem.report->name(),
                     problem.peer.value_or(0));
}

}  // namespace conclave::health
