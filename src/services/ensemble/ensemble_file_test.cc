// A zoo.cfg of a server that takes the place of another one.
#include "services/ensemble/ensemble_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <map>

#include "settings/load.h"

namespace conclave::cli::ensemble_file_test {
namespace {

using testing::ElementsAre;

constexpr std::string_view kServers =
    "server.1=10.0.0.1:2888:3888\nserver.2=10.0.0.2:2888:3888\nserver.3=10.0.0.3:2888:3888\n";

struct EnsembleFileTest : ::testing::Test {
  ensemble::MemberSettings read(const std::string& more, const std::string& servers = std::string(kServers)) {
    files["/zoo.cfg"] = "tickTime=1000\ninitLimit=10\nsyncLimit=5\ndataDir=/data\nclientPort=2181\n" + more + servers;
    files["/data/myid"] = "2\n";
    const settings::FileReader reader = [this](const std::string& path) -> Result<std::string> {
      const auto file = files.find(path);
      if (file == files.end()) return fail(ErrorKind::not_found, "there is no " + path);
      return file->second;
    };
    problems = {};
    const server::Configuration configuration = server::load_zoo_cfg("/zoo.cfg", reader, &problems);
    EXPECT_FALSE(problems.has_errors());
    std::vector<settings::Property> properties = settings::parse_properties(files["/zoo.cfg"]);
    return member_settings(configuration, properties, "/zoo.cfg", /*finishes=*/false, &problems);
  }

  std::map<std::string, std::string> files;
  settings::Problems problems;
};

TEST_F(EnsembleFileTest, HasWhatTheOthersGoBy) {
  const auto settings = read("group.1=1:2\ngroup.2=3\nweight.3=2\n");
  EXPECT_FALSE(problems.has_errors());
  EXPECT_EQ(settings.self, 2);
  EXPECT_EQ(settings.tick, Duration::seconds(1));
  EXPECT_EQ(settings.init_limit, 10);
  EXPECT_EQ(settings.sync_limit, 5);
  EXPECT_THAT(settings.quorum_listen, ElementsAre(env::Address{"10.0.0.2", 2888}));
  EXPECT_THAT(settings.election_listen, ElementsAre(env::Address{"10.0.0.2", 3888}));
  EXPECT_EQ(settings.servers.members.servers.size(), 3u);
  EXPECT_EQ(settings.servers.groups.size(), 2u);
  EXPECT_EQ(settings.voters().weight(3), 2);
  EXPECT_EQ(settings.config_version(), 0);
  EXPECT_FALSE(settings.evaluation.extended_types) << "ZooKeeper's servers have them only if they are told to";
  EXPECT_TRUE(read("extendedTypesEnabled=true\n").evaluation.extended_types);
  for (const settings::Problem& problem : problems.sorted()) EXPECT_TRUE(problem.is_only_for_cells) << problem.reason;
}

TEST_F(EnsembleFileTest, ListensAtAllOfItsAddresses) {
  const std::string servers =
      "server.1=10.0.0.1:2888:3888\nserver.2=10.0.0.2:2888:3888|10.1.0.2:2889:3889\nserver.3=10.0.0.3:2888:3888\n";
  const auto settings = read("", servers);
  EXPECT_THAT(settings.quorum_listen, ElementsAre(env::Address{"10.0.0.2", 2888}, env::Address{"10.1.0.2", 2889}));
  EXPECT_THAT(settings.election_listen, ElementsAre(env::Address{"10.0.0.2", 3888}, env::Address{"10.1.0.2", 3889}));
  for (const settings::Problem& problem : problems.sorted()) EXPECT_TRUE(problem.is_only_for_cells) << problem.reason;
  EXPECT_EQ(settings.servers.members.servers.size(), 3u);
  EXPECT_THAT(format_quorum_config(settings.servers),
              testing::HasSubstr("server.2=10.0.0.2:2888:3888:participant|10.1.0.2:2889:3889:participant\n"));
  const auto anywhere = read("quorumListenOnAllIPs=true\n", servers);
  EXPECT_THAT(anywhere.quorum_listen, ElementsAre(env::Address{"", 2888}, env::Address{"", 2889}));
  EXPECT_EQ(anywhere.election_addresses, settings.election_addresses);
}

TEST_F(EnsembleFileTest, ADynamicListHasItsVersionInItsName) {
  files["/zoo.cfg.dynamic.200000003"] = kServers;
  const auto settings = read("reconfigEnabled=true\ndynamicConfigFile=/zoo.cfg.dynamic.200000003\n", "");
  EXPECT_EQ(settings.config_version(), 0x200000003);
  EXPECT_TRUE(settings.takes_servers);
  EXPECT_EQ(settings.servers.members.servers.size(), 3u);
}

TEST_F(EnsembleFileTest, TheOthersMaySpeakWithinTls) {
  read("sslQuorum=true\nssl.quorum.keyStore.location=/own.pem\nssl.quorum.trustStore.location=/authority.pem\n");
  EXPECT_FALSE(problems.has_errors());
}

TEST_F(EnsembleFileTest, WhatItCannotDoIsRefusedByItsLine) {
  for (const char* const line : {"localSessionsEnabled=true\n", "oraclePath=/oracle\n"}) {
    read(line);
    EXPECT_TRUE(problems.has_errors()) << line;
    const auto found = problems.sorted();
    EXPECT_TRUE(std::ranges::any_of(found, [&](const settings::Problem& problem) {
      return problem.severity == settings::Problem::Severity::error && problem.where.line == 6;
    })) << line;
  }
}

}  // namespace
}  // namespace conclave::cli::ensemble_file_test
