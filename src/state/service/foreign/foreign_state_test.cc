// What is put into a foreign state is there in the service, with every number.
#include "state/service/foreign/foreign_state.h"

#include <gtest/gtest.h>

#include "state/service/testing/support.h"

namespace conclave::state::foreign_state_test {
namespace {

const Acl kOpenAcl = {{kAllPermissions, "world", "anyone"}};
constexpr SessionId kSession(0x100000000000001);

ForeignNode node(std::string path) {
  return {.path = std::move(path), .acl = kOpenAcl};
}

TEST(ForeignState, KeepsEveryNumber) {
  ForeignState state;
  state.add(kSession, 4'000, Bytes(16, 'p'), ReplicaId(2));
  ASSERT_TRUE(state.add(node("/")));
  const ForeignNode given{.path = "/a",
                          .data = "data",
                          .acl = {{kRead, "digest", "ann:x"}},
                          .czxid = Zxid(3),
                          .mzxid = Zxid(4),
                          .pzxid = Zxid(5),
                          .ctime_ms = 6,
                          .mtime_ms = 7,
                          .version = 8,
                          .aversion = 9,
                          .creates = 10};
  ASSERT_TRUE(state.add(given));
  ForeignNode ephemeral = node("/a/e");
  ephemeral.kind = NodeKind::ephemeral;
  ephemeral.owner = kSession.value;
  ephemeral.data_is_null = true;
  ASSERT_TRUE(state.add(ephemeral));

  Service service;
  ASSERT_TRUE(state.move_to(service, Zxid(Epoch(2), 11), 12));
  EXPECT_EQ(service.last_zxid(), Zxid(Epoch(2), 11));
  EXPECT_EQ(service.last_time_ms(), 12);
  EXPECT_EQ(service.node_count(), 3u);
  const auto found = service.get("/a", super_identities());
  ASSERT_TRUE(found);
  EXPECT_EQ(found->data, "data");
  EXPECT_EQ(found->stat.czxid, given.czxid);
  EXPECT_EQ(found->stat.mzxid, given.mzxid);
  EXPECT_EQ(found->stat.pzxid, given.pzxid);
  EXPECT_EQ(found->stat.ctime_ms, 6);
  EXPECT_EQ(found->stat.mtime_ms, 7);
  EXPECT_EQ(found->stat.version, 8);
  EXPECT_EQ(found->stat.aversion, 9);
  EXPECT_EQ(found->stat.cversion, 2 * 10 - 1);
  EXPECT_EQ(service.acl("/a", super_identities()), given.acl);
  EXPECT_EQ(service.ephemerals(kSession), std::vector<std::string>{"/a/e"});
  EXPECT_TRUE(service.get("/a/e", super_identities())->data_is_null);
  EXPECT_EQ(service.session(kSession)->timeout_ms, 4'000);

  ForeignState back;
  ASSERT_TRUE(back.copy_from(service));
  std::vector<std::string> paths;
  back.for_each([&](const ForeignNode& held) {
    paths.push_back(held.path);
    if (held.path != "/a") return;
    EXPECT_EQ(held.data, given.data);
    EXPECT_EQ(held.acl, given.acl);
    EXPECT_EQ(held.creates, given.creates);
    EXPECT_EQ(held.pzxid, given.pzxid);
  });
  EXPECT_EQ(paths, (std::vector<std::string>{"/", "/a", "/a/e"}));
  Service again;
  ASSERT_TRUE(back.move_to(again, service.last_zxid(), service.last_time_ms()));
  EXPECT_EQ(again.digest(), service.digest());
}

TEST(ForeignState, RefusesWhatIsNoTree) {
  ForeignState state;
  EXPECT_FALSE(state.add(node("/a"))) << "before the root";
  ASSERT_TRUE(state.add(node("/")));
  ASSERT_TRUE(state.add(node("/a")));
  EXPECT_FALSE(state.add(node("/a"))) << "twice";
  EXPECT_FALSE(state.add(node("/b/c"))) << "without a parent";
  EXPECT_FALSE(state.add(node("/a/"))) << "without a name";
  ForeignNode ephemeral = node("/e");
  ephemeral.kind = NodeKind::ephemeral;
  ephemeral.owner = 5;
  const auto refused = state.add(ephemeral);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().message, "node /e: the ephemeral node belongs to session 0x5, which is not open");
}

}  // namespace
}  // namespace conclave::state::foreign_state_test
