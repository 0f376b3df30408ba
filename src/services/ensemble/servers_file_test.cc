// What `reconfig` leaves beside a zoo.cfg, and that it can be read again.
#include "services/ensemble/servers_file.h"

#include <filesystem>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sstream>

#include "os/read_file.h"
#include "os/testing/world.h"
#include "services/ensemble/ensemble_file.h"
#include "settings/load.h"
#include "settings/properties.h"

namespace conclave::cli::servers_file_test {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;
using testing::Not;

constexpr std::string_view kOld =
    "# of the test ensemble\ntickTime=1000\ndataDir={}/data\nclientPort=2181\nreconfigEnabled=true\n"
    "server.1=10.0.0.1:2888:3888\nserver.2=\\\n  10.0.0.2:2888:3888\n\n# the third one\nserver.3=10.0.0.3:2888:3888\n";
constexpr std::string_view kNew =
    "server.1=10.0.0.1:2888:3888:participant;0.0.0.0:2181\nserver.2=10.0.0.2:2888:3888:participant;10.0.0.2:2181\n"
    "server.3=10.0.0.3:2888:3888:participant;0.0.0.0:2181\nserver.4=10.0.0.4:2888:3888:observer;0.0.0.0:2181\n"
    "version=200000003";

struct ServersFileTest : ::testing::Test {
  ServersFileTest() {
    fs::create_directory(directory.path() + "/data");
    std::ofstream(directory.path() + "/data/myid") << "2\n";
    std::string text(kOld);
    text.replace(text.find("{}"), 2, directory.path());
    std::ofstream(path) << text;
    fs::permissions(path, fs::perms{0644});
  }
  static std::string content(const std::string& file) {
    std::ostringstream out;
    out << std::ifstream(file).rdbuf();
    return out.str();
  }

  os::TemporaryDirectory directory;
  const std::string path = directory.path() + "/zoo.cfg";
  const ServersFile file{path, 2};
};

TEST_F(ServersFileTest, TheListInForceIsReadAgain) {
  const auto servers = wire::apache::parse_quorum_config(kNew);
  ASSERT_TRUE(servers);
  const std::string before = content(path);
  ASSERT_TRUE(file(*servers, false));
  EXPECT_EQ(content(path), before) << "it is only proposed";
  EXPECT_THAT(content(path + ".dynamic.next"), HasSubstr("\nversion=200000003\n"));

  for (int time = 0; time < 2; ++time) {
    const auto kept = file(*servers, true);
    ASSERT_TRUE(kept) << kept.error().message;
    EXPECT_FALSE(fs::exists(path + ".dynamic.next"));
    EXPECT_EQ(content(path + ".bak"), before);
    EXPECT_EQ(content(path), "# of the test ensemble\ntickTime=1000\ndataDir=" + directory.path() +
                                 "/data\nreconfigEnabled=true\n\n# the third one\ndynamicConfigFile=" +
                                 fs::canonical(path).string() + ".dynamic.200000003\n");
    EXPECT_EQ(fs::status(path + ".dynamic.200000003").permissions(), fs::perms{0644});
    EXPECT_THAT(content(path + ".dynamic.200000003"), Not(HasSubstr("version")))
        << "ZooKeeper's server refuses it there";

    settings::Problems problems;
    const server::Configuration configuration = server::load_zoo_cfg(path, os::read_whole_file, &problems);
    for (const settings::Problem& problem : problems.sorted()) EXPECT_TRUE(problem.is_only_for_cells) << problem.reason;
    EXPECT_EQ(configuration.self().id, 2);
    EXPECT_EQ(configuration.self().client_address->port, 2181);
    const auto settings =
        member_settings(configuration, settings::parse_properties(content(path)), path, /*finishes=*/false, &problems);
    EXPECT_EQ(settings.servers, *servers);
  }
}

TEST_F(ServersFileTest, AFileThatCannotBeWrittenIsNamed) {
  const ServersFile nowhere("/none/such/zoo.cfg", 2);
  const auto kept = nowhere(*wire::apache::parse_quorum_config(kNew), true);
  ASSERT_FALSE(kept);
  EXPECT_THAT(kept.error().message, HasSubstr("/none/such/zoo.cfg.dynamic.200000003"));
}

}  // namespace
}  // namespace conclave::cli::servers_file_test
