#include "admin/dev/plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/configuration.h"

namespace conclave::cli {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(DevPlan, EveryReplicaGetsAConfigurationThatLoads) {
  DevPlan plan;
  plan.base_port = 5000;
  plan.directory = "/tmp/a \"b\\c";
  for (int id = 1; id <= 3; ++id) {
    settings::Problems problems;
    const server::Configuration configuration =
        server::load_toml("x", [&](const std::string&) { return plan.config_text(id); }, &problems);
    for (const settings::Problem& problem : problems.sorted()) ADD_FAILURE() << to_string(problem);
    EXPECT_EQ(configuration.self().id, id);
    EXPECT_EQ(configuration.clients.port, 5000 + id - 1);
    EXPECT_EQ(configuration.self().peer_addresses.front().port, 5100 + id - 1);
    EXPECT_EQ(configuration.locks_listen(), (env::Address{"127.0.0.1", static_cast<uint16_t>(5009 + id - 1)}));
    EXPECT_EQ(configuration.http.address, "127.0.0.1");
    EXPECT_EQ(configuration.http.port, 5300 + id - 1);
    EXPECT_EQ(configuration.replica.data_directory, plan.replica_directory(id));
    EXPECT_LT(configuration.clients.options.limits.connections_max + configuration.locks.options.limits.connections_max,
              16'000)
        << "open files";
  }
  EXPECT_EQ(plan.connect_string(), "127.0.0.1:5000,127.0.0.1:5001,127.0.0.1:5002");
  EXPECT_EQ(plan.chubby_servers(), "127.0.0.1:5009,127.0.0.1:5010,127.0.0.1:5011");
  plan.replicas = 10;
  EXPECT_EQ(plan.chubby_address(1).port, 5200);
}

TEST(DevPlan, EveryReplicaGetsTheEngine) {
  DevPlan plan;
  plan.directory = "/d";
  plan.engine = "raft";
  settings::Problems problems;
  const server::Configuration configuration =
      server::load_toml("x", [&](const std::string&) { return plan.config_text(2); }, &problems);
  EXPECT_FALSE(problems.has_errors());
  EXPECT_EQ(configuration.replica.options.engine, consensus::EngineKind::raft);
}

TEST(DevPlan, MemberListSendsClientsOfEtcdToTheRelays) {
  DevPlan plan;
  plan.directory = "/d";
  plan.etcd = true;
  settings::Problems problems;
  const server::Configuration configuration =
      server::load_toml("x", [&](const std::string&) { return plan.config_text(2); }, &problems);
  EXPECT_THAT(problems.sorted(), IsEmpty());
  EXPECT_EQ(configuration.etcd.port, 2582);
  EXPECT_EQ(configuration.etcd.options.url, "http://127.0.0.1:2380");
  EXPECT_EQ(plan.etcd_endpoints(), "127.0.0.1:2379,127.0.0.1:2380,127.0.0.1:2381");
  plan.replicas = 10;
  EXPECT_EQ(plan.grpc_address(1).port, 2681);
}

TEST(DevPlan, LineSplitter) {
  LineSplitter lines;
  EXPECT_THAT(lines.feed("a\nb"), ElementsAre("a"));
  EXPECT_THAT(lines.feed("c\n\nd"), ElementsAre("bc", ""));
  EXPECT_EQ(lines.rest(), "d");
  EXPECT_EQ(lines.rest(), "");
  EXPECT_THAT(lines.feed(std::string(65'535, 'x')), IsEmpty());
  EXPECT_EQ(lines.feed("y").size(), 1u);
}

}  // namespace
}  // namespace conclave::cli
