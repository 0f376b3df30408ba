// A server that leads alone, and what it has when that ends.
#include "services/ensemble/core/leading.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "services/ensemble/core/apache_disk.h"
#include "sim/world/world.h"
#include "wire/apache/testing/recordings.h"

namespace conclave::ensemble::leading_test {
namespace {

using testing::Optional;
using namespace wire::apache;

constexpr Epoch kOne(1);
constexpr std::string_view kConfig = "version=0";

struct Host final : RoleHost {
  void on_serving(Epoch, const std::string&) override { serves = true; }
  void on_servers(const std::string&) override {}
  void on_next_servers(const std::string&) override {}
  void on_over(const std::string&, Then then) override { over = then; }
  std::optional<Readiness> on_finish_step(FinishStep) override { return std::nullopt; }
  void on_finished(FinishPlan) override { ADD_FAILURE(); }
  bool serves = false;
  std::optional<Then> over;
};

struct LeadingTest : ::testing::Test {
  LeadingTest() {
    EXPECT_TRUE(env.files.make_directory("version-2"));
    const auto file = env.files.open("version-2/snapshot.0", env::Files::Open::create_new);
    EXPECT_TRUE((*file)->write_and_sync(0, recording("f01-snapshot.0")));
    state.on_failure([](const Error& error) { ADD_FAILURE() << error.message; });
    bool loaded = false;
    state.load(std::string(kConfig), [&](const std::string&) { loaded = true; });
    EXPECT_TRUE(run_until([&] { return loaded; }));
    const env::Address address = sim::World::address(1, 2888);
    settings.servers.members.servers.push_back({.id = 1, .peers = {{address.host, address.port}}});
    settings.quorum_listen = {{.host = "", .port = address.port}};
  }
  void lead() { role = std::make_unique<Leading>(env, settings, state, host, std::string(kConfig)); }
  bool run_until(const std::function<bool()>& reached) { return world.run_until(reached, Duration::seconds(10)); }
  void create(const std::string& path) const {
    role->submit({.session = {},
                  .identities = state::super_identities(),
                  .body = state::CreateRequest{.path = path, .acl = {{state::kAllPermissions, "world", "anyone"}}},
                  .guard = {},
                  .call = {}},
                 [](const replica::Reply&) {});
  }

  sim::World world{1};
  env::World env = world.host(ReplicaId(1)).env();
  ApacheDisk disk{env.journal_worker, env.snapshot_worker, env.files, env.journal_files};
  OwnState state{ReplicaId(1), &disk};
  MemberSettings settings{.self = 1, .servers = {}, .tick = Duration::millis(200)};
  Host host;
  std::unique_ptr<Role> role;
};

// The next leader decides about it: what the log lacks would come into the tree without being anybody's history.
TEST_F(LeadingTest, WhatIsOpenAtTheEndIsInTheLog) {
  settings.evaluation.epoch_counter_high = 3;
  lead();
  // At the very moment at which it looks around, and finds that the epoch has no numbers left.
  env.executor.schedule(settings.tick / 2 * 5, [&] {
    for (int i = 0; i < 3; ++i) create("/" + std::to_string(i));
  });
  ASSERT_TRUE(run_until([&] { return host.over.has_value(); }));
  ASSERT_EQ(state.history.open.size(), 3u);
  EXPECT_THAT(state.history.last_zxid, Optional(state.history.open.back().zxid));
}

TEST_F(LeadingTest, WhoseTreeLacksWhatTheLogHasLoadsIt) {
  Bytes removal;
  encode(
      Transaction{
          .header = {.zxid = Zxid(kOne, 1), .type = OpCode::delete_node}, .body = Delete{"/none"}, .digest = {}},
      &removal);
  state.history.last_zxid = Zxid(kOne, 1);
  state.history.open.push_back({.zxid = Zxid(kOne, 1), .transaction = std::make_shared<const Bytes>(removal)});
  lead();
  ASSERT_TRUE(run_until([&] { return host.over.has_value(); }));
  EXPECT_EQ(host.over, RoleHost::Then::load);
}

}  // namespace
}  // namespace conclave::ensemble::leading_test
