#include "services/etcd/member_part.h"

#include <utility>

#include "base/log.h"
#include "frontend/etcd/core/members.h"
#include "services/etcd/meeting.h"
#include "state/keys/keyspace.h"
#include "state/keys/planner/closure.h"

namespace conclave::takeover {

MemberPart::MemberPart(os::World& world, server::ReplicaPart& replica, const Directory& directory, Record record,
                       bool peers_use_tls, uint64_t quota_bytes)
    : world_(world),
      replica_(replica),
      directory_(directory),
      record_(std::move(record)),
      peers_use_tls_(peers_use_tls),
      quota_bytes_(quota_bytes) {}

Result<> MemberPart::start() {
  world_.peers()->report_with([this] {
    return response_with({.stage = Stage::cell,
                          .cluster = record_.cluster,
                          .member = record_.member,
                          .members = members(),
                          .plan = record_.plan ? record_.plan->hash() : 0,
                          .serves = replica_.replica().serving(),
                          .is_rolled_back = rollback_->is_complete(),
                          .room = rollback_->room()});
  });
  network_.emplace(world_.network(), world_.peers()->guard());
  rollback_ = std::make_unique<Rollback>(world_.env(), worker_, *network_, replica_.replica(), directory_, record_,
                                         quota_bytes_, [this] { return members(); });
  tick();
  return {};
}

void MemberPart::describe(wire::admin::ReplicaStatus* status) const {
  status->services.runs_as_etcd = true;
  status->services.is_rolled_back =
      keys::closure_of(replica_.replica().state().keyspace().urls()) == keys::Closure::rollback;
  status->configured_voters.clear();  // It never bootstraps a cell from its configuration.
}

Members MemberPart::members() const {
  Members members;
  for (const frontend::etcd::Member& member : frontend::etcd::members_of(replica_.replica())) {
    const std::string url = api::Url{member.replica.peer_address, peers_use_tls_}.text();
    if (!api::parse_url(url)) continue;
    members.push_back({.id = member.id,
                       .name = member.name,
                       .peer_urls = {url},
                       .client_urls = member.client_urls,
                       .is_learner = !member.replica.voter,
                       .replica = member.replica.id.value,
                       .has_joined = member.replica.has_joined});
  }
  return members;
}

// The next start takes its configuration from the fence. During a rollback, the fence must not come back.
void MemberPart::tick() {
  timer_ = world_.loop().schedule(Duration::seconds(1), [this] { tick(); });
  const replica::Replica& replica = replica_.replica();
  if (record_.is_rolled_back || !replica.serving() ||
      keys::closure_of(replica.state().keyspace().urls()) == keys::Closure::rollback)
    return;
  const bool needs_database = record_.has_first_state && replica.status().snapshot == Index();
  if (!needs_database && !std::exchange(has_retired_database_, true)) {
    worker_.submit(
        [&directory = directory_] {
          const auto retired = directory.has_retired_database() ? Result<>() : directory.retire_database();
          if (!retired)
            log::warning("etcd", "cannot rename etcd's outdated database", {{"reason", retired.error().message}});
        },
        [] {});
  }
  Members now = members();
  const Member* const self = find(now, record_.member);
  if (now == record_.members || self == nullptr || self->replica != replica.id().value) return;
  record_.members = std::move(now);
  worker_.submit(
      [&directory = directory_, record = record_] {
        if (const auto written = directory.write_record(record); !written) {
          log::warning("etcd", "cannot store the member list for the next start",
                       {{"reason", written.error().message}});
        }
      },
      [] {});
}

}  // namespace conclave::takeover
