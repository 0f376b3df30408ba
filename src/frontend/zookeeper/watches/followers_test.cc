// Transcripts of the opcode `follow`.
#include <gmock/gmock.h>

#include "frontend/zookeeper/testing/world.h"
#include "wire/zookeeper/follow.h"

namespace conclave::frontend::zookeeper::followers_test {
namespace {

using testing::ElementsAre;
using wire::ErrorCode;
using wire::OpCode;

const std::vector<wire::Acl> kOfAnother = {{31, {"ip", "10.0.0.2"}}};

ErrorCode follow(TestClient& client, BytesView path) {
  return client.call(OpCode::follow, wire::PathRequest{path}).header.error;
}

// The next frame: "/a=data", "/b: no node".
std::vector<std::string> changes(TestClient& client) {
  const Frame frame = client.next();
  EXPECT_EQ(frame.header.xid, wire::kXidChanges);
  std::vector<std::string> out;
  for (const wire::ChangedNode& node : body_of<wire::ChangesEvent>(frame).nodes) {
    const bool is_there = node.state == ErrorCode::ok;
    out.push_back(Bytes(node.path) + (is_there ? "=" : ": ") + Bytes(is_there ? node.data : to_string(node.state)));
    EXPECT_EQ(node.acl.empty(), !is_there);
    EXPECT_TRUE(is_there || node.data.empty());
  }
  return out;
}

TEST_F(FrontEndTest, TheFramesOfOneTransactionHaveATotal) {
  start({.limits = {.frame_bytes_max = 1000, .unsent_bytes_max = 1000, .long_answers_bytes_max = 5000}});
  std::vector<TestClient> followers;
  for (int i = 0; i < 10; ++i) ASSERT_EQ(follow(followers.emplace_back(connected()), "/a"), ErrorCode::ok);
  connected().create("/a", Bytes(800, 'x'));
  EXPECT_EQ(changes(followers.front()).size(), 1u);
  EXPECT_TRUE(followers.back().closed());
}

TEST_F(FrontEndTest, AFollowerGetsEachTransactionInItsSubtreeAsOneFrame) {
  TestClient follower = connected();
  TestClient writer = connected();
  ASSERT_EQ(follow(follower, "/a"), ErrorCode::ok);
  writer.create("/a", "1");
  writer.create("/ab", "beside it");
  writer.create("/a/old");
  EXPECT_THAT(changes(follower), ElementsAre("/a=1"));
  EXPECT_THAT(changes(follower), ElementsAre("/a/old="));
  writer.send_raw(TestClient::multi(90, {.ops = {{OpCode::set_data, wire::SetDataRequest{"/a", "2"}},
                                                 {OpCode::set_data, wire::SetDataRequest{"/ab", "x"}},
                                                 {OpCode::delete_node, wire::DeleteRequest{"/a/old"}},
                                                 {OpCode::set_data, wire::SetDataRequest{"/a", "3"}}}}));
  EXPECT_THAT(changes(follower), ElementsAre("/a=3", "/a/old: no node"));
  EXPECT_TRUE(follower.quiet());
}

TEST_F(FrontEndTest, AFollowerLearnsNoMoreThanReadsWouldTellIt) {
  TestClient follower = connected();
  TestClient owner = connected("10.0.0.2");
  owner.create("/a");
  owner.create("/a/b", "open");
  ASSERT_EQ(follow(follower, "/a"), ErrorCode::ok);
  owner.call(OpCode::set_acl, wire::SetAclRequest{"/a/b", kOfAnother});
  EXPECT_THAT(changes(follower), ElementsAre("/a/b: not authorised"));
  owner.set("/a/b", "secret");
  EXPECT_THAT(changes(follower), ElementsAre("/a/b: not authorised"));
  owner.create("/a/b/secret name", "", {}, kOfAnother);
  owner.remove("/a/b/secret name");
  EXPECT_TRUE(follower.quiet());
  owner.call(OpCode::set_acl, wire::SetAclRequest{"/a/b", kOpen});
  EXPECT_THAT(changes(follower), ElementsAre("/a/b=secret"));
}

TEST_F(FrontEndTest, AConnectionFollowsOneSubtreeAndNotPastASnapshot) {
  TestClient follower = connected();
  EXPECT_EQ(follow(follower, "a"), ErrorCode::bad_arguments);
  EXPECT_EQ(follow(follower, "/a/"), ErrorCode::bad_arguments);
  EXPECT_EQ(follow(follower, "/"), ErrorCode::ok);
  EXPECT_EQ(follow(follower, "/a"), ErrorCode::bad_arguments);
  server->on_state_replaced();
  executor.run();
  EXPECT_TRUE(follower.closed());
  EXPECT_EQ(connected().create("/a"), ErrorCode::ok);
}

}  // namespace
}  // namespace conclave::frontend::zookeeper::followers_test
