#include "services/ensemble/core/finish/first_state.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/assert.h"
#include "base/server_number.h"
#include "consensus/paxos/parts/ballots.h"
#include "state/tree/path.h"
#include "state/txn/cell_record.h"

namespace conclave::ensemble {

FinishPlan make_finish_plan(const state::Service& tree, const wire::apache::QuorumConfig& servers, int64_t time_ms,
                            env::Entropy& entropy, const std::function<int64_t(SessionId)>& owner_of) {
  const auto config = tree.get(state::kConfigPath, state::super_identities());
  FinishPlan plan{.zxid = Zxid(tree.last_zxid().value + 1),
                  .time_ms = std::max(time_ms, tree.last_time_ms()),
                  .secret = entropy.bytes(state::kCellSecretBytes),
                  .config = std::string(config ? config->data : BytesView())};
  for (const auto& server : servers.members.servers) {
    plan.founders.push_back({.server = server.id, .disk = server.observer ? 0 : entropy.u64() | 1});
  }
  for (const state::SessionView& session : tree.sessions()) {
    plan.owners += static_cast<char>(replica_id_of(owner_of(session.id)).value);
  }
  return plan;
}

bool is_continued_by(const state::Service& tree, const FinishPlan& plan) {
  return tree.last_zxid() == plan.last_before() && tree.session_count() == plan.owners.size();
}

backup::NewCell begin_cell(state::Service& tree, const FinishPlan& plan) {
  CONCLAVE_ASSERT(is_continued_by(tree, plan));
  backup::NewCell cell;
  for (const auto& [server, disk] : plan.founders) {
    cell.founders.push_back({.id = replica_id_of(server), .voter = disk != 0, .disk = consensus::DiskId(disk)});
  }
  std::ranges::sort(cell.founders, {}, &consensus::Member::id);
  const ReplicaId first_voter = std::ranges::find_if(cell.founders, &consensus::Member::voter)->id;
  const consensus::Ballot ballot = paxos::next_ballot(first_voter, plan.zxid.epoch().value);

  uint32_t counter = 0;
  const auto apply = [&](state::FactBody fact) {
    state::Transaction transaction;
    transaction.zxid = Zxid(ballot.epoch(), ++counter);
    transaction.time_ms = plan.time_ms;
    transaction.facts.push_back(std::move(fact));
    const bool was_skipped = tree.apply(transaction).skipped;
    CONCLAVE_ASSERT(!was_skipped);
  };
  apply(state::EpochStartTxn{.secret = plan.secret, .record = state::first_record(plan.format)});
  // Until here, each server had its own version of this node, and counted as the owner of every session.
  const std::string config(state::kConfigPath);
  apply(state::SetDataTxn{.path = config, .data = plan.config, .version = 0});
  apply(state::SetAclTxn{.path = config, .acl = *tree.acl(config, state::super_identities()), .aversion = -1});
  auto owner = plan.owners.begin();
  for (const state::SessionView& session : tree.sessions()) {
    apply(state::MoveSessionTxn{.id = session.id, .owner = ReplicaId(static_cast<uint8_t>(*owner++))});
  }

  cell.at.index = Index(1);
  cell.at.ballot = ballot;
  cell.at.zxid = tree.last_zxid();
  return cell;
}

}  // namespace conclave::ensemble
