// The reader against a server whose tree is changed while it reads.
#include "client/subtree/reader.h"

#include <gmock/gmock.h>
#include <map>

#include "client/zookeeper/testing/client.h"
#include "state/tree/path.h"
#include "wire/zookeeper/follow.h"

namespace conclave::subtree::reader_test {
namespace {

using client::EventType;
using testing::ElementsAre;
using wire::zookeeper::OpCode;

class ReaderTest : public client::ClientTest {
 protected:
  ReaderTest() { connect(); }

  void begin(const ReadOrder& order) { reader.start(order); }

  // Answers the next requests, at most so many, each from the tree as it is then.
  void answer(size_t most = 1'000'000) {
    for (; most > 0; --most) {
      for (Frame& request : requests()) unanswered.push_back(std::move(request));
      if (unanswered.empty()) return;
      const Frame request = std::move(unanswered.front());
      unanswered.pop_front();
      answer(request);
    }
  }

  void change(const std::string& path, const std::string& data) {
    const bool is_new = tree.insert_or_assign(path, data).second;
    if (is_new) ++made[std::string(state::parent_path(path))];
    ++transaction;
    if (watching) notify(is_new ? EventType::node_created : EventType::node_data_changed, path);
  }
  void remove(const std::string& path) {
    tree.erase(path);
    ++transaction;
    if (watching) notify(EventType::node_deleted, path);
  }
  // As the opcode `follow` does.
  void report(BytesView path, BytesView data) {
    using namespace wire::zookeeper;
    send(frame(ReplyHeader{.xid = kXidChanges, .zxid = Zxid(++transaction)},
               ChangesEvent{.nodes = {{.path = path, .data = data}}}));
  }

  std::vector<std::string> found() {
    std::vector<std::string> out;
    for (const auto& [path, node] : reader.nodes()) out.push_back(path + "=" + *node.data);
    return out;
  }
  std::vector<std::string> whole_tree() {
    std::vector<std::string> out;
    out.reserve(tree.size());
    for (const auto& [path, data] : tree) out.push_back((path + "=").append(data));
    return out;
  }

  std::map<std::string, std::string> tree = {{"/", ""}, {"/a", "1"}, {"/a/b", "2"}, {"/c", "3"}};
  std::map<std::string, int32_t> made = {{"/", 2}, {"/a", 1}};  // below a node
  std::deque<Frame> unanswered;
  uint64_t transaction = 1;
  bool knows_watches = true;
  bool watching = false;
  bool done = false;
  Reader reader{*client, loop, [this] { done = true; }};

 private:
  template <class... Body>
  void say(const Frame& request, client::ErrorCode error, const Body&... body) {
    send(frame(wire::zookeeper::ReplyHeader{.xid = request.header.xid, .zxid = Zxid(transaction), .error = error},
               body...));
  }

  void answer(const Frame& request) {
    using namespace wire::zookeeper;
    wire::zookeeper::Reader in(request.body);
    const std::string path(in.get<PathRequest>().path.value_or(""));
    const auto node = tree.find(path);
    if (request.header.op == OpCode::sync) return say(request, ErrorCode::ok, PathResponse{.path = path});
    if (request.header.op == OpCode::follow) return say(request, ErrorCode::ok, FollowResponse{.cell = 1});
    if (request.header.op == OpCode::add_watch) {
      watching = knows_watches;
      return watching ? say(request, ErrorCode::ok, ErrorResponse{}) : say(request, ErrorCode::unimplemented);
    }
    if (node == tree.end()) return say(request, ErrorCode::no_node);
    std::vector<std::string> names;
    for (const auto& [other, data] : tree) {
      if (other != "/" && state::parent_path(other) == path) names.emplace_back(state::name_of(other));
    }
    Stat stat;
    stat.num_children = static_cast<int32_t>(names.size());
    stat.cversion = 2 * made[path] - stat.num_children;
    if (request.header.op == OpCode::get_data) {
      return say(request, ErrorCode::ok, GetDataResponse{.data = node->second, .stat = stat});
    }
    if (request.header.op == OpCode::get_acl) {
      return say(request, ErrorCode::ok,
                 GetAclResponse{.acl = {{.permissions = 31, .id = {.scheme = "world", .id = "anyone"}}}, .stat = stat});
    }
    ASSERT_EQ(request.header.op, OpCode::get_children2);
    say(request, ErrorCode::ok, GetChildren2Response{.children = {names.begin(), names.end()}, .stat = stat});
  }
};

TEST_F(ReaderTest, ATreeAtRest) {
  tree["/zookeeper"] = "";
  tree["/zookeeper/config"] = "server.1=";
  begin({.subtrees = {"/"}, .follow = Follow::until_exact});
  answer();
  EXPECT_TRUE(done);
  EXPECT_TRUE(reader.exact());
  EXPECT_THAT(found(), ElementsAre("/=", "/a=1", "/a/b=2", "/c=3"));
}

// Whatever changes while it reads, and whenever: it ends with the tree of one moment.
class ReaderAtAnyMoment : public ReaderTest, public testing::WithParamInterface<size_t> {};

TEST_P(ReaderAtAnyMoment, ATreeThatChangesMeanwhile) {
  begin({.subtrees = {"/"}, .follow = Follow::until_exact});
  answer(GetParam());
  change("/a/b", "new");
  change("/d", "made");
  change("/d/e", "below it");
  answer(3);
  remove("/c");
  change("/a/b", "newer");
  answer();
  EXPECT_TRUE(done);
  EXPECT_TRUE(reader.exact());
  EXPECT_EQ(found(), whole_tree());
  for (const auto& [path, node] : reader.nodes()) EXPECT_EQ(node.next_number, made[path]) << path;
}

INSTANTIATE_TEST_SUITE_P(Moments, ReaderAtAnyMoment, testing::Range<size_t>(0, 12));

TEST_F(ReaderTest, NodesShareEqualAccessLists) {
  begin({.subtrees = {"/"}});
  answer();
  EXPECT_EQ(&*reader.nodes().at("/a").acl, &*reader.nodes().at("/c").acl);
}

TEST_F(ReaderTest, APausedReaderReadsChangedNodesWhenItIsResumed) {
  begin({.subtrees = {"/"}, .follow = Follow::by_watch});
  answer();
  const std::vector<std::string> before = found();
  reader.pause();
  change("/a", "new");
  answer();
  EXPECT_TRUE(reader.exact());
  EXPECT_EQ(found(), before);
  reader.resume();
  loop.run();
  answer();
  EXPECT_EQ(found(), whole_tree());
}

TEST_F(ReaderTest, APausedReaderQueuesReportedChangesUpToALimit) {
  begin({.subtrees = {"/a"}, .follow = Follow::by_opcode});
  answer();
  reader.pause();
  report("/a/b", "first");
  reader.resume();
  report("/a/b", "second");
  EXPECT_THAT(found(), ElementsAre("/a=1", "/a/b=second"));

  reader.pause();
  const std::string large(512 << 10, 'x');
  for (size_t bytes = 0; bytes <= Reader::kQueuedBytesMax; bytes += large.size()) report("/a/b", large);
  EXPECT_EQ(*reader.nodes().at("/a/b").data, "second");
  EXPECT_EQ(reader.failure(), client::ErrorCode::connection_loss);
}

TEST_F(ReaderTest, ATreeThatNeverRests) {
  begin({.subtrees = {"/"}, .follow = Follow::until_exact});
  for (int i = 0; !done && i < 100; ++i) {
    change("/a", std::to_string(i));
    answer(2);
    loop.advance(Duration::millis(200));
  }
  EXPECT_TRUE(done);
  EXPECT_FALSE(reader.exact());
  EXPECT_LT(reader.first(), reader.last());
}

TEST_F(ReaderTest, AServerThatDoesNotTellOfChanges) {
  knows_watches = false;
  begin({.subtrees = {"/"}, .follow = Follow::until_exact});
  answer(6);
  remove("/a/b");
  answer();
  EXPECT_TRUE(done);
  EXPECT_FALSE(reader.exact());
  EXPECT_THAT(found(), ElementsAre("/=", "/a=1", "/c=3"));
}

TEST_F(ReaderTest, WhatHappensBeforeTheFirstNodeIsReadIsNoChange) {
  knows_watches = false;
  begin({.subtrees = {"/"}, .follow = Follow::until_exact});
  answer(1);
  change("/c", "new");
  answer(1);
  change("/c", "newer");
  answer();
  EXPECT_TRUE(reader.exact());
  EXPECT_EQ(found(), whole_tree());
}

TEST_F(ReaderTest, NodesThatAreNamed) {
  begin({.nodes = {"/a", "/none"}, .subtrees = {"/c"}});
  answer();
  EXPECT_TRUE(done);
  EXPECT_TRUE(reader.exact());
  EXPECT_THAT(found(), ElementsAre("/a=1", "/c=3"));
}

TEST_F(ReaderTest, WhatIsComparedIsNotKept) {
  const FileNodes nodes = {{"/a", {.data = "1", .acl = {}}}, {"/c", {.data = "x"}}};
  begin({.subtrees = {"/"}, .compared = &nodes});
  answer();
  EXPECT_THAT(found(), ElementsAre("/=", "/a=", "/a/b=", "/c="));
  EXPECT_TRUE(reader.nodes().at("/a").same_data && !reader.nodes().at("/a").same_acl);
  EXPECT_TRUE(!reader.nodes().at("/c").same_data && reader.nodes().at("/c").same_acl);
}

TEST_F(ReaderTest, NothingIsAskedForBelowWhatIsMissing) {
  ReadOrder order{.nodes = {"/none"}};
  for (int i = 0; i < 1000; ++i) order.nodes.push_back("/none/" + std::to_string(i));
  begin(order);
  answer(60);
  EXPECT_TRUE(done);
  EXPECT_THAT(found(), testing::IsEmpty());
}

TEST_F(ReaderTest, TheConnectionIsLost) {
  begin({.subtrees = {"/"}, .follow = Follow::until_exact});
  answer(4);
  client::DialledNetwork::close(*server, "gone");
  loop.run();
  EXPECT_TRUE(done);
  EXPECT_EQ(reader.failure(), client::ErrorCode::connection_loss);
}

}  // namespace
}  // namespace conclave::subtree::reader_test
