// Membership changes in whole cells, while some voter is not at its best.
#include <gmock/gmock.h>

#include "replica/testing/linked_cell.h"

namespace conclave::replica::quorum_check_test {
namespace {

using state::Code;
using testing::HasSubstr;

class WorkingQuorum : public LinkedCell {
 protected:
  Code change(state::ReconfigRequest request, ReplicaId at) {
    const state::Request asked{.identities = state::super_identities(), .body = std::move(request)};
    return cell->write(at, asked, Duration::seconds(120)).value().outcome.code;
  }
  Code remove(ReplicaId id) { return change({.leaving = {id}}, master); }
  std::string refusal() { return cell->at(cell->wait_for_master()).status().member_change; }
  static std::string voter(ReplicaId id) { return "voter " + to_string(id); }
};
INSTANTIATE_TEST_SUITE_P(Engines, WorkingQuorum, kEveryEngine, engine_name);

TEST_P(WorkingQuorum, OnlyTheDeadVoterCanBeRemoved) {
  start();
  cell->world.host(follower).crash();
  EXPECT_EQ(remove(third), Code::new_config_no_quorum);
  EXPECT_THAT(refusal(), HasSubstr(voter(follower) + " is down"));
  EXPECT_EQ(change({.joining = {{.id = third, .voter = false, .address = {.peers = {{"host", 1}}}}}}, master),
            Code::new_config_no_quorum);
  EXPECT_EQ(change({.leaving = {master}}, third), Code::new_config_no_quorum);
  EXPECT_TRUE(succeeds(master, next_node(1)));
  EXPECT_EQ(remove(follower), Code::ok);
  EXPECT_TRUE(succeeds(master, next_node(1)));
}

TEST_P(WorkingQuorum, TheMasterStaysIfTheOthersCannotReachEachOther) {
  start();
  cell->world.cut(follower.value, third.value);
  run_for_ms(3000);
  EXPECT_EQ(change({.leaving = {master}}, follower), Code::new_config_no_quorum);
  EXPECT_THAT(refusal(), HasSubstr("reaches a majority"));
  cell->world.heal_all();
  run_for_ms(1000);
  EXPECT_EQ(change({.leaving = {master}}, follower), Code::ok);
}

TEST_P(WorkingQuorum, AVoterThatHasJustHungDoesNotCount) {
  start();
  cell->world.host(follower).pause();
  EXPECT_EQ(remove(third), Code::new_config_no_quorum);
  cell->world.host(follower).resume();
  EXPECT_EQ(remove(third), Code::ok);
}

TEST_P(WorkingQuorum, AVoterWithoutItsDiskDoesNotCount) {
  start();
  cell->world.host(follower).crash();
  cell->world.host(follower).disk().wipe();
  cell->world.host(follower).restart();
  run_for_ms(2000);
  EXPECT_EQ(remove(third), Code::new_config_no_quorum);
  EXPECT_THAT(refusal(), HasSubstr(voter(follower) + " has failed or lost its data"));
  EXPECT_EQ(remove(follower), Code::ok);
}

TEST_P(WorkingQuorum, AVoterWithAHungDiskDoesNotCount) {
  start();
  cell->world.host(follower).disk().stall();
  run_for_ms(4000);
  EXPECT_EQ(remove(third), Code::new_config_no_quorum);
  EXPECT_THAT(refusal(), HasSubstr(voter(follower) + " has failed"));
}

TEST_P(WorkingQuorum, AWitnessCountsLikeAnyVoter) {
  start(3, [](Options& options) {
    options.consensus.members.back().witness = true;
    options.consensus.witness = options.consensus.self == ReplicaId(3);
  });
  cell->world.host(3).crash();
  EXPECT_EQ(remove(follower), Code::new_config_no_quorum);
  cell->world.host(3).restart();
  EXPECT_EQ(remove(follower), Code::ok);
}

TEST_P(WorkingQuorum, AChangeWaitsAWhileForAVoterThatIsCatchingUp) {
  start();
  shape(follower, megabits(2));
  add_nodes(40, 100'000);
  EXPECT_EQ(remove(third), Code::new_config_no_quorum);
  EXPECT_THAT(refusal(), HasSubstr(voter(follower) + " has not caught up"));
  EXPECT_EQ(remove(third), Code::ok);
}

TEST_P(WorkingQuorum, ANewVoterMayMakeUpForADeadOne) {
  start(4);
  cell->world.host(follower).crash();
  const state::ReconfigRequest::Joining promoted{
      .id = ReplicaId(4), .voter = true, .address = {.peers = {{"host", 1}}}};
  EXPECT_EQ(change({.joining = {promoted}, .leaving = {third}}, master), Code::ok);
  EXPECT_TRUE(succeeds(master, next_node(1)));
}

TEST_P(WorkingQuorum, ANewVoterMayTakeLongOverItsSnapshot) {
  start(4, [](Options& options) {
    options.newcomer_patience = Duration::seconds(3);
    options.snapshot_entries = 10;
    options.entries_kept_in_memory = 0;
    options.snapshot_share_percent = 0;
    options.journal_segment_bytes = 64 << 10;
  });
  cell->world.host(4).crash();
  add_nodes(100, 30'000);
  shape(ReplicaId(4), megabits(2));
  cell->world.host(4).restart();
  EXPECT_EQ(change({.joining = {{.id = ReplicaId(4), .voter = true, .address = {.peers = {{"host", 1}}}}}}, master),
            Code::ok);
}

}  // namespace
}  // namespace conclave::replica::quorum_check_test
