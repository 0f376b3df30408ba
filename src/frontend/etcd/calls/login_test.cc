#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "frontend/etcd/core/common_name.h"
#include "frontend/etcd/core/tokens.h"
#include "frontend/etcd/testing/world.h"
#include "state/keys/testing/master.h"

namespace conclave::frontend::etcd::testing {
namespace login_test {

using api::Method;
using keys::testing::put;
using ::testing::HasSubstr;

class EtcdLoginTest : public ::testing::Test {
 protected:
  explicit EtcdLoginTest(bool keep_alive_needs_login = false)
      : world({.certificate_users = true, .keep_alive_needs_login = keep_alive_needs_login}) {
    root.call(Method::user_add, api::UserAddRequest{.name = "root", .options = api::UserOptions{.no_password = true}});
    root.call(Method::user_grant_role, api::GrantRoleRequest{"root", "root"});
    root.call(Method::user_add, api::UserAddRequest{.name = "ann", .password = "hers"});
    root.call(Method::role_add, api::NameRequest{"app"});
    root.call(Method::role_grant_permission,
              api::GrantPermissionRequest{"app", keys::Permission{keys::Access::read_write, "a", ""}});
    root.call(Method::user_grant_role, api::GrantRoleRequest{"ann", "app"});
    EXPECT_EQ(root.status(root.call(Method::auth_enable, api::Empty{})), "");
  }

  uint64_t log_in(Client& client, const std::string& name, const std::string& password) {
    const uint64_t call = client.call(Method::authenticate, api::PasswordRequest{name, password, ""});
    world.executor.advance(Duration::millis(1));
    for (const auto& response : client.responses<api::AuthenticateResponse>(call)) client.token = response.token;
    return call;
  }
  static std::string try_put(Client& client, const char* key) {
    return client.status(client.call(Method::put, put(key)));
  }

  World world;
  Client root{world, true, "CN=root,O=Example"};
  Client ann{world};
};

TEST_F(EtcdLoginTest, ACertificateNamesTheUserUnlessThereIsATokenOrAProxy) {
  Client certified(world, true, "CN=ann"), unknown(world, true, "CN=bob");
  Client relay(world, true, "CN=root", "PROXY TCP4 10.1.1.1 10.0.0.1 5 6\r\n");
  EXPECT_EQ(try_put(root, "b"), "");
  EXPECT_EQ(try_put(certified, "a"), "");
  EXPECT_EQ(try_put(certified, "b"), "etcdserver: permission denied");
  EXPECT_EQ(try_put(unknown, "a"), "etcdserver: permission denied");
  EXPECT_EQ(try_put(relay, "a"), "etcdserver: user name is empty");
  for (const char* password : {"", "!"}) {
    EXPECT_THAT(ann.status(log_in(ann, "root", password)), HasSubstr("authentication failed"));
  }
  log_in(root, "ann", "hers");
  EXPECT_EQ(try_put(root, "b"), "etcdserver: permission denied");
}

TEST_F(EtcdLoginTest, ATokenExpiresOnlyWhenItIsNotUsed) {
  log_in(ann, "ann", "hers");
  for (int i = 0; i < 3; ++i) {
    world.clock.time = world.clock.time + Duration::seconds(3000);
    EXPECT_EQ(try_put(ann, "a"), "");
  }
  world.clock.time = world.clock.time + Duration::seconds(3601);
  EXPECT_EQ(try_put(ann, "a"), "etcdserver: invalid auth token");
}

TEST_F(EtcdLoginTest, TheOnlyAdministratorCanChangeItsPassword) {
  EXPECT_EQ(root.status(root.call(Method::user_change_password, api::PasswordRequest{"root", "new", ""})), "");
  EXPECT_EQ(ann.status(log_in(ann, "root", "new")), "");
}

TEST_F(EtcdLoginTest, OnlyKeepAlivesNeedNoValidToken) {
  root.call(Method::lease_grant, api::LeaseGrantRequest{.ttl = 100, .id = 1});
  log_in(ann, "ann", "hers");
  world.clock.time = world.clock.time + Duration::seconds(3601);
  Client anonymous(world);
  for (Client* const client : {&ann, &anonymous}) {
    EXPECT_EQ(client->responses<api::LeaseResponse>(client->call(Method::lease_keep_alive, api::LeaseId{1})).at(0).ttl,
              100);
    const char* const refusal = client == &ann ? "etcdserver: invalid auth token" : "etcdserver: user name is empty";
    EXPECT_EQ(try_put(*client, "a"), refusal);
    for (const Method method : {Method::lease_revoke, Method::lease_time_to_live}) {
      EXPECT_EQ(client->status(client->call(method, api::LeaseId{1})), refusal);
    }
  }
}

TEST_F(EtcdLoginTest, EnablingAuthenticationEndsAWatchStreamThatTakesNoMoreRequests) {
  root.call(Method::auth_disable, api::Empty{});
  const api::WatchRequest request{api::WatchCreate{.key = "a"}};
  const uint64_t open = ann.call(Method::watch, request), half_closed = ann.call(Method::watch, request);
  ann.write({.kind = api::RelayFrame::Kind::end, .call = half_closed});
  root.call(Method::auth_enable, api::Empty{});
  for (const uint64_t call : {open, half_closed}) EXPECT_TRUE(ann.responses<api::WatchResponse>(call).at(1).canceled);
  EXPECT_EQ(ann.status(open), "open");
  EXPECT_EQ(ann.status(half_closed), "etcdserver: user name is empty");
}

class EtcdStrictLoginTest : public EtcdLoginTest {
 protected:
  EtcdStrictLoginTest() : EtcdLoginTest(/*keep_alive_needs_login=*/true) {}
};

TEST_F(EtcdStrictLoginTest, AKeepAliveNeedsALogin) {
  EXPECT_EQ(ann.status(ann.call(Method::lease_keep_alive, api::LeaseId{1})), "etcdserver: user name is empty");
}

TEST_F(EtcdStrictLoginTest, ASlowKeepAliveNeedsALoginToo) {
  world.replica.hold = true;
  ann.call(Method::lease_keep_alive, api::LeaseId{1});
  root.call(Method::lease_keep_alive, api::LeaseId{2});
  world.executor.advance(Duration::millis(500));
  EXPECT_THAT(world.replica.leases_to_renew, ::testing::ElementsAre(2));
}

TEST_F(EtcdStrictLoginTest, OpenStreamsSurviveANewPasswordButNotTheirUser) {
  log_in(ann, "ann", "hers");
  ann.call(Method::lease_grant, api::LeaseGrantRequest{.ttl = 100, .id = 1});
  const uint64_t renewals = ann.call(Method::lease_keep_alive, api::LeaseId{1});
  const uint64_t watch = ann.call(Method::watch, api::WatchRequest{api::WatchCreate{.key = "a"}});
  root.call(Method::user_change_password, api::PasswordRequest{"ann", "new", ""});
  EXPECT_EQ(try_put(ann, "a"), "etcdserver: invalid auth token");
  ann.send(renewals, api::LeaseId{1});
  EXPECT_EQ(ann.responses<api::LeaseResponse>(renewals).size(), 2U);
  try_put(root, "a");
  EXPECT_EQ(ann.responses<api::WatchResponse>(watch).back().events.size(), 1U);
  ann.send(watch, api::WatchRequest{api::WatchCreate{.key = "a"}});
  EXPECT_THAT(ann.responses<api::WatchResponse>(watch).at(0).cancel_reason, HasSubstr("invalid auth token"));
  root.call(Method::user_delete, api::NameRequest{"ann"});
  EXPECT_TRUE(ann.responses<api::WatchResponse>(watch).at(0).canceled);
}

TEST_F(EtcdLoginTest, LocksAndSnapshotsNeedPermissions) {
  log_in(ann, "ann", "hers");
  EXPECT_EQ(ann.status(ann.call(Method::lock, api::CampaignRequest{.name = "l"})), "etcdserver: permission denied");
  EXPECT_EQ(ann.status(ann.call(Method::observe, api::LeaderRequest{"l"})), "etcdserver: permission denied");
  EXPECT_EQ(ann.status(ann.call(Method::snapshot, api::Empty{})), "etcdserver: permission denied");
  EXPECT_EQ(root.status(root.call(Method::snapshot, api::Empty{})), "");
}

TEST(EtcdLogin, CertificatesNameNoUserByDefault) {
  World world;
  Client client(world, true, "CN=root");
  client.call(Method::user_add, api::UserAddRequest{.name = "root", .password = "secret"});
  client.call(Method::user_grant_role, api::GrantRoleRequest{"root", "root"});
  client.call(Method::auth_enable, api::Empty{});
  EXPECT_EQ(client.status(client.call(Method::put, put("a"))), "etcdserver: user name is empty");
}

TEST(EtcdLogin, TheCommonNameIsNotTakenFromAnotherAttribute) {
  EXPECT_EQ(common_name_in(R"(O=a\,CN=root,CN=b\, c,CN=d)"), "b, c");
  EXPECT_EQ(common_name_in("OU=a+CN=b"), "b");
  for (const char* subject : {"", "O=CN=root", "CN=#0c04726f6f74", R"(CN=root\00x)"})
    EXPECT_EQ(common_name_in(subject), "");
}

TEST(EtcdLogin, TokensInUseAreNotPushedOutByManyOthers) {
  TokenRenewals renewals(Duration::millis(100));
  const std::string busy = make_token("secret", {"ann", 7}, 100), idle = make_token("secret", {"bob", 7}, 100);
  renewals.use("secret", idle, 100);
  for (int64_t i = 0; i < 25'000; ++i) {
    renewals.use("secret", make_token("secret", {"other", 7}, 1000 + i), 100);
    if (i % 5000 == 0) renewals.use("secret", busy, 100);
  }
  EXPECT_EQ(renewals.use("secret", busy, 150).mark, 7U);
  EXPECT_EQ(renewals.use("secret", idle, 150).mark, 0U);
}

}  // namespace login_test
}  // namespace conclave::frontend::etcd::testing
