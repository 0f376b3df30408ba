#include "server/page/cell.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "health/testing/reports.h"

namespace conclave::server {
namespace {

replica::PeerStatus peer(uint8_t id, bool connected) {
  replica::PeerStatus status;
  status.id = ReplicaId(id);
  status.peer_address = {"zoo" + std::to_string(id), 2888};
  status.connected = connected;
  return status;
}

// Replica 1 follows replica 2, which has told; replica 3 is gone.
CellPage::Look look() {
  CellPage::Look look;
  replica::Status& status = look.figures.replica;
  status.self = ReplicaId(1);
  status.master = ReplicaId(2);
  status.standing = replica::Standing::follower;
  status.ballot = "3.2";
  status.applied = Index(90);
  status.peers = {peer(1, true), peer(2, true), peer(3, false)};
  look.figures.nodes = 6;
  look.self = view_of(look.figures, "follower");
  ReplicaView master{.id = "2", .part = "master", .ballot = "3.2", .master = "2", .last = 95, .followers = {}};
  master.followers = {{.id = "1", .in_step = true, .match = 94, .heard_ms = 3}, {.id = "3", .heard_ms = 700}};
  look.others[ReplicaId(2)] = {.view = master, .age = Duration::millis(40)};
  health::TestReports reports(3);
  reports.master = 2;
  reports.stop(3);
  look.cell = reports.all();
  look.figures.status = reports.status(1);
  look.machines = 7;
  look.transactions = 2;
  return look;
}

TEST(CellPage, ShowsEachReplicaAsFarAsItIsKnown) {
  const nlohmann::json cell = CellPage::cell_json(look());
  EXPECT_EQ(cell["verdict"]["text"], "Serving, but the other replicas have no contact with replica 3.");
  EXPECT_EQ(cell["verdict"]["may_fail"], 0);
  EXPECT_EQ(cell["master"], "2");
  ASSERT_EQ(cell["replicas"].size(), 3U);
  const nlohmann::json &self = cell["replicas"][0], &master = cell["replicas"][1], &gone = cell["replicas"][2];
  EXPECT_EQ(self["applied"], 90);
  EXPECT_EQ(self["age_ms"], 0);
  EXPECT_EQ(master["part"], "master");
  EXPECT_EQ(master["host"], "zoo2");
  EXPECT_EQ(master["last"], 95);
  EXPECT_EQ(master["age_ms"], 40);
  EXPECT_EQ(gone["part"], "unreachable");
  EXPECT_EQ(gone["heard_ms"], 740) << "by the master, whose answer is older";
  EXPECT_TRUE(gone["applied"].is_null());
  EXPECT_EQ(cell["figures"]["machines"], 7);
  EXPECT_EQ(cell["figures"]["transactions"], 2);
  EXPECT_TRUE(cell["figures"]["locks"].is_null()) << "too many to count";
}

TEST(CellPage, AReplicaThatIsShortOfMemoryIsNotAllWell) {
  CellPage::Look full = look();
  full.cell = health::TestReports(3).all();
  EXPECT_EQ(CellPage::cell_json(full)["verdict"]["ok"], true);
  full.cell.replicas[2].status.memory = {.bytes = 45 << 20, .limit = 40 << 20};
  const nlohmann::json verdict = CellPage::cell_json(full)["verdict"];
  EXPECT_EQ(verdict["ok"], false);
  EXPECT_EQ(verdict["text"], "Serving, but replica 3 is short of memory.");
}

TEST(CellPage, TheHistoryGoesOnWhereAReaderWas) {
  CellPage::History history{.last_n = 9, .points = {}, .masters = {}, .sessions = {}, .locks = {}};
  history.points = {{.n = 3, .write = {}, .sync = {}, .replicas = {{"1", "master", "3.1"}}},
                    {.n = 7, .write = {}, .sync = {}, .replicas = {}}};
  history.masters = {{.n = 8, .ballot = "3.2", .from = {}, .to = ReplicaId(2), .why = "votes"}};
  history.sessions = {{.n = 9, .zxid = {}, .session = SessionId(0x10), .expired = true, .was = {}}};
  const nlohmann::json all = CellPage::history_json(history, 0);
  EXPECT_EQ(all["points"].size(), 2U);
  EXPECT_EQ(all["masters"][0]["why"], "votes");
  EXPECT_TRUE(all["masters"][0]["from"].is_null());
  EXPECT_EQ(all["incidents"][0]["name"], "0x10");
  EXPECT_EQ(all["next"], 9);
  EXPECT_EQ(CellPage::history_json(history, 3)["points"].size(), 1U);
  EXPECT_EQ(CellPage::history_json(history, 5000)["next"], 9) << "the server has begun anew";
}

TEST(ReplicaView, TravelsAsJson) {
  const ReplicaView view = look().others[ReplicaId(2)].view;
  EXPECT_EQ(to_json(read_view(to_json(view))), to_json(view));
  EXPECT_EQ(read_view({{"id", 7}, {"followers", {1, "x"}}}).id, "") << "written otherwise by another build";
}

}  // namespace
}  // namespace conclave::server
