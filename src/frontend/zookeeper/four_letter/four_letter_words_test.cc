// The four-letter words, in the format that kazoo, telegraf and zkCli parse.
#include <gmock/gmock.h>

#include "frontend/zookeeper/testing/world.h"

namespace conclave::frontend::zookeeper {
namespace {

using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::MatchesRegex;
using testing::Not;
using testing::StartsWith;
using wire::OpCode;

Settings all_words() {
  return {.four_letter_words = {"*"}};
}

TEST_F(FrontEndTest, WordsThatAreNotAllowedSaySo) {
  EXPECT_EQ(word("ruok"), "ruok is not executed because it is not in the whitelist.\n");
  EXPECT_EQ(word("isro"), "isro is not executed because it is not in the whitelist.\n");
  EXPECT_THAT(word("srvr"), StartsWith("Zookeeper version: "));
  start({.four_letter_words = {"ruok", "mntr"}});
  EXPECT_EQ(word("ruok"), "imok");
  EXPECT_THAT(word("stat"), HasSubstr("whitelist"));
  EXPECT_EQ(word("abcd"), "");
}

TEST_F(FrontEndTest, WordsOnlyBeforeTheFirstFrameAndAlsoInPieces) {
  start(all_words());
  TestClient client = connected();
  client.send_raw("ruok");
  EXPECT_TRUE(client.closed());
  EXPECT_TRUE(client.quiet());
  TestClient pieces = open();
  pieces.send_raw("ru");
  EXPECT_TRUE(pieces.quiet());
  pieces.send_raw("ok");
  EXPECT_EQ(pieces.pipe().received, "imok");
}

TEST_F(FrontEndTest, SrvrAndStat) {
  start(all_words());
  TestClient client = connected();
  EXPECT_THAT(word("srvr"),
              MatchesRegex("Zookeeper version: .*\nLatency min/avg/max: 0/0.0/0\nReceived: [0-9]+\nSent: [0-9]+\n"
                           "Connections: 2\nOutstanding: 0\nZxid: 0x10000000[0-9a-f]\nMode: standalone\n"
                           "Node count: [0-9]+\n"));
  EXPECT_THAT(word("stat"), HasSubstr("Clients:\n /10.0.0.1:40001[1](queued=0,recved=1,sent=1)\n"));
  replica.standing = replica::Standing::observer;
  EXPECT_THAT(word("srvr"), HasSubstr("Mode: observer\n")) << "it does not know the members yet";
  replica.standing = replica::Standing::master;
  replica.peers.resize(3);
  replica.proposals.add(70);
  replica.proposals.add(50);
  EXPECT_THAT(word("srvr"),
              MatchesRegex("(.*\n)+Mode: leader\nNode count: [0-9]+\nProposal sizes last/min/max: 50/50/70\n"));
  replica.standing = replica::Standing::follower;
  EXPECT_THAT(word("srvr"), HasSubstr("Mode: follower\n"));
  replica.standing = replica::Standing::observer;
  EXPECT_THAT(word("srvr"), HasSubstr("Mode: observer\n"));
  replica.is_serving = false;
  for (const char* name : {"srvr", "stat", "mntr"}) {
    EXPECT_EQ(word(name), "This ZooKeeper instance is not currently serving requests\n");
  }
  EXPECT_EQ(word("isro"), "null");
}

// Telegraf gives up at the first line of another form, and an exporter makes a page of it that Prometheus refuses.
TEST_F(FrontEndTest, MntrHasNumbersButForWhatZooKeeperHasInWords) {
  Settings settings = all_words();
  settings.other_figures = [] { return std::vector<std::pair<std::string_view, uint64_t>>{{"lock_waiters", 7}}; };
  start(settings);
  TestClient client = connected();
  client.call(OpCode::exists, wire::PathWatchRequest{"/a", true});
  const std::string numbers = "(zk_[a-z0-9_]+\t-?[0-9]+([.][0-9]+)?\n)+";
  EXPECT_THAT(word("mntr"), MatchesRegex("zk_version\t[^\n]+\nzk_server_state\tstandalone\n" + numbers));
  replica.peers.resize(3);
  replica.ballot = "513.2";
  for (const auto& [role, words] :
       {std::pair(replica::Standing::master, "leader\nzk_peer_state\tleading - broadcast\n"),
        {replica::Standing::follower, "follower\nzk_peer_state\tfollowing - broadcast\n"},
        {replica::Standing::observer, "observer\nzk_peer_state\tobserving - broadcast\n"}}) {
    replica.standing = role;
    EXPECT_THAT(word("mntr"), MatchesRegex("zk_version\t[^\n]+\nzk_server_state\t" + std::string(words) + numbers));
  }
  for (const char* line :
       {"zk_watch_count\t1\n", "zk_avg_latency\t0.0\n", "zk_global_sessions\t1\n", "zk_outstanding_requests\t0\n",
        "zk_conclave_ballot\t513.2\n", "zk_conclave_lock_waiters\t7\n"}) {
    EXPECT_THAT(word("mntr"), HasSubstr(line));
  }
}

TEST_F(FrontEndTest, MntrOfALeaderCountsWhoFollowsIt) {
  start(all_words());
  replica.peers.resize(6);  // this replica, three more voters, two observers
  for (size_t i = 0; i < 6; ++i) {
    replica.peers[i].id = ReplicaId(static_cast<uint8_t>(i + 1));
    replica.peers[i].voter = i < 4;
    replica.peers[i].connected = replica.peers[i].synced = i != 3;
  }
  replica.peers[2].synced = false;  // it hangs: its connection stands
  for (const char* line : {"zk_quorum_size\t4\n", "zk_learners\t4\n", "zk_synced_followers\t1\n",
                           "zk_synced_observers\t2\n", "zk_synced_non_voting_followers\t0\n", "zk_pending_syncs\t0\n",
                           "zk_leader_uptime\t", "zk_last_proposal_size\t-1\n"}) {
    EXPECT_THAT(word("mntr"), HasSubstr(line));
  }
  replica.standing = replica::Standing::follower;
  EXPECT_THAT(word("mntr"), HasSubstr("zk_quorum_size\t4\n"));
  EXPECT_THAT(word("mntr"), Not(HasSubstr("zk_synced_followers")));
}

// The first release told these lines in mntr; whoever may ask for that may ask for them.
TEST_F(FrontEndTest, CellHasTheNamesAndWordsOfTheFirstRelease) {
  Settings settings{.four_letter_words = {"mntr"}};
  settings.other_figures = [] { return std::vector<std::pair<std::string_view, uint64_t>>{{"lock_waiters", 7}}; };
  start(settings);
  EXPECT_THAT(
      word("cell"),
      MatchesRegex("conclave_engine\t.*\nconclave_master\t0\nconclave_ballot\t.*\n(conclave_[a-z0-9_]+\t[0-9]+\n)+"
                   "conclave_state\tunchecked\n(conclave_[a-z_]+\t0\n)+"
                   "zk_member_version\t0\nzk_waits_for\tnothing\nzk_member_change\tnone\n"));
  EXPECT_THAT(word("cell"), HasSubstr("conclave_lock_waiters\t7\n"));
  replica.peers.resize(2);
  replica.peers[0].front_ends[kLockService] = {.host = "10.0.0.1", .port = 2190};
  replica.peers[1].front_ends[kLockService] = {.host = "fd00::2", .port = 2191};
  EXPECT_THAT(word("cell"), HasSubstr("conclave_lock_service\t10.0.0.1:2190,[fd00::2]:2191\n"));
  start({.four_letter_words = {"ruok"}});
  EXPECT_THAT(word("cell"), HasSubstr("whitelist"));
}

TEST_F(FrontEndTest, ConfIsThatOfAnEnsemble) {
  Settings settings = all_words();
  settings.data_directory = "/data";
  settings.journal_directory = "/log";
  settings.init_limit = 12;
  settings.sync_limit = 7;
  replica.disk = {.journal_bytes = 8, .snapshot_bytes = 7};
  start(settings);
  const std::string alone =
      "secureClientPort=-1\ndataDir=/data\ndataDirSize=7\ndataLogDir=/log\ndataLogSize=8\ntickTime=2000\n"
      "maxClientCnxns=60\nminSessionTimeout=4000\nmaxSessionTimeout=40000\nclientPortListenBacklog=-1\nserverId=1\n";
  EXPECT_THAT(word("conf"), EndsWith(alone));
  const std::string members =
      "server.1=a:2888:3888:observer|b:2889:3888:observer;0.0.0.0:2181\nserver.2=c:1:2:participant\nversion=1f00000002";
  replica.apply(state::SetDataRequest{.path = "/zookeeper/config", .data = members}, {}, state::super_identities());
  replica.peers.resize(2);
  EXPECT_THAT(word("conf"), EndsWith(alone +
                                     "initLimit=12\nsyncLimit=7\nelectionAlg=3\nelectionPort=3888\n"
                                     "quorumPort=2888|2889\npeerType=1\nmembership: \n" +
                                     members));
  replica.self = ReplicaId(2);
  EXPECT_THAT(word("conf"), HasSubstr("serverId=2\ninitLimit=12\nsyncLimit=7\nelectionAlg=3\nelectionPort=2\n"
                                      "quorumPort=1\npeerType=0\n"));
}

TEST_F(FrontEndTest, ConsDumpDirsEnviHash) {
  Settings settings = all_words();
  settings.environment_lines = [] { return std::vector<std::string>{"os.name=Linux"}; };
  replica.disk = {.journal_bytes = 8, .snapshot_bytes = 7};
  start(settings);
  TestClient client = connected();
  client.create("/e", "", wire::CreateMode::ephemeral);
  EXPECT_THAT(word("cons"),
              HasSubstr(",sid=0x101,lop=CREA,est=1700000001000,to=10000,lcxid=0x1,lzxid=0x100000003,lresp=1000,llat=0,"
                        "minlat=0,avglat=0,maxlat=0)\n"));
  const std::string dump = word("dump");
  EXPECT_THAT(dump, HasSubstr("Global Sessions(1):\n0x101\t10000ms\n"));
  EXPECT_THAT(dump, HasSubstr("Sessions with Ephemerals (1):\n0x101:\n\t/e\n"));
  EXPECT_EQ(word("dirs"), "datadir_size: 7\nlogdir_size: 8\n");
  EXPECT_THAT(word("envi"), MatchesRegex("Environment:\nzookeeper.version=[^\n]+\nos.name=Linux\n"));
  EXPECT_THAT(word("hash"), MatchesRegex("100000003: [0-9]+\n"));
}

// ZooKeeper has a port for each kind, and tells those of the port: so one sees who still comes without TLS.
TEST_F(FrontEndTest, WordsTellOfConnectionsLikeTheAskingOne) {
  start(all_words());
  TestClient plain = connected("10.0.0.1");
  TestClient secure = connected("10.0.0.2");
  secure.pipe().encrypted = true;
  EXPECT_THAT(word("stat"), HasSubstr("Connections: 3\n")) << "the number is that of all, this one included";
  const auto within_tls = [&](BytesView four) {
    TestClient client = open();
    client.pipe().encrypted = true;
    client.send_raw(four);
    return client.pipe().received;
  };
  for (const char* name : {"cons", "stat", "dump"}) {
    EXPECT_THAT(word(name), AllOf(HasSubstr("/10.0.0.1:40001"), Not(HasSubstr("10.0.0.2")))) << name;
    EXPECT_THAT(within_tls(name), AllOf(HasSubstr("/10.0.0.2:40002"), Not(HasSubstr("10.0.0.1:40001")))) << name;
  }
  plain.call(OpCode::exists, wire::PathWatchRequest{"/"});
  secure.call(OpCode::exists, wire::PathWatchRequest{"/"});
  word("crst");
  EXPECT_THAT(word("cons"), HasSubstr("(queued=0,recved=0,sent=0,"));
  EXPECT_THAT(within_tls("cons"), HasSubstr("(queued=0,recved=2,sent=2,"));
}

TEST_F(FrontEndTest, TheTraceMaskIsKept) {
  start(all_words());
  EXPECT_EQ(word("gtmk"), "306");
  EXPECT_EQ(word("stmk"), "") << "no number came with it";
  EXPECT_EQ(word(std::string("stmk\0\0\0\1\0\0\0\5", 12)), "4294967301");
  EXPECT_EQ(word("gtmk"), "4294967301");
}

TEST_F(FrontEndTest, WatchListings) {
  start(all_words());
  TestClient a = connected();
  TestClient b = connected();
  a.call(OpCode::exists, wire::PathWatchRequest{"/x", true});
  a.call(OpCode::exists, wire::PathWatchRequest{"/y", true});
  b.call(OpCode::exists, wire::PathWatchRequest{"/x", true});
  EXPECT_EQ(word("wchs"), "2 connections watching 2 paths\nTotal watches:3\n");
  EXPECT_EQ(word("wchp"), "/x\n\t0x101\n\t0x102\n/y\n\t0x101\n\n");
  EXPECT_EQ(word("wchc"), "0x101\n\t/x\n\t/y\n0x102\n\t/x\n\n");
}

TEST_F(FrontEndTest, ResettingCounters) {
  start(all_words());
  TestClient client = connected("::1");
  client.call(OpCode::exists, wire::PathWatchRequest{"/"});
  EXPECT_EQ(word("crst"), "Connection stats reset.\n");
  EXPECT_EQ(word("srst"), "Server stats reset.\n");
  EXPECT_THAT(word("srvr"), HasSubstr("Received: 1\nSent: 1\n")) << "this word, and the answer to the one before";
  EXPECT_THAT(word("stat"), HasSubstr(" /[::1]:40001[1](queued=0,recved=0,sent=0)\n"));
}

}  // namespace
}  // namespace conclave::frontend::zookeeper
