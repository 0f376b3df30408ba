#include "health/verdict.h"

#include <gtest/gtest.h>

#include "health/readiness.h"
#include "health/testing/reports.h"

namespace conclave::health::verdict_test {
namespace {

constexpr const char* kOneMayFail = "One of the voters can fail without stopping the cell.";
constexpr const char* kNoneMayFail = "The cell stops serving if one more voter fails.";

void expect(TestReports cell, bool ok, int64_t may_fail, const char* text, const char* more) {
  const Verdict verdict = judge(cell.all(), cell.status(1));
  EXPECT_EQ(verdict.text, text);
  EXPECT_EQ(verdict.more, more);
  EXPECT_EQ(verdict.ok, ok) << text;
  EXPECT_EQ(verdict.may_fail, may_fail) << text;
}

TEST(Verdict, AllInStep) {
  expect(TestReports(3), true, 1, "Serving. All three replicas are caught up.", kOneMayFail);
  expect(TestReports(5), true, 2, "Serving. All five replicas are caught up.",
         "Two of the voters can fail without stopping the cell.");
  expect(TestReports(2), true, 0, "Serving. Both replicas are caught up.", kNoneMayFail);
  expect(TestReports(1), true, 0, "Serving.", "This is the only replica: if it fails, the cell stops.");
}

TEST(Verdict, AVoterOrAnObserverIsSilent) {
  TestReports cell(4);
  cell.stop(4);
  expect(cell, false, 0, "Serving, but the other replicas have no contact with replica 4.", kNoneMayFail);
  cell.member(4).voter = false;
  expect(cell, false, 1, "Serving, but the other replicas have no contact with replica 4.", kOneMayFail);
}

TEST(Verdict, FollowersThatCannotReachEachOtherNeedTheirMaster) {
  TestReports cell(3);
  cell.cut(2, 3);
  expect(cell, false, 0, "Serving, but replica 2 and replica 3 cannot reach each other.", kNoneMayFail);
}

TEST(Verdict, OneIsBehindOrHasLostItsDisk) {
  TestReports cell(5);
  cell.member(5).is_behind = true;
  expect(cell, false, 1, "Serving, but replica 5 is behind.", kOneMayFail);
  cell.member(5).has_lost_disk = true;
  expect(cell, false, 1, "Serving, but replica 5 has lost its disk.", kOneMayFail);
}

TEST(Verdict, NoMaster) {
  TestReports cell(3);
  cell.master = 0;
  expect(cell, false, 0, "Not serving: replica 1 has no master.",
         "All voters are reachable; they should elect a master within seconds.");
  cell.stop(2);
  cell.stop(3);
  expect(cell, false, 0, "Not serving: replica 1 has no master.",
         "From replica 1, replicas 2 and 3 are not reachable; a master needs 2 of 3 voters.");
  admin::ReplicaStatus outside = cell.status(1);
  outside.waiting = {admin::Wait::membership, "the cell does not list this replica"};
  EXPECT_EQ(judge(cell.all(), outside).text, "Not serving: replica 1 is not a member of a cell yet.");
  EXPECT_EQ(judge(cell.all(), outside).more, "The cell does not list this replica.");
}

TEST(Verdict, AMasterWithoutAQuorum) {
  TestReports cell(3);
  cell.stop(2);
  EXPECT_TRUE(readiness_of(cell.status(1)).is_ready);
  cell.fail(3, admin::Ailment::disk_stalled);
  expect(cell, false, 0, "Not serving: replica 1 is the master and has lost its quorum.",
         "Replica 3 has a stalled disk. From replica 1, replica 2 is not reachable; a master needs 2 of 3 voters.");
  EXPECT_EQ(readiness_of(cell.status(1)).text, "not ready: no quorum of the voters makes progress");
  EXPECT_EQ(readiness_of(cell.status(3)).text, "not ready: this replica has a stalled disk");
}

TEST(Readiness, AReplicaThatRefusesConnectionsIsReadyOnlyIfNoOtherTakesClients) {
  TestReports cell(3);
  const auto is_ready = [&cell] {
    admin::ReplicaStatus status = cell.status(1);
    status.services.refuses_connections = true;
    return readiness_of(status).is_ready;
  };
  EXPECT_TRUE(is_ready()) << "only the probe has filled it";
  cell.progress(1).refuses_clients = cell.progress(2).refuses_clients = true;
  EXPECT_FALSE(is_ready());
  cell.progress(3).refuses_clients = true;
  EXPECT_TRUE(is_ready());
  cell.progress(3).refuses_clients = false;
  cell.stop(3);
  EXPECT_TRUE(is_ready());
}

TEST(Readiness, AReplicaWithoutAMasterIsReadyOnlyDuringAnElection) {
  TestReports cell(3);
  const auto is_ready = [&cell] {
    admin::ReplicaStatus status = cell.status(2);
    status.serves = true;  // It has not given up on finding a master yet.
    return readiness_of(status).is_ready;
  };
  cell.cut(1, 2);
  EXPECT_FALSE(is_ready()) << "replica 3 still follows replica 1";
  cell.stop(1);
  EXPECT_TRUE(is_ready());
}

TEST(Readiness, AFollowerJudgesTheQuorumAsItsMasterSeesIt) {
  for (const auto& [from, to] : {std::pair{1, 5}, {5, 1}}) {
    TestReports cell(5);
    cell.stop(3);
    cell.fail(4, admin::Ailment::disk_stalled);
    EXPECT_TRUE(readiness_of(cell.status(2)).is_ready);
    cell.cut(from, to);
    EXPECT_FALSE(readiness_of(cell.status(2)).is_ready);
  }
}

TEST(Readiness, DuringAnElectionAReplicaIsReadyIfItReachesAQuorum) {
  TestReports cell(3);
  const auto is_ready = [&cell] {
    admin::ReplicaStatus status = cell.status(2);
    status.serves = true;
    status.role = admin::Role::follower;
    return readiness_of(status).is_ready;
  };
  cell.stop(1);
  EXPECT_TRUE(is_ready());
  cell.stop(3);
  EXPECT_FALSE(is_ready());
}

TEST(Verdict, AMasterThatDoesNotTell) {
  TestReports cell(3);
  const auto from_follower = [&] { return judge({{{.status = cell.status(2)}}}, cell.status(2)); };
  EXPECT_FALSE(from_follower().ok);
  EXPECT_EQ(from_follower().more, "The master, replica 1, has not reported which replicas are caught up.");
  cell.stop(3);
  EXPECT_EQ(from_follower().text, "Serving, but the other replicas have no contact with replica 3.");
}

}  // namespace
}  // namespace conclave::health::verdict_test
