#include "admin/session/report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "health/four_letter.h"

namespace conclave::cli {
namespace {

using testing::EndsWith;
using testing::HasSubstr;

const env::Address kA{"a", 1};
const env::Address kB{"b", 2};
const env::Address kC{"c", 3};

std::string mntr(std::string_view state, int64_t applied, std::string_view more = "") {
  return "zk_version\t3.8.0-conclave\nzk_server_state\t" + std::string(state) +
         "\nzk_znode_count\t5\nzk_global_sessions\t2\nconclave_engine\traft\nconclave_ballot\t7.1\nconclave_applied\t" +
         std::to_string(applied) + "\n" + std::string(more);
}

ReplicaReport of_mntr(const env::Address& address, const Result<std::string>& answer, bool tls = false) {
  return health::read_report(address, {.mntr = answer, .tls = tls});
}

CellReport three(Result<std::string> a, Result<std::string> b, Result<std::string> c) {
  return {{of_mntr(kA, a), of_mntr(kB, b), of_mntr(kC, c)}};
}

const Result<std::string> kDown = fail(ErrorKind::io, "connection refused");

TEST(Status, ReadsMntr) {
  const ReplicaReport report = of_mntr(kA, mntr("leader", 12, "zk_synced_followers\t2\nno tab\n"));
  EXPECT_TRUE(report.leads());
  EXPECT_EQ(report.figure("ballot"), "7.1");
  EXPECT_EQ(report.status.log.value().applied, 12U);
  EXPECT_EQ(report.status.id, std::nullopt);
  EXPECT_EQ(report.figure("none"), "");
}

// A cell that is upgraded: replicas tell their own figures in mntr, as the first release does, or in cell.
TEST(Status, ReadsBothReleases) {
  const std::string now = "zk_version\t3.8.0\nzk_server_state\tleader\nzk_leader_uptime\t5\nzk_conclave_applied\t31\n";
  const auto knows_cell = [](const std::string& answer) { return health::next_request({answer}, {}).has_value(); };
  EXPECT_TRUE(knows_cell(now));
  EXPECT_FALSE(knows_cell(mntr("leader", 31)));
  EXPECT_FALSE(knows_cell("zk_version\t3.8.0\nzk_server_state\tleader\n")) << "Apache ZooKeeper";
  const ReplicaReport report = health::read_report(
      kA, {.mntr = now, .cell = "conclave_engine\traft\nconclave_applied\t32\nzk_member_change\tnone\n"});
  EXPECT_EQ(report.status.log.value().applied, 31U);
  EXPECT_EQ(report.figure("engine"), "raft");
  EXPECT_EQ(report.figure("member_change"), "none");
  EXPECT_TRUE(of_mntr(kA, kDown).figures.empty());
}

TEST(Status, ReplicasOfDifferentCellsAreNotHealthy) {
  const std::string ours = "conclave_cell_identity\t0000-0000-0000-0001\n";
  const std::string leader = mntr("leader", 3, ours + "zk_synced_followers\t2\n");
  EXPECT_TRUE(three(leader, mntr("follower", 3, ours), mntr("follower", 3)).healthy()) << "during an upgrade";
  const CellReport mixed = three(leader, mntr("follower", 3, ours), mntr("follower", 3, "conclave_cell_identity\t9\n"));
  EXPECT_FALSE(mixed.healthy());
  EXPECT_THAT(mixed.verdict(), HasSubstr("different cells"));

  const ReplicaReport refused =
      health::read_report(kA, {.mntr = "This ZooKeeper instance is not currently serving requests\n",
                               .cell = "zk_waits_for\tits data is of another cell\n"});
  EXPECT_EQ(refused.problem(), "reachable, knows no master: its data is of another cell");
}

TEST(Status, NamesWhatIsWrongWithAReplicaThatServes) {
  const auto with = [](std::string_view figures) {
    return three(mntr("leader", 5), mntr("follower", 5, figures), mntr("follower", 5));
  };
  const CellReport above = with("zk_conclave_tree_bytes\t47185920\nzk_conclave_tree_bytes_max\t41943040\n");
  EXPECT_THAT(table_text(above, false),
              HasSubstr("b:2: the tree takes 45.0 MiB, more than this replica's memory limit"));
  EXPECT_THAT(json_text(above), HasSubstr(R"("warnings": ["the tree takes 45.0 MiB)"));
  EXPECT_THAT(table_text(with("tree_bytes\t99\ntree_bytes_max\t100\n"), false), HasSubstr("close to"));
  EXPECT_THAT(table_text(with("waits_for\tit has no vote\n"), false), HasSubstr("b:2: it has no vote\n"));
  EXPECT_THAT(table_text(with("damaged\t2\n"), false), HasSubstr("b:2: the replica's journal is damaged"));
  EXPECT_THAT(table_text(with("tree_bytes\t90\ntree_bytes_max\t100\nwaits_for\tnothing\ndamaged\t0\n"), false),
              testing::Not(HasSubstr("b:2: ")));
}

TEST(Status, EveryReasonNotToServe) {
  EXPECT_EQ(of_mntr(kA, kDown).problem(), "not reachable: connection refused");
  EXPECT_EQ(of_mntr(kA, "This ZooKeeper instance is not currently serving requests\n").problem(),
            "reachable, knows no master");
  EXPECT_THAT(of_mntr(kA, "HTTP/1.1 400 Bad Request\r\n").problem(), HasSubstr("port of the lock service"));
  const ReplicaReport closed = of_mntr(kA, fail(ErrorKind::closed, "the connection was closed without an answer"));
  EXPECT_TRUE(closed.is_foreign());
  EXPECT_THAT(closed.problem(), HasSubstr("port of the lock service"));
  EXPECT_THAT(of_mntr(kA, "").problem(), HasSubstr("port of the lock service, or one for TLS (--tls-ca)?"));
}

TEST(Status, FindsTheMasterWithoutMntr) {
  const health::Answers answers{.mntr = "mntr is not executed because it is not in the whitelist.\n",
                                .srvr = "Zookeeper version: 3.8.0-conclave-0.2.0\nMode: leader\n"};
  const CellReport cell{{health::read_report(kA, answers)}};
  EXPECT_EQ(cell.verdict(), "a:1 is master");
  EXPECT_THAT(table_text(cell, false), HasSubstr("does not answer mntr"));
  EXPECT_EQ(health::next_request(answers, {"digest:a:b"}), "cell status\ndigest:a:b\n");
  EXPECT_EQ(health::next_request({mntr("leader", 1, "zk_conclave_id\t1\n")}, {"digest:a:b"}), "cell status\n");
}

TEST(Status, EveryReasonNotToAnswerWithinTls) {
  const auto problem = [](std::string_view why) {
    const ReplicaReport report =
        of_mntr(kA, fail(ErrorKind::closed, "the connection was closed without an answer: " + std::string(why)), true);
    EXPECT_TRUE(report.is_foreign());
    return report.problem();
  };
  EXPECT_EQ(problem("TLS handshake: the certificate is for b, not for a"),
            "reachable, but does not answer over TLS: the certificate is for b, not for a; check the TLS port and the "
            "certificates");
  EXPECT_EQ(
      problem("TLS: no certificate was shown"),
      "reachable, but does not answer over TLS: no certificate was shown; check the TLS port and the certificates");
  EXPECT_EQ(problem("connection reset"),
            "reachable, but does not answer over TLS: connection reset; check the TLS port and the certificates");
  EXPECT_THAT(of_mntr(kA, "HTTP/1.1 400 Bad Request\r\n", true).problem(), EndsWith("port of the lock service?"));
}

struct HealthCase {
  CellReport cell;
  bool healthy;
  const char* verdict;
};

TEST(Status, HealthyWithOneMasterAndAQuorumOnly) {
  const std::string sees_two = "zk_quorum_size\t3\nzk_synced_followers\t2\n";
  const std::string sees_none = "zk_quorum_size\t3\nzk_synced_followers\t0\n";
  const HealthCase cases[] = {
      {three(mntr("leader", 1, sees_two), mntr("follower", 1), mntr("follower", 1)), true, "a:1 is master"},
      {three(mntr("leader", 1, sees_none), mntr("follower", 1), kDown), true, "a:1 is master"},
      {three(kDown, mntr("follower", 1), mntr("follower", 1)), false, "no master"},
      {three(kDown, kDown, kDown), false, "no replica could be queried"},
      {three(mntr("leader", 1), mntr("leader", 1), mntr("follower", 1)), false, "a:1 and b:2 say that they are master"},
      {three(mntr("leader", 1, sees_none), kDown, kDown), false, "a:1 is master, without a quorum"},
      {three(mntr("leader", 1, sees_none), mntr("observer", 1), kDown), false, "a:1 is master, without a quorum"},
      {{{of_mntr(kA, mntr("leader", 1, sees_two))}}, true, "a:1 is master"},
      {{{of_mntr(kA, mntr("leader", 1, sees_none))}}, false, "a:1 is master, without a quorum"},
      // Three voters of which one is down, and two observers: the first release counted these in the quorum.
      {{{of_mntr(kA, mntr("leader", 1, "zk_quorum_size\t5\nzk_synced_followers\t1\nzk_synced_observers\t2\n"))}},
       true,
       "a:1 is master"},
      {{{of_mntr(kA,
                 mntr("leader", 1,
                      "zk_leader_uptime\t9\nzk_quorum_size\t3\nzk_synced_followers\t0\nzk_synced_observers\t2\n"))}},
       false,
       "a:1 is master, without a quorum"},
      {{{of_mntr(kA, mntr("standalone", 1))}}, true, "a:1 is master"},
      {{{of_mntr(kA, mntr("read-only", 1))}}, false, "no master"},
  };
  for (const HealthCase& c : cases) {
    EXPECT_EQ(c.cell.healthy(), c.healthy) << c.cell.verdict();
    EXPECT_EQ(c.cell.verdict(), c.verdict);
  }
}

TEST(Status, ATableFitsTheScreen) {
  const CellReport cell = three(mntr("leader", 120, "zk_quorum_size\t3\n"), mntr("follower", 100), kDown);
  EXPECT_EQ(table_text(cell, false),
            "REPLICA  ROLE      BALLOT  ZXID  LAG  NODES  CLIENTS\n"
            "a:1      master    7.1     -     0    5      -\n"
            "b:2      follower  7.1     -     20   5      -\n"
            "c:3      -         -       -     -    -      -\n"
            "c:3: not reachable: connection refused\n"
            "warning: only 2 of 3 voters are up\n"
            "a:1 is master\n");
  EXPECT_THAT(
      table_text(cell, true),
      HasSubstr("REPLICA  ROLE      ENGINE  BALLOT  COMMITTED  APPLIED  ZXID  LAG  SNAPSHOT  NODES  SESSIONS  CLIENTS"
                "  CELL\n"
                "a:1      master    raft    7.1     -          120      -     0    -         5      2         -      "
                "  -\n"));
}

TEST(Status, AFollowerAloneIsPartOfAHealthyCell) {
  CellReport cell{{of_mntr(kB, mntr("follower", 1))}};
  cell.master_elsewhere = true;
  EXPECT_TRUE(cell.healthy());
  EXPECT_EQ(cell.verdict(), "there is a master, but it is not among the queried replicas");
}

// Apache ZooKeeper tells no log positions; the zxid of srvr stands in.
TEST(Status, LagByZxidWithinOneEpoch) {
  const auto report = [](const env::Address& address, const char* state, const char* zxid) {
    return health::read_report(address,
                               {.mntr = "zk_server_state\t" + std::string(state) + "\n",
                                .srvr = "Zookeeper version: 3.8.0\nZxid: " + std::string(zxid) + "\nMode: x\n"});
  };
  const CellReport cell{{report(kA, "leader", "0x200000009"), report(kB, "follower", "0x200000004"),
                         report(kC, "follower", "0x100000009")}};
  EXPECT_EQ(cell.replicas[0].figure("zxid"), "0x200000009");
  const std::string table = table_text(cell, false);
  EXPECT_THAT(table, HasSubstr("b:2      follower  -       0x200000004  5    "));
  EXPECT_THAT(table, HasSubstr("c:3      follower  -       0x100000009  -    "));
  EXPECT_EQ(of_mntr(kA, kDown).figure("zxid"), "");
}

TEST(Status, Json) {
  EXPECT_EQ(
      json_text({{of_mntr(kA, "zk_server_state\tstandalone\nzk_x\t-5\nzk_y\ta\"\\\x01\nzk_z\t0x10\n")}}),
      "{\"healthy\": true, \"verdict\": \"a:1 is master\", \"replicas\": [{\"address\": \"a:1\", \"serves\": true, "
      "\"master\": true, \"mode\": \"standalone\", \"problem\": \"\", \"figures\": {\"server_state\": "
      "\"standalone\", \"x\": -5, \"y\": \"a\\\"\\\\\\u0001\", \"z\": \"0x10\"}, \"warnings\": []}], \"problems\": [], "
      "\"failures_tolerated\": null, \"voters\": 1, "
      "\"voters_up\": 1}\n");
}

TEST(Status, AWitnessCountsForTheMajorityAndServesNobody) {
  const CellReport well = three(mntr("leader", 9), kDown, mntr("witness", 9, "zk_waits_for\tnothing\n"));
  EXPECT_TRUE(well.healthy());
  EXPECT_FALSE(well.replicas[2].serves());
  EXPECT_THAT(table_text(well, false), testing::Not(HasSubstr("c:3: ")));
  const CellReport waiting = three(kDown, kDown, mntr("witness", 9, "zk_waits_for\tno master is known\n"));
  EXPECT_THAT(table_text(waiting, false), HasSubstr("c:3: a witness: no master is known\n"));
}

TEST(StatusOfStates, SaysWhichAreWrongDisputedOrHealed) {
  const auto with_cell = [](const env::Address& address, const std::string& cell) {
    return health::read_report(address, {.mntr = mntr("follower", 1), .cell = cell + "conclave_state_reason\tR\n"});
  };
  const CellReport cell{
      {of_mntr(kA,
               "This ZooKeeper instance is not currently serving requests\nzk_conclave_state\thealing\n"
               "zk_conclave_state_reason\tR\nzk_conclave_healing_waits_for\tW\n"),
       with_cell(kB, "conclave_state\tdisputed\n"),
       with_cell(kC, "conclave_state\tsound\nconclave_heals\t2\nconclave_wrong_state_file\tF\n")}};
  const std::string text = table_text(cell, /*wide=*/false);
  EXPECT_THAT(text, HasSubstr("a:1: not serving because the replica's state has diverged: R; waiting for W\n"));
  EXPECT_THAT(text, HasSubstr(": its state is disputed: R\n"));
  EXPECT_THAT(
      text,
      HasSubstr(
          ": the replica has healed (replaced its corrupt state) 2 times since it started; last reason: R; see F\n"));
}

}  // namespace
}  // namespace conclave::cli
