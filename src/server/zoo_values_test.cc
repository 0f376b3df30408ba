// Values with which ZooKeeper 3.8.0 serves, and what it makes of them.
#include "settings/zoo_cfg/zoo_values.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/testing/zoo_cfg.h"

namespace conclave::server::zoo_values_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

struct ValueCase {
  const char* line;
  int64_t expected;
  int64_t (*value)(const Configuration&);
  const char* warning = nullptr;  // behind the key
};

TEST(ZooValues, IntegersThatZooKeeperServesWithMeanTheSame) {
  constexpr auto kSnapshots = [](const Configuration& c) {
    return static_cast<int64_t>(c.replica.options.snapshots_kept);
  };
  constexpr auto kSnapCount = [](const Configuration& c) {
    return static_cast<int64_t>(c.replica.options.snapshot_entries);
  };
  constexpr auto kSnapBytes = [](const Configuration& c) {
    return static_cast<int64_t>(c.replica.options.snapshot_bytes);
  };
  constexpr auto kSegment = [](const Configuration& c) {
    return static_cast<int64_t>(c.replica.options.journal_segment_bytes);
  };
  constexpr auto kEntries = [](const Configuration& c) {
    return static_cast<int64_t>(c.replica.options.entries_kept_in_memory);
  };
  constexpr auto kPerAddress = [](const Configuration& c) {
    return static_cast<int64_t>(c.clients.options.limits.connections_per_address_max);
  };
  constexpr auto kConnections = [](const Configuration& c) {
    return static_cast<int64_t>(c.clients.options.limits.connections_max);
  };
  constexpr auto kFrame = [](const Configuration& c) {
    return static_cast<int64_t>(c.clients.options.limits.frame_bytes_max);
  };
  constexpr auto kPatience = [](const Configuration& c) {
    return static_cast<int64_t>(c.replica.options.serving_grace.ms());
  };
  constexpr auto kPort = [](const Configuration& c) { return static_cast<int64_t>(c.clients.port); };
  constexpr auto kHttpPort = [](const Configuration& c) { return static_cast<int64_t>(c.http.port); };
  constexpr auto kExporterPort = [](const Configuration& c) { return static_cast<int64_t>(c.http.exporter_port); };
  const ValueCase cases[] = {
      {"autopurge.snapRetainCount=0", 3, kSnapshots, "0 is treated as 3"},
      {"autopurge.snapRetainCount=-7", 3, kSnapshots, "-7 is treated as 3"},
      {"autopurge.snapRetainCount=2", 3, kSnapshots, "2 is treated as 3"},
      {"autopurge.snapRetainCount=5000", 5'000, kSnapshots},
      {"snapCount=1", 2, kSnapCount, "1 is treated as 2"},
      {"snapCount=-9", 2, kSnapCount, "-9 is treated as 2"},
      {"snapCount=0x1F4", 500, kSnapCount},
      {"snapCount=0764", 500, kSnapCount},
      {"snapCount=many", 100'000, kSnapCount, "\"many\" is not a whole number, so the setting is ignored"},
      {"snapCount=500\nsnapCount=3000000000", 100'000, kSnapCount,
       "\"3000000000\" is too large, so the setting is ignored"},
      {"snapSizeLimitInKb=-1", int64_t{1} << 50, kSnapBytes},
      {"snapSizeLimitInKb=0", int64_t{1} << 50, kSnapBytes},
      {"snapSizeLimitInKb=12", 1 << 20, kSnapBytes, "12 is treated as 1024"},
      {"preAllocSize=20000", 20'000 << 10, kSegment},
      {"preAllocSize=0", 4 << 20, kSegment, "0 is treated as 1024"},
      {"preAllocSize=99999999999", int64_t{4} << 30, kSegment, "99999999999 is treated as 4194304"},
      {"commitLogCount=10", 500, kEntries, "10 is treated as 500"},
      {"commitLogCount=+700", 700, kEntries},
      {"maxClientCnxns=-1", 0, kPerAddress},
      {"maxClientCnxns=+9", 9, kPerAddress},
      {"maxCnxns=-5", 0, kConnections},
      {"jute.maxbuffer=10", 1'024, kFrame, "10 is treated as 1024"},
      {"syncLimit=0", 2'000, kPatience, "the value 0 is ignored, as if the setting were absent"},
      {"syncLimit=2147483647", 86'400'000, kPatience, "2147483647 is treated as 28800"},
      {"clientPort=0", 2'181, kPort, "the value 0 is ignored, as if the setting were absent"},
      {"admin.serverPort=-1", 8'080, kHttpPort, "the value -1 is ignored, as if the setting were absent"},
      {"metricsProvider.httpPort=7001", 7'001, kExporterPort},
  };
  for (const ValueCase& c : cases) {
    const Loaded loaded = load_text(std::string("dataDir=/d\n") + c.line + "\n");
    EXPECT_THAT(loaded.errors, IsEmpty()) << c.line;
    EXPECT_EQ(c.value(loaded.configuration), c.expected) << c.line;
    const std::string key(c.line, std::string_view(c.line).find('='));
    if (c.warning) {
      EXPECT_THAT(loaded.warnings, testing::Contains(HasSubstr(key + ": " + c.warning))) << c.line;
    } else {
      EXPECT_THAT(loaded.warnings, IsEmpty()) << c.line;
    }
  }
}

TEST(ZooValues, HttpIsAsZooKeepersAdminServerAndItsProviderForPrometheus) {
  const auto load = [](const std::string& lines) { return load_text("dataDir=/d\n" + lines + "\n"); };
  const std::string provider =
      "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
  EXPECT_TRUE(load("").configuration.http.enabled);
  EXPECT_FALSE(load("").configuration.http.exporter);
  EXPECT_FALSE(load("admin.enableServer=false").configuration.http.enabled);
  EXPECT_TRUE(load("admin.enableServer=no").configuration.http.enabled);
  EXPECT_THAT(load("admin.enableServer=no").warnings, ElementsAre(HasSubstr("\"no\" is treated as true")));
  EXPECT_TRUE(load(provider + "\nmetricsProvider.httpHost=0.0.0.0").configuration.http.exporter);
  EXPECT_THAT(load(provider + "\nmetricsProvider.httpHost=0.0.0.0").warnings, IsEmpty());
  EXPECT_THAT(load(provider).warnings,
              ElementsAre(HasSubstr(
                  "listens on loopback only: set metricsProvider.httpHost to allow access from other machines")));
  EXPECT_THAT(load("admin.serverPort=9090").warnings,
              ElementsAre(HasSubstr("admin.serverAddress to allow access from other machines")));
  EXPECT_THAT(load("metricsProvider.className=org.apache.zookeeper.metrics.impl.DefaultMetricsProvider").warnings,
              IsEmpty());
  EXPECT_THAT(load("metricsProvider.className=org.example.Mine").warnings,
              ElementsAre(HasSubstr("Conclave cannot load Java classes")));
  EXPECT_THAT(load("admin.forceHttps=true").errors, ElementsAre(HasSubstr("this security feature is not supported")));
  EXPECT_THAT(load("admin.needClientAuth=true").errors, ElementsAre(HasSubstr("is not supported")));
  EXPECT_THAT(load("admin.needClientAuth=false").errors, IsEmpty());
  EXPECT_THAT(load("DigestAuthenticationProvider.enabled=false").errors, ElementsAre(HasSubstr("cannot be disabled")));
  EXPECT_THAT(load("DigestAuthenticationProvider.enabled=true").errors, IsEmpty());
}

TEST(ZooValues, SessionLimitsAreCountedInTicksForMinusOneOnly) {
  const auto sessions = [](const char* lines) {
    return load_text(std::string("dataDir=/d\ntickTime=1000\n") + lines).configuration.clients.options;
  };
  EXPECT_EQ(sessions("minSessionTimeout=-1\n").session_timeout_min_ms, 2'000);
  EXPECT_EQ(sessions("minSessionTimeout=0\n").session_timeout_min_ms, 1);
  EXPECT_EQ(sessions("maxSessionTimeout=-1\n").session_timeout_max_ms, 20'000);
  EXPECT_THAT(load_text("dataDir=/d\nmaxSessionTimeout=0\n").errors,
              ElementsAre(HasSubstr("zoo.cfg:2: error: maxSessionTimeout: the minimum session timeout")));
}

TEST(ZooValues, WhatZooKeeperTakesForNoIsNoHere) {
  for (const char* value : {"true", "TRUE", "Yes", "1", "\"yes\"", "yes # for now"}) {
    const Loaded loaded = load_text(std::string("dataDir=/d\nskipACL=") + value + "\n");
    EXPECT_FALSE(loaded.configuration.replica.options.evaluator.skip_acl) << value;
    EXPECT_THAT(loaded.errors, IsEmpty()) << value;
    EXPECT_THAT(loaded.warnings, ElementsAre(HasSubstr("is treated as no, like every value other than yes"))) << value;
  }
  EXPECT_TRUE(load_text("dataDir=/d\nskipACL=yes\n").configuration.replica.options.evaluator.skip_acl);
  EXPECT_TRUE(load_text("dataDir=/d\nconclave.tree.skip_acl=true\n").configuration.replica.options.evaluator.skip_acl);
  EXPECT_THAT(load_text("dataDir=/d\nskipACL=no\n").warnings, IsEmpty());

  const Loaded quota = load_text("dataDir=/d\nenforceQuota=yes\nextendedTypesEnabled=True\n");
  EXPECT_FALSE(quota.configuration.replica.options.evaluator.enforce_quota);
  EXPECT_TRUE(quota.configuration.replica.options.evaluator.extended_types);
  EXPECT_THAT(
      quota.warnings,
      ElementsAre("zoo.cfg:2: warning: enforceQuota: \"yes\" is treated as false, like every value other than true"));
}

// The longest request is given, or the size of journal files, or both, or none.
TEST(ZooValues, JournalFilesHoldTheLongestRequestsWhateverTheirSizeIsSaidToBe) {
  const Loaded small = load_text("dataDir=/d\npreAllocSize=1024\n");
  EXPECT_THAT(small.errors, IsEmpty());
  EXPECT_THAT(small.warnings,
              ElementsAre("zoo.cfg:2: warning: preAllocSize: a journal file size of 1 MiB is too small to hold four "
                          "requests of the maximum size (1048575 bytes); using 4 MiB instead"));
  EXPECT_EQ(small.configuration.replica.options.journal_segment_bytes, 4 << 20);

  const Loaded large = load_text("dataDir=/d\njute.maxbuffer=33554432\n");
  EXPECT_THAT(large.errors, IsEmpty());
  EXPECT_THAT(large.warnings, IsEmpty());
  EXPECT_EQ(large.configuration.replica.options.journal_segment_bytes, 128 << 20);
}

TEST(ZooValues, AMessageNamesTheKeyThatStandsInTheFile) {
  EXPECT_THAT(load_text("dataDir=/d\ntickTime=100\n").warnings,
              ElementsAre("zoo.cfg:2: warning: tickTime: a session timeout of 200 ms is too short: sessions may expire "
                          "during a master failover (use at least 600 ms)"));
  EXPECT_THAT(
      load_text("dataDir=/d\nmaxCnxns=50\n").warnings,
      ElementsAre(
          "zoo.cfg:2: warning: maxCnxns: the limit of 60 connections per address exceeds the total limit of 50"));
}

TEST(ZooValues, AListeningAddressMayBeNamedInTwoWays) {
  const Loaded any = load_text("dataDir=/d\nclientPortAddress=0.0.0.0\nserver.1=a:1:2;10.0.0.1:2191\n");
  EXPECT_THAT(any.errors, IsEmpty());
  EXPECT_EQ(any.configuration.clients.address, "10.0.0.1");
  const Loaded name = load_text("dataDir=/d\nclientPortAddress=zoo1\nserver.1=a:1:2;10.0.0.1:2191\n");
  EXPECT_THAT(name.errors, IsEmpty());
  EXPECT_THAT(name.warnings, ElementsAre("zoo.cfg:2: warning: clientPortAddress: the configured address zoo1 differs "
                                         "from the client address 10.0.0.1 of member 1, which takes precedence"));
  EXPECT_EQ(name.configuration.clients.address, "10.0.0.1");
}

TEST(ZooValues, ASuperDigestOfAnotherFormMakesNobodySuper) {
  const Loaded loaded = load_text("dataDir=/d\nDigestAuthenticationProvider.superDigest=super:secret\n");
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_THAT(loaded.warnings, ElementsAre(HasSubstr("the super user is disabled")));
}

TEST(ZooValues, NoSecurePortIsNothingToRefuse) {
  EXPECT_THAT(load_text("dataDir=/d\nsecureClientPort=0\n").errors, IsEmpty());
}

}  // namespace
}  // namespace conclave::server::zoo_values_test
