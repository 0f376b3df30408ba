// Addresses of the lock service, in both formats.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/configuration.h"

namespace conclave::server::chubby_test {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

struct Loaded {
  Configuration configuration;
  std::vector<std::string> problems;
};

Loaded toml(const std::string& text) {
  settings::Problems problems;
  Loaded out;
  out.configuration = load_toml("c.toml", [&](const std::string&) { return text; }, &problems);
  for (const settings::Problem& problem : problems.sorted()) out.problems.push_back(to_string(problem));
  return out;
}

Loaded zoo(const std::string& text, const std::string& myid = "1") {
  settings::Problems problems;
  Loaded out;
  out.configuration =
      load_zoo_cfg("zoo.cfg", [&](const std::string& path) { return path == "zoo.cfg" ? text : myid; }, &problems);
  for (const settings::Problem& problem : problems.sorted()) out.problems.push_back(to_string(problem));
  return out;
}

constexpr char kReplica[] = "[replica]\nid = 1\ndata_directory = \"/d\"\n";

std::string member(int id, const std::string& more = {}) {
  return fmt::format("[[cell.members]]\nid = {0}\npeer = \"h{0}:2888\"\n{1}\n", id, more);
}

TEST(ChubbyAddresses, WithoutOneThereIsNoLockService) {
  EXPECT_EQ(toml(kReplica).configuration.locks_listen(), std::nullopt);
  EXPECT_EQ(toml(kReplica + member(1) + member(2) + member(3)).configuration.locks_listen(), std::nullopt);
  EXPECT_EQ(zoo("dataDir=/d\n").configuration.locks_listen(), std::nullopt);
}

TEST(ChubbyAddresses, OfTheMembers) {
  const std::string cell = kReplica + member(1, "chubby = \"a:7001\"") + member(2, "chubby = \"b:7002\"") +
                           member(3, "chubby = \"[::3]:7003\"");
  const Loaded loaded = toml(cell);
  EXPECT_THAT(loaded.problems, IsEmpty());
  EXPECT_EQ(loaded.configuration.locks_listen(), (env::Address{"a", 7001}));
  EXPECT_EQ(loaded.configuration.cell.members[2].chubby_address, (env::Address{"::3", 7003}));

  EXPECT_EQ(toml(cell + "[chubby]\nenabled = false").configuration.locks_listen(), std::nullopt);
  EXPECT_EQ(toml(cell + "[chubby]\naddress = \"0.0.0.0\"").configuration.locks_listen(),
            (env::Address{"0.0.0.0", 7001}));
}

TEST(ChubbyAddresses, OfOnePortForAll) {
  const Loaded loaded = toml(kReplica + member(1) + member(2) + member(3) + "[chubby]\nport = 2190");
  EXPECT_THAT(loaded.problems, IsEmpty());
  EXPECT_EQ(loaded.configuration.locks_listen(), (env::Address{"", 2190}));
  EXPECT_EQ(loaded.configuration.cell.members[1].chubby_address, (env::Address{"h2", 2190}));
  EXPECT_EQ(toml(std::string(kReplica) + "[chubby]\nport = 2190").configuration.locks_listen(),
            (env::Address{"", 2190}));
}

TEST(ChubbyAddresses, InZooCfg) {
  const std::string three = "dataDir=/d\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n";
  const Loaded loaded = zoo("conclave.chubby.server.1=x:7\nconclave.chubby.server.2=y:7\n" + three +
                            "conclave.chubby.server.3=z:7\nconclave.chubby.lease_ms=2000\n");
  EXPECT_THAT(loaded.problems, IsEmpty());
  EXPECT_EQ(loaded.configuration.locks_listen(), (env::Address{"x", 7}));
  EXPECT_EQ(loaded.configuration.cell.members[2].chubby_address, (env::Address{"z", 7}));
  EXPECT_EQ(loaded.configuration.locks.options.lease.ms(), 2'000);

  const Loaded port = zoo(three + "conclave.chubby.port=2190\nconclave.chubby.address=127.0.0.1\n", "2");
  EXPECT_EQ(port.configuration.locks_listen(), (env::Address{"127.0.0.1", 2190}));
  EXPECT_EQ(port.configuration.cell.members[0].chubby_address, (env::Address{"a", 2190}));

  EXPECT_THAT(
      zoo(three + "conclave.chubby.server.x=y:7\n").problems,
      Contains("zoo.cfg:5: error: conclave.chubby.server.x: the server ID at the end of this key is not a number"));
  EXPECT_THAT(zoo(three + "conclave.chubby.server.1=y\n").problems,
              Contains("zoo.cfg:5: error: conclave.chubby.server.1: \"y\" does not have the form host:port; an IPv6 "
                       "address needs brackets"));
  EXPECT_THAT(zoo(three + "conclave.chubby.server.4=y:7\n").problems,
              Contains("zoo.cfg:5: error: conclave.chubby.server.4: the configuration has no server.4 line"));
  EXPECT_THAT(
      zoo(three + "conclave.chubby.lease_ms=1\n").problems,
      ElementsAre(
          "zoo.cfg:5: error: conclave.chubby.lease_ms: 1 is out of range: the value must be from 1000 to 600000"));
}

TEST(ChubbyAddresses, WhatCannotBe) {
  const std::string a = member(1, "chubby = \"a:7001\"");
  const std::pair<std::string, const char*> cases[] = {
      {kReplica + a + member(2) + member(3, "chubby = \"c:1\""),
       "c.toml:8: error: replica 2 has no lock service address (chubby), but other replicas do: the lock service would "
       "be unreachable while that replica is the master"},
      {kReplica + a + member(2, "chubby = \"a:7001\"") + member(3, "chubby = \"c:1\""),
       "c.toml:11: error: the lock service address a:7001 of replica 2 is also used by replica 1"},
      {kReplica + a + "[chubby]\nport = 7002\n",
       "c.toml:9: error: chubby.port: the configured port 7002 differs from the lock service port 7001 of member 1"},
      {kReplica + a + "[clients]\nport = 7001\n",
       "c.toml:7: error: the lock service port 7001 is already the port for ZooKeeper clients"},
      {kReplica + member(1, "chubby = \"h1:2888\""),
       "c.toml:7: error: the lock service port 2888 is already the port for peers"},
      {std::string(kReplica) + "[chubby]\nport = 2181\n",
       "c.toml:5: error: the lock service port 2181 is already the port for ZooKeeper clients"},
      {kReplica + a + "[chubby]\nlease_ms = 1000\n",
       "c.toml:9: warning: chubby.lease_ms: a session lease of 1000 ms is too short: sessions may expire during a "
       "master failover (use at least 1200 ms)"},
      {kReplica + member(1, "chubby = 1"), "c.toml:7: error: cell.members: chubby has the wrong type"},
      {kReplica + member(1, "chubby = \"a\""),
       "c.toml:7: error: cell.members: chubby: \"a\" does not have the form host:port; an IPv6 address needs brackets"},
  };
  for (const auto& [text, message] : cases) EXPECT_THAT(toml(text).problems, Contains(message)) << text;
}

TEST(ChubbyTls, IsAskedForInOnePlace) {
  EXPECT_EQ(toml(std::string(kReplica)).configuration.tls.lock_service, "none");
  const std::string cell = "dataDir=/d\nconclave.chubby.port=2190\n";
  const Loaded loaded =
      zoo(cell + "conclave.tls.lock_service=both\nssl.keyStore.location=/k\nssl.trustStore.location=/t\n");
  EXPECT_THAT(loaded.problems, IsEmpty());
  EXPECT_EQ(loaded.configuration.tls.lock_service, "both");
  EXPECT_THAT(zoo(cell + "conclave.tls.lock_service=only\nssl.clientAuth=none\n").problems,
              ElementsAre(HasSubstr("ssl.keyStore.location: a certificate is required for TLS")));
  EXPECT_THAT(toml(std::string(kReplica) + "[tls]\nlock_service = \"yes\"\n").problems,
              Contains(HasSubstr("c.toml:5: error: tls.lock_service: ")));
}

// It can never be the master.
TEST(ChubbyAddresses, AnObserverNeedsNone) {
  EXPECT_THAT(toml(kReplica + member(1, "chubby = \"a:7001\"") + member(2, "voter = false")).problems, IsEmpty());
}

TEST(MemberAddresses, AWildcardHostGetsAWarningIfThereAreOtherMembers) {
  const std::string alone = "dataDir=/d\nserver.1=0.0.0.0:2888:3888;2181\n";
  EXPECT_THAT(zoo(alone).problems, IsEmpty());
  EXPECT_THAT(zoo(alone + "server.2=b:2888:3888;2181\nserver.3=c:2888:3888;2181\n").problems,
              Contains(HasSubstr("warning: member 1 has a wildcard host")));
}

}  // namespace
}  // namespace conclave::server::chubby_test
