#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "frontend/etcd/core/members.h"
#include "frontend/etcd/testing/world.h"

namespace conclave::frontend::etcd::testing {
namespace member_calls_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class EtcdMemberCallsTest : public ::testing::Test {
 protected:
  static Settings settings() {
    Settings settings;
    settings.member_id = 0x101;
    settings.name = "m1";
    settings.allows_member_changes = true;
    return settings;
  }

  EtcdMemberCallsTest() {
    for (const uint8_t number : std::to_array<uint8_t>({1, 2, 3})) add_peer(number, /*has_started=*/true);
  }

  replica::PeerStatus& add_peer(uint8_t number, bool has_started) {
    replica::PeerStatus& peer = world.replica.peers.emplace_back();
    peer.id = ReplicaId(number);
    peer.voter = peer.connected = true;
    peer.peer_address = {fmt::format("10.0.0.{}", number), 2380};
    peer.front_ends[kEtcdMember] = member_label(0x100 + number);
    if (has_started) announce(number, 0x100 + number);
    return peer;
  }
  void announce(uint8_t number, uint64_t id) {
    world.elsewhere(keys::AnnounceRequest{number, member_announcement(id, fmt::format("m{}", number), "http://a:1")});
  }

  // Returns the refusal, or "submitted" if the replica was asked for the change.
  template <class Request>
  std::string outcome(api::Method method, const Request& request) {
    world.replica.requests.clear();
    const uint64_t call = client.call(method, request);
    for (const state::Request& asked : world.replica.requests) {
      if (const auto* reconfig = std::get_if<state::ReconfigRequest>(&asked.body)) {
        submitted = *reconfig;
        return "submitted";
      }
    }
    return client.status(call);
  }
  std::string add(const std::string& url, bool is_learner = false) {
    return outcome(api::Method::member_add, api::MemberAddRequest{{url}, is_learner});
  }
  std::string remove(uint64_t id) { return outcome(api::Method::member_remove, api::MemberRequest{id, {}}); }
  std::string promote(uint64_t id) { return outcome(api::Method::member_promote, api::MemberRequest{id, {}}); }

  World world{settings()};
  Client client{world};
  state::ReconfigRequest submitted;
};

TEST_F(EtcdMemberCallsTest, ANewVoterBeginsAsAnObserver) {
  EXPECT_EQ(add("http://10.0.0.4:2380"), "submitted");
  ASSERT_EQ(submitted.joining.size(), 1);
  EXPECT_EQ(submitted.joining[0].id, ReplicaId(4));
  EXPECT_FALSE(submitted.joining[0].voter);
}

TEST_F(EtcdMemberCallsTest, RefusesAPeerUrlThatIsInvalidOrTaken) {
  EXPECT_EQ(add("10.0.0.4:2380"), "etcdserver: given member URLs are invalid");
  EXPECT_EQ(add("http://0.0.0.0:2380"), "etcdserver: given member URLs are invalid");
  EXPECT_EQ(add("http://10.0.0.3:2380"), "etcdserver: Peer URLs already exists");
  EXPECT_THAT(add("https://10.0.0.4:2380"), HasSubstr("must begin with http://"));
}

TEST_F(EtcdMemberCallsTest, KeepsTheQuorumWhileAMemberIsDown) {
  world.replica.peers[2].connected = false;
  EXPECT_EQ(add("http://10.0.0.4:2380"), "etcdserver: unhealthy cluster");
  EXPECT_EQ(remove(0x102), "etcdserver: unhealthy cluster");
  EXPECT_EQ(remove(3), "etcdserver: member not found");
  EXPECT_EQ(remove(0x103), "submitted");
  EXPECT_THAT(submitted.leaving, ElementsAre(ReplicaId(3)));
}

TEST_F(EtcdMemberCallsTest, PromotesALearnerOnlyAfterItHasStarted) {
  add_peer(4, /*has_started=*/false).voter = false;
  EXPECT_EQ(add("http://10.0.0.5:2380", /*is_learner=*/true), "etcdserver: too many learner members in cluster");
  EXPECT_EQ(promote(0x103), "etcdserver: can only promote a learner member");
  EXPECT_THAT(promote(0x104), HasSubstr("in sync with leader"));
  announce(4, 0x999);  // An earlier member had the same replica number.
  EXPECT_THAT(promote(0x104), HasSubstr("in sync with leader"));
  announce(4, 0x104);
  EXPECT_EQ(promote(0x104), "submitted");
  EXPECT_TRUE(submitted.joining.at(0).voter);
}

TEST_F(EtcdMemberCallsTest, OnlyRootChangesMembersWhenAuthenticationIsEnabled) {
  using Kind = keys::UsersChange::Kind;
  world.elsewhere(keys::UsersChange{.kind = Kind::add_user, .user = "root", .password = "hash"});
  world.elsewhere(keys::UsersChange{.kind = Kind::add_role, .role = "root"});
  world.elsewhere(keys::UsersChange{.kind = Kind::grant_role, .user = "root", .role = "root"});
  world.elsewhere(keys::UsersChange{.kind = Kind::enable});
  for (const std::string& refusal : {add("http://10.0.0.4:2380"), remove(0x103), promote(0x103)}) {
    EXPECT_EQ(refusal, "etcdserver: user name is empty");
  }
}

}  // namespace member_calls_test
}  // namespace conclave::frontend::etcd::testing
