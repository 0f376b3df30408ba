#include "health/readiness.h"

#include <algorithm>
#include <fmt/format.h>
#include <string_view>

namespace conclave::health {
namespace {

bool hears(const admin::Member& listener, const admin::Member& speaker) {
  return listener.id == speaker.id || !listener.progress ||
         std::ranges::count(listener.progress->hears, speaker.id) > 0;
}

// Failed voters still answer heartbeats, so a master can stay in office although it cannot commit. A master whose disk
// returns errors exits at the next write, and would have handed over if another replica could lead. During an
// election, the replica goes by the voters that it reaches itself. A peer that hears more voters than it does may still
// be following the master, so that there is no election.
bool is_cell_stuck(const admin::ReplicaStatus& status) {
  const admin::Member* const master = status.find(status.master ? status.master : status.id);
  const auto has_failed = [](const admin::Member& one) {
    return one.voter && one.progress && one.progress->has_failed;
  };
  if (master == nullptr) return false;
  if (has_failed(*master) && master->progress->ailment == admin::Ailment::disk_error) return true;
  const auto hears_more = [&](const admin::Member& one) {
    return one.progress && std::ranges::any_of(status.members, [&](const admin::Member& other) {
             return other.voter && hears(one, other) && !hears(*master, other);
           });
  };
  const auto helps = [&](const admin::Member& one) {
    return one.voter && !has_failed(one) && hears(*master, one) && hears(one, *master) &&
           (status.master || !hears_more(one));
  };
  return std::ranges::count_if(status.members, helps) <=
         std::ranges::count_if(status.members, &admin::Member::voter) / 2;
}

// A probe may itself take the last free connection, so this replica must also have told its peers that it is full.
bool defers_to_peer(const admin::ReplicaStatus& status) {
  if (status.progress() == nullptr || !status.progress()->refuses_clients) return false;
  return std::ranges::any_of(status.members, [&status](const admin::Member& one) {
    return one.id != status.id && !one.witness && one.progress && !one.progress->has_failed && one.progress->may_vote &&
           !one.progress->refuses_clients;
  });
}

}  // namespace

// A replica that serves but cannot vote is not ready: a rolling replacement has to stop here.
Readiness readiness_of(const admin::ReplicaStatus& status) {
  const auto not_ready = [](std::string_view why) { return Readiness{false, fmt::format("not ready: {}", why)}; };
  const ReplicaReport report{.status = status};
  if (status.has_failed()) return not_ready(fmt::format("this replica {}", failure_text(status.progress()->ailment)));
  if (status.integrity.state == admin::State::healing)
    return not_ready("replica state is corrupt: " + status.integrity.reason);
  if (status.waiting) return not_ready(status.waiting.text);
  if (status.master && status.is_catching_up) return not_ready("this replica is catching up with its master");
  if (!report.works() || status.role == admin::Role::read_only) {
    return not_ready(status.master ? "this replica is behind its master, or the master does not hear it"
                                   : "no master is known");
  }
  if (is_cell_stuck(status)) return not_ready("no quorum of the voters makes progress");
  if (report.is_witness()) return {true, "ready: a witness"};
  // A rolling upgrade has to stop at a replica that starts with too little memory. But a cell whose memory or disks
  // fill up stays ready, and so does every master, because clients have to reach it to delete data.
  std::string warning = tree_limit_warning(status.memory);
  if (status.never_fitted && !report.leads()) return not_ready(warning);
  if (status.services.refuses_connections) {
    warning = "this replica refuses new connections";
    if (defers_to_peer(status)) return not_ready(warning);  // Overload must not make all replicas unready.
  }
  if (!status.disk.loss.empty()) warning = "this replica has lost files of its data directory";
  if (!status.disk.error.empty()) warning = "this replica has a disk error";
  if (status.disk.data_bytes_max == 0) warning = "this replica has a full disk";
  return {true, warning.empty() ? "ready" : "ready, but " + warning};
}

}  // namespace conclave::health
