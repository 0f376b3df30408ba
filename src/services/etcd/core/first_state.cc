#include "services/etcd/core/first_state.h"

#include <algorithm>

#include "base/assert.h"
#include "consensus/paxos/parts/ballots.h"
#include "state/keys/keyspace.h"
#include "state/txn/cell_record.h"

namespace conclave::takeover {

backup::NewCell new_cell(const Plan& plan) {
  backup::NewCell cell;
  for (const Member& member : plan.members) {
    cell.founders.push_back(
        {.id = ReplicaId(member.replica), .voter = !member.is_learner, .disk = consensus::DiskId(member.disk)});
  }
  const ReplicaId first_voter = std::ranges::find_if(cell.founders, &consensus::Member::voter)->id;
  cell.at.cell = CellId(plan.cluster);
  cell.at.index = Index(plan.index + 1);
  cell.at.ballot = paxos::next_ballot(first_voter, plan.term);
  return cell;
}

// The first master chooses the cell's secret, so that it never passes through the reports.
void complete_first_state(const Plan& plan, const std::function<std::string(const Member&)>& announce,
                          state::Service& service) {
  keys::Keyspace& keyspace = service.keyspace_to_fill();
  CONCLAVE_ASSERT(keyspace.digest() == plan.digest);
  for (const auto& [user, hash] : plan.passwords) {
    const keys::UsersChange change{.kind = keys::UsersChange::Kind::change_password, .user = user, .password = hash};
    if (keyspace.users().find(user) != nullptr) keyspace.apply(change);
  }
  for (const Member& member : plan.members) {
    if (!member.name.empty()) keyspace.apply(keys::AnnounceRequest{member.replica, announce(member)});
  }
  state::Transaction start;
  start.zxid = Zxid(new_cell(plan).at.ballot.epoch(), 1);
  start.facts.emplace_back(state::EpochStartTxn{.secret = {}, .record = state::first_record(DataFormat::v4)});
  const bool was_skipped = service.apply(start).skipped;
  CONCLAVE_ASSERT(!was_skipped);
}

}  // namespace conclave::takeover
