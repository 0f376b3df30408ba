// Behavior that depends on the release of ZooKeeper that the server follows, and what it has of 3.9 in any case.
#include <algorithm>
#include <vector>

#include "frontend/zookeeper/testing/world.h"

namespace conclave::frontend::zookeeper::releases_test {
namespace {

using wire::ErrorCode;
using wire::OpCode;
using wire::Release;

class ReleaseTest : public FrontEndTest, public testing::WithParamInterface<Release> {
 protected:
  void SetUp() override { start({.release = GetParam()}); }
  static bool is_one_of(const std::vector<Release>& releases) {
    return std::ranges::find(releases, GetParam()) != releases.end();
  }
};
INSTANTIATE_TEST_SUITE_P(Releases, ReleaseTest,
                         testing::Values(Release{3, 8, 0}, Release{3, 8, 3}, Release{3, 8, 4}, Release{3, 9, 1},
                                         Release{3, 9, 2}, Release{3, 9, 3}));

TEST_P(ReleaseTest, ExistsNeedsPermissionToRead) {
  const bool checked = is_one_of({{3, 8, 4}, {3, 9, 2}, {3, 9, 3}});
  TestClient owner = connected("10.9.9.9");
  TestClient other = connected();
  ASSERT_EQ(owner.create("/a", "", {}, {{31, {"ip", "10.9.9.9"}}}), ErrorCode::ok);
  EXPECT_EQ(other.call(OpCode::exists, wire::PathWatchRequest{"/a", true}).header.error,
            checked ? ErrorCode::no_auth : ErrorCode::ok);
  EXPECT_EQ(server->watch_count(), checked ? 0u : 1u);
  EXPECT_EQ(other.call(OpCode::exists, wire::PathWatchRequest{"/a/b"}).header.error, ErrorCode::no_node);
  EXPECT_EQ(owner.call(OpCode::exists, wire::PathWatchRequest{"/a"}).header.error, ErrorCode::ok);
}

TEST_P(ReleaseTest, Create2InAMultiReturnsAStat) {
  TestClient client = connected();
  client.send_raw(TestClient::multi(1, {{{OpCode::create2, wire::CreateRequest{"/a", "abc", kOpen, {}}}}}));
  const Frame frame = client.next();
  wire::Reader in(frame.body);
  const wire::MultiResponse response = decode_multi_response(&in);
  ASSERT_EQ(response.results.size(), 1u);
  const auto* with_stat = std::get_if<wire::Create2Response>(&response.results.front().body);
  EXPECT_EQ(with_stat == nullptr ? -1 : with_stat->stat.data_length, is_one_of({{3, 8, 0}}) ? -1 : 3);
}

TEST_P(ReleaseTest, CheckOutsideAMultiClosesTheConnection) {
  const bool refused = is_one_of({{3, 9, 3}});
  TestClient client = connected();
  EXPECT_EQ(client.call(OpCode::check, wire::CheckVersionRequest{"/none", -1}).header.error,
            refused ? ErrorCode::unimplemented : ErrorCode::no_node);
  EXPECT_EQ(client.closed(), refused);
}

TEST_P(ReleaseTest, RemovingAOneShotWatchKeepsThePersistentOne) {
  TestClient client = connected();
  TestClient other = connected();
  other.create("/a");
  client.call(OpCode::add_watch, wire::AddWatchRequest{"/a", wire::AddWatchMode::persistent});
  client.call(OpCode::get_data, wire::PathWatchRequest{"/a", true});
  EXPECT_EQ(client.call(OpCode::remove_watches, wire::WatchesRequest{"/a", wire::WatcherType::data}).header.error,
            ErrorCode::ok);
  other.set("/a", "new");
  EXPECT_EQ(!client.quiet(), is_one_of({{3, 9, 1}, {3, 9, 2}, {3, 9, 3}}));
}

TEST_P(ReleaseTest, AnEventHasTheZxidOfItsChangeUnlessItWasMissed) {
  TestClient client = connected();
  client.call(OpCode::exists, wire::PathWatchRequest{"/a", true});
  connected().create("/a");
  EXPECT_EQ(client.event(), "NodeCreated /a");
  EXPECT_EQ(client.event_zxid, replica.state().last_zxid());
  client.send_raw(TestClient::request(wire::kXidSetWatches, OpCode::set_watches,
                                      wire::SetWatchesRequest{.relative_zxid = {}, .data = {"/a"}}));
  EXPECT_EQ(client.event(), "NodeDataChanged /a");
  EXPECT_EQ(client.event_zxid, wire::kNotificationZxid);
}

TEST_F(FrontEndTest, Since396SetWatchesHidesChangesOfUnreadableNodes) {
  start({.release = {3, 9, 6}});
  TestClient client = connected();
  client.create("/hidden", "", {}, {{31, {"ip", "10.9.9.9"}}});
  client.create("/open");
  client.send_raw(TestClient::request(wire::kXidSetWatches, OpCode::set_watches,
                                      wire::SetWatchesRequest{.relative_zxid = {}, .data = {"/hidden", "/open"}}));
  EXPECT_EQ(client.event(), "NodeDataChanged /open");
  EXPECT_EQ(client.next().header.xid, wire::kXidSetWatches);
  EXPECT_EQ(server->watch_count(), 0u);
}

}  // namespace
}  // namespace conclave::frontend::zookeeper::releases_test
