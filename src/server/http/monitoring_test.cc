// What there is at each path, over a scripted replica and a real front end.
#include "server/http/monitoring.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>

#include "frontend/zookeeper/testing/fakes.h"
#include "replica/vitals/report.h"

namespace conclave::server {
namespace {

namespace zookeeper = frontend::zookeeper;
using testing::AllOf;
using testing::HasSubstr;
using testing::MatchesRegex;
using testing::Not;

// As if the loop turned at once.
class AtOnce final : public env::Executor {
 public:
  void post(Task task) override { task(); }
  env::TimerId schedule(Duration, Task) override { return 0; }
  void cancel(env::TimerId) override {}
};

class MonitoringTest : public testing::Test {
 protected:
  MonitoringTest() {
    settings.version = "3.8.0-test";
    settings.data_directory = "/data";
    settings.listen = {{"", 2181}};
    settings.environment_lines = [] { return std::vector<std::string>{"os.name=Linux"}; };
    replica.disk = {.journal_bytes = 8, .snapshot_bytes = 7};
    server = std::make_unique<zookeeper::Server>(clock, executor, entropy, replica, settings);
  }

  // A cell of three; this replica is the first.
  void join_cell(replica::Standing standing) {
    replica.standing = standing;
    replica.master = ReplicaId(standing == replica::Standing::master ? 1 : 2);
    replica.peers.resize(3);
    for (size_t i = 0; i < 3; ++i) {
      replica.peers[i].id = ReplicaId(static_cast<uint8_t>(i + 1));
      replica.peers[i].peer_address = {fmt::format("10.0.0.{}", i + 1), 2888};
      replica.peers[i].connected = replica.peers[i].synced = i != 2;
    }
    replica.apply(state::SetDataRequest{.path = "/zookeeper/config",
                                        .data = "server.1=10.0.0.1:2888:3888:participant;0.0.0.0:2181\n"
                                                "server.2=10.0.0.2:2888:3888:participant\n"
                                                "server.3=10.0.0.3:2888:3888:observer\nversion=100000001"},
                  {}, state::super_identities());
  }

  HttpAnswer get(std::string_view path) {
    AtOnce loop;
    OnDemand<Figures> figures(loop, [&] {
      Figures now = take_figures(replica, *server, settings, clock.now());
      now.status = report_of(replica);
      now.parts = {{.help = "Waiters", .figures = {{"lock_waiters", 7}}},
                   {.kind = PartFigures::Kind::counter, .help = "Records", .figures = {{"audit_dropped", 8}}}};
      return now;
    });
    Listings listings(loop, replica, *server);
    HttpAnswer answer = answer_path(path, figures, listings, settings);
    for (pieces = 1; answer.rest; ++pieces) {
      const std::string piece = answer.rest().value();
      if (piece.empty()) break;
      answer.body += piece;
    }
    return answer;
  }
  nlohmann::json command(const std::string& name) {
    const HttpAnswer answer = get("/commands/" + name);
    EXPECT_EQ(answer.status, 200U);
    EXPECT_EQ(answer.type, "application/json");
    return nlohmann::json::parse(answer.body);
  }

  env::FakeClock clock;
  env::FakeExecutor executor{&clock};
  env::FakeEntropy entropy;
  replica::FakeReplica replica{&executor};
  zookeeper::Settings settings;
  std::unique_ptr<zookeeper::Server> server;
  int pieces = 0;  // of the last answer
};

TEST_F(MonitoringTest, HealthAndReadiness) {
  EXPECT_EQ(get("/health").status, 200U);
  EXPECT_EQ(get("/ready").body, "ready\n");
  replica.is_serving = false;
  EXPECT_EQ(get("/health").status, 200U) << "it works, and waits for a master";
  EXPECT_EQ(get("/ready").status, 503U);
  EXPECT_EQ(get("/ready").body, "not ready: no master is known\n");
  replica.is_serving = true;
  replica.waits_for = "this replica has lost its disk";
  EXPECT_EQ(get("/ready").status, 503U) << "it serves, and has no vote";
  EXPECT_EQ(get("/ready").body, "not ready: this replica has lost its disk\n");
  EXPECT_EQ(get("/elsewhere").status, 404U);
}

TEST_F(MonitoringTest, ALoopThatDoesNotTurnIsNoHealth) {
  OnDemand<Figures> figures(executor, [] { return Figures(); }, std::chrono::milliseconds(1));
  Listings listings(executor, replica, *server);
  EXPECT_EQ(answer_path("/health", figures, listings, settings).status, 503U);
  EXPECT_EQ(answer_path("/commands/ruok", figures, listings, settings).status, 503U);
}

// What Prometheus takes: every name once declared, with its samples right behind.
TEST_F(MonitoringTest, MetricsAreInTheTextFormat) {
  join_cell(replica::Standing::master);
  const HttpAnswer answer = get("/metrics");
  EXPECT_THAT(answer.type, HasSubstr("version=0.0.4"));
  std::istringstream lines(answer.body);
  std::set<std::string> declared;
  std::string name;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("# HELP ")) {
      name = line.substr(7, line.find(' ', 7) - 7);
      EXPECT_TRUE(declared.insert(name).second) << name;
    } else if (line.starts_with("# TYPE ")) {
      EXPECT_THAT(line, MatchesRegex("# TYPE " + name + " (gauge|counter|summary)"));
    } else {
      EXPECT_THAT(
          line, MatchesRegex(name + "(_sum|_count)?([{][a-z]+=\"[^\"]*\"(,[a-z]+=\"[^\"]*\")*[}])? (-?[0-9.e+]+|NaN)"));
    }
  }
  for (const char* line : {"\nquorum_size 3\n", "\nsynced_followers 1\n", "\nznode_count ", "\navg_latency 0\n",
                           "\nreadlatency{quantile=\"0.9\"} NaN\n", "\nfsynctime_count 0\n",
                           "\nconclave_peer_connected{replica=\"3\"} 0\n", "\nconclave_lock_waiters 7\n",
                           "\nconclave_audit_dropped 8\n"}) {
    EXPECT_THAT(answer.body, HasSubstr(line));
  }
  replica.standing = replica::Standing::follower;
  EXPECT_THAT(get("/metrics").body, AllOf(HasSubstr("\nquorum_size 3\n"), Not(HasSubstr("synced_followers"))));
}

TEST_F(MonitoringTest, CommandsOfOneAlone) {
  EXPECT_EQ(command("ruok"), nlohmann::json::parse(R"({"command": "ruok", "error": null})"));
  EXPECT_EQ(command("mntr")["server_state"], "standalone");
  EXPECT_EQ(command("monitor")["conclave_lock_waiters"], 7);
  EXPECT_EQ(command("lead")["error"], "server is not initialized");
  EXPECT_EQ(command("conf")["client_port"], 2181);
  EXPECT_EQ(command("dirs")["logdir_size"], 8);
  EXPECT_EQ(command("env")["os.name"], "Linux");
  EXPECT_EQ(command("voting_view")["current_config"], nlohmann::json::object());
  EXPECT_EQ(command("nope")["error"], "Unknown command: nope");
  EXPECT_THAT(get("/commands").body, HasSubstr("<a href=\"/commands/monitor\">monitor</a>"));
  replica.is_serving = false;
  EXPECT_THAT(command("srvr")["error"], HasSubstr("not currently serving"));
}

// What clients do is told to whom the four-letter words tell it.
TEST_F(MonitoringTest, ListingsAreForWhomTheWordsAre) {
  for (const char* name : {"connections", "dump", "watches", "watches_by_path"}) {
    EXPECT_THAT(command(name)["error"], HasSubstr("not in clients.four_letter_words"));
  }
  EXPECT_FALSE(command("stats").contains("connections"));
  EXPECT_EQ(command("watch_summary")["num_paths"], 0) << "counts are for everybody";
  EXPECT_EQ(command("hash")["digests"].size(), 1U);
  settings.four_letter_words = {"*"};
  EXPECT_EQ(command("cons")["connections"], nlohmann::json::array());
  EXPECT_EQ(command("stats")["connections"], nlohmann::json::array());
  EXPECT_EQ(command("wchp")["path_to_session_ids"], nlohmann::json::object());

  const SessionId session = replica.new_session_id();
  replica.apply(state::CreateSessionRequest{.id = session, .password = Bytes(16, 'p'), .timeout_ms = 4000});
  replica.apply(
      state::CreateRequest{
          .path = "/e", .acl = {{state::kAllPermissions, "world", "anyone"}}, .kind = state::NodeKind::ephemeral},
      session, state::super_identities());
  const std::string id = std::to_string(session.value);
  EXPECT_EQ(command("dump")["session_id_to_timeout"][id], 4000);
  EXPECT_EQ(command("dump")["session_id_to_ephemeral_paths"][id][0], "/e");
}

TEST_F(MonitoringTest, ALongListingComesInPieces) {
  settings.four_letter_words = {"*"};
  SessionId session;
  for (int i = 0; i < 2; ++i) {
    session = replica.new_session_id();
    replica.apply(state::CreateSessionRequest{.id = session, .password = Bytes(16, 'p'), .timeout_ms = 4000});
    for (int n = 0; n < 1000; ++n) {
      replica.apply(state::CreateRequest{.path = fmt::format("/{}\"{:0100}", i, n),
                                         .acl = {{state::kAllPermissions, "world", "anyone"}},
                                         .kind = state::NodeKind::ephemeral},
                    session, state::super_identities());
    }
  }
  const nlohmann::json dump = command("dump");
  EXPECT_GT(pieces, 2);
  EXPECT_EQ(dump["session_id_to_ephemeral_paths"].size(), 2U);
  EXPECT_EQ(dump["session_id_to_ephemeral_paths"][std::to_string(session.value)], replica.state().ephemerals(session));
  EXPECT_EQ(dump["error"], nullptr);
}

TEST_F(MonitoringTest, CommandsOfAMember) {
  join_cell(replica::Standing::follower);
  EXPECT_EQ(command("leader")["leader_ip"], "10.0.0.2");
  EXPECT_EQ(command("leader")["is_leader"], false);
  EXPECT_EQ(command("mntr")["peer_state"], "following - broadcast");
  const nlohmann::json members = command("voting_view")["current_config"];
  EXPECT_EQ(members.size(), 2U) << "observers do not vote";
  EXPECT_EQ(members["1"]["election_addresses"][0], "10.0.0.1:3888");
  EXPECT_EQ(members["1"]["client_address"], "0.0.0.0:2181");
  EXPECT_EQ(command("zabstate")["zabstate"], "broadcast");
  EXPECT_FALSE(command("srvr").contains("proposal_stats"));
  replica.standing = replica::Standing::master;
  EXPECT_TRUE(command("srvr").contains("proposal_stats"));
}

}  // namespace
}  // namespace conclave::server
