// The conditions that tests/system/doctor_test.py does not produce in a real cell. The fixture has the
// answers of release 0.2.0.
#include "health/findings.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "health/four_letter.h"
#include "health/problems.h"
#include "health/readiness.h"
#include "health/roll.h"
#include "health/testing/reports.h"
#include "health/verdict.h"

namespace conclave::health::findings_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::StartsWith;

class DoctorTest : public ::testing::Test {
 protected:
  DoctorTest() {
    for (const int id : {1, 2, 3}) {
      seen.replicas.push_back(read_report(
          {fmt::format("h{}", id), 2181},
          {fmt::format("zk_version\t3.8.0-conclave-0.2.0\nzk_server_state\t{}\nid\t{}\nwaits_for\tnothing\n"
                       "without_tls\tnone\nquorum_size\t3\nleader_uptime\t1\nsynced_followers\t2\ncommitted\t9\n"
                       "backup_time_seconds\t999000\nbackup_age_seconds\t1000\nbackup_interval_seconds\t3600\n"
                       "backup_archive_time_seconds\t999990\nfollowers\t2=9 3=9\nmembers\tserver.1=h1:1:2 "
                       "server.2=h2:1:2 server.3=h3:1:2 version=1\n",
                       id == 1 ? "leader" : "follower", id)}));
    }
  }

  auto& figures(size_t id) { return seen.replicas.at(id - 1).figures; }
  std::vector<std::string> findings() const {
    CellReport later;
    for (const ReplicaReport& replica : seen.replicas) {
      std::string mntr;
      for (const auto& [key, value] : replica.figures) mntr += fmt::format("{}\t{}\n", key, value);
      later.replicas.push_back(read_report(replica.address, {mntr}));
    }
    measure_lag(seen, &later);
    std::vector<std::string> all;
    for (const Finding& one : diagnose(later, 1'000'000))
      all.push_back(fmt::format("{}{}: {}", one.is_critical ? "critical " : "", one.check, one.problem));
    return all;
  }

  CellReport seen;
};

TEST_F(DoctorTest, AFollowerThatCatchesUpWithinTheSecondDoesNotLag) {
  figures(1)["committed"] = "20";
  EXPECT_THAT(findings(), IsEmpty());
  figures(1)["followers"] = "2=20 3=8";
  EXPECT_THAT(findings(), ElementsAre(StartsWith("lag: voter 3 (h3) is more than a second behind")));
}

TEST_F(DoctorTest, OneReplicaWithRecentBackupsIsEnough) {
  for (const size_t id : {1U, 2U, 3U}) {
    EXPECT_THAT(findings(), IsEmpty());
    figures(id)["backup_archive_time_seconds"] = "999000";
  }
  EXPECT_THAT(findings(), ElementsAre("backup: the log has not been archived for 16 min"));
  figures(2)["backup_time_seconds"] = "999001";
  figures(2)["backup_age_seconds"] = "7201";
  EXPECT_THAT(findings(), ElementsAre("backup: the last verified backup is 2 h old"));
}

TEST_F(DoctorTest, AGapInTheArchiveCountsUntilTheNextBackup) {
  figures(1)["backup_gap_time_seconds"] = "999500";
  EXPECT_THAT(findings(), ElementsAre(StartsWith("backup: the archive has missed log entries")));
  figures(1)["backup_time_seconds"] = "999600";
  EXPECT_THAT(findings(), IsEmpty());
}

class WithAnObserver : public DoctorTest {
 protected:
  WithAnObserver() {
    ReplicaReport observer = seen.replicas.back();
    observer.figures["server_state"] = "observer";
    observer.figures["id"] = "4";
    seen.replicas.push_back(observer);
    figures(1)["members"] = "server.1=h1:1:2 server.2=h2:1:2 server.3=h3:1:2 server.4=h4:1:2:observer version=1";
    figures(1)["followers"] = "2=9 3=9 4=9";
  }
};

TEST_F(WithAnObserver, AMajorityInOneZoneIsAFindingIfThereAreThreeZones) {
  figures(1)["zone"] = figures(2)["zone"] = "a";
  figures(3)["zone"] = figures(4)["zone"] = "b";
  EXPECT_THAT(findings(), IsEmpty());
  figures(4)["zone"] = "c";
  EXPECT_THAT(findings(), ElementsAre(StartsWith("zone: 2 of 3 voters are in the zone a")));
}

TEST_F(WithAnObserver, ALearnerNeedsAutomaticRepair) {
  figures(1)["mark.4"] = "learner";
  figures(1)["repair"] = "enabled; learners: 4";
  EXPECT_THAT(findings(), ElementsAre(StartsWith("spare: ")));
  figures(1)["repair"] = "disabled; learners: 4";
  EXPECT_THAT(findings(), ElementsAre(StartsWith("repair: learner 4 gets no vote")));
}

TEST_F(WithAnObserver, ASpareSatisfiesAutomaticRepair) {
  figures(1)["mark.4"] = "spare";
  figures(1)["repair"] = "enabled; spares: 4";
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(DoctorTest, MeasuresTheLagAlsoIfTheMasterChanged) {
  figures(1)["server_state"] = "follower";
  figures(2)["server_state"] = "leader";
  figures(2)["followers"] = "1=9 3=8";
  EXPECT_THAT(findings(), ElementsAre(StartsWith("lag: voter 3")));
}

TEST(Doctor, NamesAServiceThatOnlySomeReplicasHave) {
  for (const auto service : {&admin::Services::has_etcd, &admin::Services::has_super_user}) {
    CellReport cell = TestReports(3).all();
    for (size_t i = 0; i < 3; ++i) {
      cell.replicas[i].status.services.*service = true;
      EXPECT_EQ(std::ranges::count(diagnose(cell, 0), "services", &Finding::check), i < 2 ? 1 : 0);
    }
  }
}

TEST_F(DoctorTest, CriticalFindingsComeFirst) {
  figures(1)["damaged"] = "2";
  figures(2)["crl_expiry_seconds"] = "1003000";
  figures(3)["peer_certificate_expiry_seconds"] = "1000000";
  figures(3)["state"] = "wrong";
  EXPECT_THAT(
      findings(),
      ElementsAre(StartsWith("critical corruption: the state of replica 3 (h3:2181) is wrong"),
                  "critical certificate: the certificate for other replicas of replica 3 (h3:2181) has expired",
                  "corruption: replica 1 (h1:2181) has 2 damaged log entries",
                  "certificate: the revocation list for clients of replica 2 (h2:2181) expires in less than 1 h"));
}

TEST_F(DoctorTest, AnOlderReleaseIsNotTakenForHealthyOrForDifferentSettings) {
  figures(3)["version"] = "3.8.0-conclave-0.1.0";
  figures(3).erase("without_tls");
  figures(1)["setting.cell.reconfig"] = figures(2)["setting.cell.reconfig"] = "true";
  EXPECT_THAT(findings(),
              ElementsAre(StartsWith("unchecked: replica 3"),
                          "versions: the replicas run different builds: 0.1.0 on h3:2181; 0.2.0 on h1:2181, h2:2181"));
}

TEST_F(DoctorTest, AnOlderMasterStillShowsThatAVoterIsMissing) {
  figures(1).erase("followers");
  figures(1)["synced_followers"] = "1";
  seen.replicas.pop_back();
  EXPECT_THAT(findings(), ElementsAre("member: only 2 of 3 voters are up"));
}

TEST(Doctor, AReplicaWithStaleDataIsBehindAndKnowsItsMaster) {
  CellReport cell = TestReports(3).all();
  admin::ReplicaStatus& stale = cell.replicas[2].status;
  stale.serves = false;
  stale.role = admin::Role::none;
  cell.replicas[0].status.members[2].is_behind = true;
  EXPECT_EQ(problems_of(cell).at(0).cause, Cause::behind);
  EXPECT_THAT(readiness_of(stale).text, testing::HasSubstr("behind its master"));
}

TEST(Doctor, NamesAResolverOrALinkThatIsTheCause) {
  TestReports reports(3);
  CellReport cell = reports.all();
  cell.replicas[2].status.serves = false;
  cell.replicas[2].status.members[0].resolver_error = "resolve h1: no answer for 5 s";
  cell.replicas[0].status.members[1].stalled_connections = 2;
  cell.replicas[0].status.members[2].saturated_bytes_per_second = 250'000;
  std::vector<std::string> texts;
  for (const Finding& one : diagnose(cell, 0)) texts.push_back(one.problem);
  EXPECT_THAT(
      texts, testing::IsSupersetOf(
                 {"replica 3 cannot resolve the name of replica 1: resolve h1: no answer for 5 s",
                  "the connections from replica 1 to replica 2 keep timing out with data in flight, although they open",
                  "the link from replica 1 to replica 3 is saturated: it carries 2.0 Mbit/s"}));
}

TEST(Doctor, AConfigurationWithoutMostVotersCouldBootstrapASecondCell) {
  CellReport cell = TestReports(3).all();
  const auto warnings = [&cell] { return std::ranges::count(diagnose(cell, 0), "settings", &Finding::check); };
  cell.replicas.back().status.configured_voters = {2, 3, 4};
  EXPECT_EQ(warnings(), 0);
  cell.replicas.back().status.configured_voters = {3, 4, 5};
  EXPECT_EQ(warnings(), 1);
}

TEST_F(DoctorTest, ReplicasOfTwoCellsAreNotCompared) {
  figures(1)["cell_identity"] = "a";
  figures(2)["cell_identity"] = "b";
  EXPECT_THAT(findings(), ElementsAre("critical master: the replicas belong to different cells"));
}

std::vector<Finding> findings_of(const CellReport& cell, std::string_view check) {
  std::vector<Finding> found = diagnose(cell, 0);
  std::erase_if(found, [check](const Finding& one) { return one.check != check; });
  return found;
}

TEST(Doctor, ReportsClockSkewBeyondTheTimeOfTheRequests) {
  CellReport cell = TestReports(3).all();
  for (ReplicaReport& one : cell.replicas) one.status.clock_ms = one.status.id == 2 ? 13'000 : 10'000;
  for (ReplicaReport& one : cell.replicas) one.compare_clocks(8'000, 10'000);
  EXPECT_THAT(findings_of(cell, "clock"), IsEmpty());
  for (ReplicaReport& one : cell.replicas) one.compare_clocks(9'900, 10'000);
  EXPECT_THAT(findings_of(cell, "clock").at(0).problem, StartsWith("clock skew: the clock of replica 2"));
}

TEST(Doctor, ReportsGivenServersThatAreNotMembers) {
  TestReports reports(3);
  reports.stop(3);
  CellReport cell = reports.all();
  cell.replicas.push_back({{"alias", 2181}, Reach::unreachable, "not reachable"});
  EXPECT_THAT(findings_of(cell, "unchecked"), IsEmpty()) << "it may be the member that is down";
  cell.replicas.push_back({{"other", 2181}, Reach::unreachable, "not reachable"});
  EXPECT_EQ(findings_of(cell, "unchecked").size(), 2U);
  cell.replicas.push_back({.address = {"h4", 2181}, .status = {.id = 4}});
  EXPECT_EQ(findings_of(cell, "member").front().problem, "replica 4 (h4:2181) is not a member of this cell");
}

TEST(Doctor, DoesNotAdviseRecoveryWhileDisksHang) {
  TestReports reports(3);
  for (const int id : {1, 2, 3}) reports.fail(id, admin::Ailment::disk_stalled);
  EXPECT_THAT(findings_of(reports.all(), "master").at(0).fix, StartsWith("Fix the disks"));
  EXPECT_EQ(CellReport({{{"h", 2181}, Reach::unreachable}}).verdict(), "no replica could be queried");
}

}  // namespace
}  // namespace conclave::health::findings_test
