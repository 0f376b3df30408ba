#include "server/testing/zoo_cfg.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::server::zoo_cfg_test {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr char kThree[] =
    "tickTime=2000\n"
    "initLimit=10\n"
    "syncLimit=5\n"
    "dataDir=/d\n"
    "clientPort=2181\n"
    "server.1=zoo1:2888:3888\n"
    "server.2=zoo2:2888:3888\n"
    "server.3=zoo3:2888:3888\n";

TEST(ZooCfg, TheUsualFileOfThreeServersLoadsWithoutAWord) {
  const Loaded loaded = load_text(kThree, "2");
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_THAT(loaded.warnings, IsEmpty());
  const Configuration& c = loaded.configuration;
  EXPECT_EQ(c.replica.id, 2);
  EXPECT_EQ(c.replica.data_directory, "/d");
  EXPECT_EQ(c.replica.join_warning.ms(), 20'000);
  EXPECT_EQ(c.replica.options.serving_grace.ms(), 10'000);
  EXPECT_EQ(c.clients.options.tick_time_ms, 2'000);
  EXPECT_EQ(c.clients.options.session_timeout_min_ms, 4'000);
  EXPECT_EQ(c.clients.options.session_timeout_max_ms, 40'000);
  ASSERT_EQ(c.cell.members.size(), 3u);
  EXPECT_THAT(c.cell.members[2].peer_addresses, ElementsAre(env::Address{"zoo3", 2888}));
  EXPECT_EQ(c.self().id, 2);
  EXPECT_EQ(c.self().client_address, (env::Address{"", 2181}));
}

TEST(ZooCfg, TheReleaseToBehaveLikeIsOneOf38Or39) {
  const auto load = [](const std::string& release) {
    return load_text("dataDir=/d\nfips-mode=false\nconclave.clients.zookeeper_release=" + release + "\n");
  };
  EXPECT_THAT(load("3.9.12").errors, IsEmpty());
  EXPECT_EQ(to_string(load("3.9.12").configuration.clients.options.release), "3.9.12");
  for (const char* wrong : {"3.9", "3.7.2", "3.10.0", "3.9.3-1", "latest"}) {
    EXPECT_THAT(load(wrong).errors, ElementsAre(HasSubstr("such as 3.9.6"))) << wrong;
  }
}

TEST(ZooCfg, TickDefaultsToZooKeepers) {
  EXPECT_EQ(load_text("dataDir=/d\n").configuration.clients.options.tick_time_ms, 3'000);
}

// One case per key that has a meaning, each with and without the prefix "zookeeper.".
struct KeyCase {
  const char* line;
  std::function<bool(const Configuration&)> holds;
};

TEST(ZooCfg, EveryKeyWithAMeaning) {
  const KeyCase cases[] = {
      {"tickTime=500",
       [](auto& c) {
         return c.clients.options.tick_time_ms == 500 && c.clients.options.session_timeout_max_ms == 10'000;
       }},
      {"initLimit=3", [](auto& c) { return c.replica.join_warning.ms() == 9'000; }},
      {"syncLimit=4", [](auto& c) { return c.replica.options.serving_grace.ms() == 12'000; }},
      {"dataLogDir=/log", [](auto& c) { return c.replica.journal_directory == "/log"; }},
      {"dataLogDir=/d", [](auto& c) { return c.replica.journal_directory.empty(); }},
      {"clientPort=2191", [](auto& c) { return c.clients.port == 2191 && c.self().client_address->port == 2191; }},
      {"clientPortAddress=127.0.0.1", [](auto& c) { return c.self().client_address->host == "127.0.0.1"; }},
      {"maxClientCnxns=0", [](auto& c) { return c.clients.options.limits.connections_per_address_max == 0; }},
      {"maxCnxns=77", [](auto& c) { return c.clients.options.limits.connections_max == 77; }},
      {"minSessionTimeout=1000", [](auto& c) { return c.clients.options.session_timeout_min_ms == 1'000; }},
      {"minSessionTimeout=-1", [](auto& c) { return c.clients.options.session_timeout_min_ms == 6'000; }},
      {"maxSessionTimeout=90000", [](auto& c) { return c.clients.options.session_timeout_max_ms == 90'000; }},
      {"maxSessionTimeout=-1", [](auto& c) { return c.clients.options.session_timeout_max_ms == 60'000; }},
      {"4lw.commands.whitelist=stat, ruok",
       [](auto& c) { return c.clients.options.four_letter_words == std::vector<std::string>{"stat", "ruok"}; }},
      {"4lw.commands.whitelist=*", [](auto& c) { return c.clients.options.four_letter_words.front() == "*"; }},
      {"autopurge.snapRetainCount=5", [](auto& c) { return c.replica.options.snapshots_kept == 5; }},
      {"snapCount=5000", [](auto& c) { return c.replica.options.snapshot_entries == 5'000; }},
      {"snapSizeLimitInKb=2048", [](auto& c) { return c.replica.options.snapshot_bytes == 2 << 20; }},
      {"commitLogCount=600", [](auto& c) { return c.replica.options.entries_kept_in_memory == 600; }},
      {"preAllocSize=16384", [](auto& c) { return c.replica.options.journal_segment_bytes == 16 << 20; }},
      {"fsync.warningthresholdms=50", [](auto& c) { return c.replica.options.slow_sync.ms() == 50; }},
      {"standaloneEnabled=false", [](auto& c) { return !c.clients.options.standalone_enabled; }},
      {"jute.maxbuffer=4194304", [](auto& c) { return c.clients.options.limits.frame_bytes_max == 4 << 20; }},
      {"jute.maxbuffer=0xfffff", [](auto& c) { return c.clients.options.limits.frame_bytes_max == 1'048'575; }},
      {"globalOutstandingLimit=10", [](auto& c) { return c.clients.options.limits.outstanding_requests_max == 10; }},
      {"localSessionsEnabled=true", [](auto& c) { return c.clients.options.local_sessions_enabled; }},
      {"readonlymode.enabled=true", [](auto& c) { return c.clients.options.read_only_mode_enabled; }},
      {"extendedTypesEnabled=false", [](auto& c) { return !c.replica.options.evaluator.extended_types; }},
      {"reconfigEnabled=true", [](auto& c) { return c.cell.reconfig; }},
      {"znode.container.checkIntervalMs=500",
       [](auto& c) { return c.replica.options.container_check_interval.ms() == 500; }},
      {"znode.container.maxPerMinute=9", [](auto& c) { return c.replica.options.reaped_per_check_max == 9; }},
      {"DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=",
       [](auto& c) { return c.clients.options.super_digest == "super:D/InIHSb7yEEbrWz8b9l71RjZJU="; }},
      {"enforceQuota=true", [](auto& c) { return c.replica.options.evaluator.enforce_quota; }},
      {"quorumListenOnAllIPs=true", [](auto& c) { return c.replica.listen_on_all_addresses; }},
      {"conclave.cell.name=prod", [](auto& c) { return c.cell.name == "prod"; }},
      {"conclave.consensus.heartbeat_ms=20", [](auto& c) { return c.replica.options.consensus.heartbeat.ms() == 20; }},
      {"conclave.log.level=debug", [](auto& c) { return c.log.level == log::Level::debug; }},
  };
  for (const KeyCase& c : cases) {
    for (const char* prefix : {"", "zookeeper."}) {
      const Loaded loaded = load_text(std::string("dataDir=/d\n") + prefix + c.line + "\n");
      EXPECT_THAT(loaded.errors, IsEmpty()) << prefix << c.line;
      EXPECT_THAT(loaded.warnings, IsEmpty()) << prefix << c.line;
      EXPECT_TRUE(c.holds(loaded.configuration)) << prefix << c.line;
    }
  }
}

TEST(ZooCfg, ValuesWithAMeaningAndAWarning) {
  const Loaded upgrade = load_text("dataDir=/d\nlocalSessionsUpgradingEnabled=true\n");
  EXPECT_TRUE(upgrade.configuration.clients.options.local_sessions_upgrading_enabled);
  EXPECT_THAT(upgrade.warnings, ElementsAre("zoo.cfg:2: warning: localSessionsUpgradingEnabled: this setting has no "
                                            "effect while local sessions are off"));
  const Loaded skip = load_text("dataDir=/d\nskipACL=yes\n");
  EXPECT_TRUE(skip.configuration.replica.options.evaluator.skip_acl);
  EXPECT_THAT(skip.warnings, ElementsAre("zoo.cfg:2: warning: skipACL: access control lists are not enforced"));
  EXPECT_THAT(load_text("dataDir=/d\nconclave.consensus.engine=raft\nconclave.consensus.learning=everyone\n").warnings,
              ElementsAre("zoo.cfg:3: warning: conclave.consensus.learning: this setting has no effect with Raft: it "
                          "applies only to Multi-Paxos"));
  EXPECT_THAT(load_text("dataDir=/d\n4lw.commands.whitelist=ruok,past,nope\n").warnings,
              ElementsAre("zoo.cfg:2: warning: 4lw.commands.whitelist: unknown four-letter word \"nope\""));
}

TEST(ZooCfg, AKeyWithoutMeaningIsNamedInAWarningWithItsLine) {
  for (const char* key : {"electionAlg=3",
                          "autopurge.purgeInterval=24",
                          "cnxTimeout=5",
                          "leaderServes=yes",
                          "forceSync=no",
                          "admin.idleTimeout=30000",
                          "metricsProvider.exportJvmInfo=true",
                          "group.1=1:2:3",
                          "weight.1=2",
                          "authProvider.1=org.example.P",
                          "multiAddress.enabled=true",
                          "syncEnabled=true",
                          "quorum.auth.enableSasl=false",
                          "ssl.quorum.clientAuth=need",
                          "ssl.hostnameVerification=true",
                          "nio.numWorkerThreads=4",
                          "sslQuorumReloadCertFiles=true",
                          "clientPortListenBacklog=50",
                          "quorum.cnxn.threads.size=20",
                          "watchManagerName=x"}) {
    const Loaded loaded = load_text(std::string("dataDir=/d\n\n") + key + "\n");
    EXPECT_THAT(loaded.errors, IsEmpty()) << key;
    const std::string name(key, std::string_view(key).find('='));
    EXPECT_THAT(loaded.warnings,
                ElementsAre(HasSubstr("zoo.cfg:3: warning: " + name + " has no meaning here and is ignored: ")))
        << key;
  }
}

TEST(ZooCfg, AnUnknownKeyIsNamedToo) {
  EXPECT_THAT(load_text("dataDir=/d\nmaxClientCnxn=5\nconclave.nope=1\n").warnings,
              ElementsAre("zoo.cfg:2: warning: maxClientCnxn is ignored: no setting of this name is known; the closest "
                          "known name is maxClientCnxns",
                          "zoo.cfg:3: warning: conclave.nope is ignored: no setting of this name is known"));
}

TEST(ZooCfg, AProtectionThatIsNotOfferedIsRefused) {
  for (const char* key : {"quorum.auth.enableSasl=true", "quorum.auth.learnerRequireSasl=true"}) {
    EXPECT_THAT(load_text(std::string("dataDir=/d\n") + key + "\n").errors,
                ElementsAre(HasSubstr("zoo.cfg:2: error: ")))
        << key;
  }
}

TEST(ZooCfg, EveryErrorWithItsLine) {
  const std::pair<const char*, const char*> cases[] = {
      {"tickTime=0", "tickTime: 0 is out of range: the value must be from 1 to 86400000"},
      {"tickTime=fast", "tickTime: \"fast\" is not a whole number"},
      {"initLimit=ten", "initLimit: \"ten\" is not a whole number"},
      {"clientPort=65536", "clientPort: 65536 is out of range: the value must be from 1 to 65535"},
      {"minSessionTimeout=70000",
       "minSessionTimeout: the minimum session timeout, 70000 ms, is above the maximum, 60000 ms"},
      {"maxSessionTimeout=1", "maxSessionTimeout: the minimum session timeout, 6000 ms, is above the maximum, 1 ms"},
      {"localSessionsEnabled=on", "localSessionsEnabled: \"on\" is neither true nor false"},
      {"peerType=leader", "peerType: \"leader\" is neither observer nor participant"},
      {"server.x=a:1:2", "server.x: the id of the server is not a number"},
      {"server.-3=a:1:2", "the replica id -3 is negative"},
      {"server.256=b:1:2\nserver.1=a:1:2",
       "replica IDs 1 and 256 conflict, because they differ by a multiple of 255: change one of the IDs"},
      {"server.1=a:1",
       "server.1: \"a:1\" does not have the form host:peer:election[:role]; an IPv6 address needs brackets"},
      {"server.1=a:1:2:observer", "all members are observers: a cell needs a voter"},
      {"conclave.consensus.engine=chain", "conclave.consensus.engine: \"chain\" is not one of paxos, raft, zab"},
      {"conclave.consensus.heartbeat_ms=150",
       "conclave.consensus.heartbeat_ms: a heartbeat interval of 150 ms is more than half of the minimum election "
       "timeout, 150 ms: one lost message would cause an election"},
      {"conclave.consensus.tick_ms=50",
       "conclave.consensus.tick_ms: the consensus tick of 50 ms exceeds the heartbeat interval of 30 ms"},
      {"conclave.consensus.election_timeout_min_ms=500",
       "conclave.consensus.election_timeout_min_ms: the minimum election timeout, 500 ms, is above the maximum, 300 "
       "ms"},
      {"conclave.consensus.election_timeout_max_ms=100",
       "conclave.consensus.election_timeout_max_ms: the minimum election timeout, 150 ms, is above the maximum, 100 "
       "ms"},
      {"conclave.consensus.message_bytes_max=134217728",
       "conclave.consensus.message_bytes_max: the maximum message size of 134217728 bytes exceeds the limit of "
       "67108864 bytes for uncommitted proposals"},
      {"conclave.cell.name=", "conclave.cell.name: the cell name must not be empty"},
      {"conclave.cell.incarnation=4f2a",
       "conclave.cell.incarnation: the incarnation must be the 16 hexadecimal digits"},
      {"conclave.cell.incarnation=0000000000000000",
       "conclave.cell.incarnation: the incarnation must be the 16 hexadecimal digits"},
      {"dynamicConfigFile=/none", "dynamicConfigFile: /none cannot be opened: No such file or directory"},
  };
  for (const auto& [line, reason] : cases) {
    const Loaded loaded = load_text(std::string("# a comment\ndataDir=/d\n") + line + "\n");
    EXPECT_THAT(loaded.errors, Contains(HasSubstr(std::string("zoo.cfg:3: error: ") + reason))) << line;
  }
}

TEST(ZooCfg, AllProblemsAreListedAtOnceInTheOrderOfTheFile) {
  EXPECT_THAT(
      load_text("tickTime=x\nclientPort=y\nserver.1=z\n").errors,
      ElementsAre("zoo.cfg: error: dataDir: is required", "zoo.cfg:1: error: tickTime: \"x\" is not a whole number",
                  "zoo.cfg:2: error: clientPort: \"y\" is not a whole number",
                  HasSubstr("zoo.cfg:3: error: server.1: ")));
}

TEST(ZooCfg, NothingIsCountedInATickThatIsOutOfRange) {
  EXPECT_THAT(
      load_text("dataDir=/d\ninitLimit=10\ntickTime=3729424098846048157\n").errors,
      ElementsAre(
          "zoo.cfg:3: error: tickTime: 3729424098846048157 is out of range: the value must be from 1 to 86400000"));
}

TEST(ZooCfg, MissingFile) {
  EXPECT_THAT(load({}).errors, ElementsAre("zoo.cfg: error: cannot be opened: No such file or directory"));
}

TEST(ZooCfg, MyidMustBeThereSoundAndAmongTheServers) {
  EXPECT_THAT(load({{"zoo.cfg", kThree}}).errors,
              ElementsAre("/d/myid: error: cannot be opened: No such file or directory; myid must contain this "
                          "replica's ID (the N of server.N)"));
  EXPECT_THAT(load_text(kThree, "one").errors, ElementsAre("/d/myid:1: error: \"one\" is not a valid replica ID"));
  EXPECT_THAT(load_text(kThree, "-1").errors, ElementsAre("/d/myid:1: error: \"-1\" is not a valid replica ID"));
  EXPECT_THAT(load_text(kThree, "4").errors,
              ElementsAre("/d/myid:1: error: myid: 4 is not the ID of any configured member"));
}

TEST(ZooCfg, AServerAloneNeedsNoMyid) {
  const Loaded none = load({{"zoo.cfg", "dataDir=/d\nclientPort=2181\n"}});
  EXPECT_THAT(none.errors, IsEmpty());
  EXPECT_EQ(none.configuration.self().id, 1);
  const Loaded one = load({{"zoo.cfg", "dataDir=/d\nserver.7=a:1:2;2181\n"}});
  EXPECT_THAT(one.errors, IsEmpty());
  EXPECT_EQ(one.configuration.self().id, 7);
}

TEST(ZooCfg, ClientAddressOfTheServerLine) {
  const Loaded loaded = load_text("dataDir=/d\nserver.1=a:1:2;127.0.0.1:2191\n");
  EXPECT_EQ(loaded.configuration.clients.port, 2191);
  EXPECT_EQ(loaded.configuration.clients.address, "127.0.0.1");
  EXPECT_THAT(
      load_text("dataDir=/d\nclientPort=2181\nserver.1=a:1:2;2191\n").errors,
      ElementsAre(
          "zoo.cfg:2: error: clientPort: the configured port 2181 differs from the client port 2191 of member 1"));
  EXPECT_THAT(load_text("dataDir=/d\nclientPortAddress=10.0.0.1\nserver.1=a:1:2;10.0.0.2:2191\n").errors,
              ElementsAre("zoo.cfg:2: error: clientPortAddress: the configured address 10.0.0.1 differs from the "
                          "client address 10.0.0.2 of member 1"));
  EXPECT_THAT(load_text("dataDir=/d\nclientPort=2181\nserver.1=a:1:2;2181\n").errors, IsEmpty());
}

TEST(ZooCfg, RepeatedKeysAndAddresses) {
  const Loaded loaded = load_text("dataDir=/d\nclientPort=1\nclientPort=2\nserver.1=a:1:2\nserver.1=b:1:2\n");
  EXPECT_EQ(loaded.configuration.clients.port, 2);
  EXPECT_THAT(loaded.configuration.cell.members.front().peer_addresses, ElementsAre(env::Address{"b", 1}));
  EXPECT_THAT(
      loaded.warnings,
      ElementsAre("zoo.cfg:3: warning: clientPort is given a second time (first on line 2): the last value is used",
                  "zoo.cfg:5: warning: server.1 is given a second time (first on line 4): the last value is used"));
  EXPECT_THAT(load_text("dataDir=/d\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=a:1:3\n").errors,
              ElementsAre("zoo.cfg:4: error: the peer address a:1 appears twice in the member list"));
}

TEST(ZooCfg, AnEvenNumberOfVotersIsPointedOut) {
  EXPECT_THAT(
      load_text("dataDir=/d\nserver.1=a:1:2\nserver.2=b:1:2\n").warnings,
      ElementsAre(
          "zoo.cfg:2: warning: 2 voters tolerate the loss of 0 replicas, the same as 1 voters: use an odd number"));
}

TEST(ZooCfg, MoreVotersThanAnEngineCountsAreRefused) {
  std::string text = "dataDir=/d\n";
  for (int id = 1; id <= 65; ++id) text += fmt::format("server.{0}=h{0}:1:2\n", id);
  EXPECT_THAT(
      load_text(text).errors,
      ElementsAre("zoo.cfg:2: error: 65 voters are too many: the maximum is 64, and three to seven are recommended"));
}

TEST(ZooCfg, TheServerListHoldsWherePeerTypeContradictsIt) {
  const std::string observer = "dataDir=/d\nserver.1=a:1:2:observer\nserver.2=b:1:2\npeerType=";
  EXPECT_THAT(load_text(observer + "observer\n").errors, IsEmpty());
  EXPECT_THAT(load_text(observer + "Observer\n").warnings, load_text(observer + "observer\n").warnings);
  const Loaded other = load_text(observer + "participant\n");
  EXPECT_THAT(other.errors, IsEmpty());
  EXPECT_THAT(
      other.warnings,
      Contains("zoo.cfg:4: warning: peerType: participant is ignored, because server.1 sets the role observer"));
}

TEST(ZooCfg, DynamicFile) {
  const Loaded loaded =
      load({{"zoo.cfg", "dataDir=/d\ndynamicConfigFile=/dyn\n"},
            {"/d/myid", "2"},
            {"/dyn", "server.1=a:1:2;2181\nserver.2=b:1:2;2181\nserver.3=c:1:2;2181\nversion=0\nx=1\n"}});
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_THAT(loaded.warnings,
              ElementsAre("/dyn:5: warning: x is ignored in dynamicConfigFile: only server.N lines are allowed"));
  EXPECT_EQ(loaded.configuration.cell.members.size(), 3u);
  EXPECT_EQ(loaded.configuration.self().peer_addresses.front().host, "b");
  const Loaded twice = load({{"zoo.cfg", "dataDir=/d\nserver.1=a:1:2\ndynamicConfigFile=/dyn\n"},
                             {"/d/myid", "1"},
                             {"/dyn", "server.1=z:1:2;2181\n"}});
  EXPECT_THAT(twice.errors, ElementsAre(HasSubstr("replica 1 is listed twice")));
}

TEST(ZooCfg, CellIdentityDependsOnNameAndIncarnationAlone) {
  const CellId id = load_text("dataDir=/d\n").configuration.cell.id();
  EXPECT_EQ(load_text(kThree).configuration.cell.id(), id);
  EXPECT_NE(load_text("dataDir=/d\nconclave.cell.name=other\n").configuration.cell.id(), id);
  EXPECT_EQ(load_text("dataDir=/d\nconclave.cell.incarnation=4f2a00000000000b\n").configuration.cell.id(),
            CellId(0x4f2a00000000000b));
}

}  // namespace
}  // namespace conclave::server::zoo_cfg_test
