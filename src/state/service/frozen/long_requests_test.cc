// Paths and transactions are as long as a request may be, and cost no more than their length.
#include <gtest/gtest.h>

#include "state/service/testing/loading.h"
#include "state/service/testing/support.h"
#include "state/tree/tree.h"

namespace conclave::state {
namespace {

using namespace testing;

TEST(LongPaths, AreThoseOfAnyOtherNode) {
  Cell cell;
  cell.open();
  const std::string url = "/dubbo/providers/" + std::string(60'000, 'u');  // a whole URL, as Dubbo registers
  cell.create("/dubbo");
  cell.create("/dubbo/providers");
  EXPECT_EQ(cell.create(url, NodeKind::ephemeral, "x"), Code::ok);
  std::string path = url.substr(0, 17) + "p";
  EXPECT_EQ(cell.create(path), Code::ok);
  while (path.size() < 900'000) {
    path += "/" + std::string(50'000, 'n');
    ASSERT_EQ(cell.create(path, NodeKind::persistent, "y"), Code::ok);
  }
  EXPECT_EQ(cell.client(SetDataRequest{path, "z"}).code, Code::ok);
  EXPECT_EQ(cell.data(path), "z");
  Service loaded;
  ASSERT_TRUE(load(loaded, snapshot_of(*cell.service.begin_snapshot())));
  EXPECT_EQ(loaded.digest(), cell.service.digest());
  EXPECT_EQ(loaded.ephemerals(kClient), std::vector<std::string>{url});
  EXPECT_EQ(cell.client(DeleteRequest{path}).code, Code::ok);
}

// A released replica stops at a longer name.
TEST(LongPaths, ANameHasAtMostSixteenBitsOfBytes) {
  Cell cell;
  cell.open();
  EXPECT_EQ(cell.create("/" + std::string(Tree::kNameBytesMax, 'n')), Code::ok);
  EXPECT_EQ(cell.create("/" + std::string(Tree::kNameBytesMax + 1, 'n')), Code::bad_arguments);
  const std::string almost = "/" + std::string(Tree::kNameBytesMax - 9, 'q');
  EXPECT_EQ(cell.client(CreateRequest{.path = almost, .acl = kOpen, .sequential = true}).code, Code::bad_arguments);
}

TEST(LongPaths, AreBoundedIfSoConfigured) {
  Cell cell(EvaluatorSettings{.path_bytes_max = 20, .path_depth_max = 3});
  cell.open();
  EXPECT_EQ(cell.create("/" + std::string(19, 'n')), Code::ok);
  EXPECT_EQ(cell.create("/" + std::string(20, 'n')), Code::bad_arguments);
  for (const char* path : {"/a", "/a/b", "/a/b/c"}) EXPECT_EQ(cell.create(path), Code::ok);
  EXPECT_EQ(cell.create("/a/b/c/d"), Code::bad_arguments);
}

// Everything above a node that changes is still due, and is written before it.
TEST(LongPaths, ASnapshotOfADeepTreeIsExact) {
  Cell cell;
  cell.open();
  std::string path;
  for (int depth = 0; depth < 3'000; ++depth) {
    path += "/a";
    ASSERT_EQ(cell.create(path), Code::ok);
  }
  const uint64_t digest = cell.service.digest();
  const auto cursor = cell.service.begin_snapshot();
  EXPECT_EQ(cell.client(SetDataRequest{path, "changed"}).code, Code::ok);
  EXPECT_EQ(cell.client(DeleteRequest{path}).code, Code::ok);
  Service loaded;
  ASSERT_TRUE(load(loaded, snapshot_of(*cursor)));
  EXPECT_EQ(loaded.digest(), digest);
}

// HBase, Helix and ClickHouse cut their transactions by bytes: 50,000 parts are a request of 1 MB.
TEST(LongMulti, StopsAsSoonAsItsExpandedAccessListsCannotFit) {
  Cell cell(EvaluatorSettings{.transaction_bytes_max = 10'000});
  cell.open();
  Identities who;
  MultiRequest multi;
  for (int n = 100; n < 200; ++n) {
    who.push_back({"digest", std::to_string(n) + ":0123456789"});
    multi.ops.emplace_back(CreateRequest{.path = "/" + std::to_string(n), .acl = {{31, "auth", ""}}});
  }
  const Outcome outcome = cell.client(multi, who);
  EXPECT_EQ(outcome.code, Code::bad_arguments);
  EXPECT_EQ(outcome.ops.at(6).code, Code::bad_arguments) << "each list has 2,000 bytes";
  EXPECT_FALSE(cell.service.exists("/100"));
}

TEST(LongMulti, IsBoundedByItsBytes) {
  constexpr size_t kParts = 50'000;
  Cell cell(EvaluatorSettings{.transaction_bytes_max = 8 << 20});
  cell.open();
  MultiRequest many;
  for (size_t i = 0; i < kParts; ++i) {
    many.ops.emplace_back(CreateRequest{.path = "/" + std::to_string(i), .acl = kOpen, .kind = NodeKind::ephemeral});
  }
  const Outcome made = cell.client(many);
  EXPECT_EQ(made.code, Code::ok);
  EXPECT_EQ(made.ops.size(), kParts);
  EXPECT_EQ(cell.stat("/").num_children, static_cast<int32_t>(kParts) + 1);

  many.ops.clear();
  for (size_t i = 0; i < kParts; ++i) many.ops.emplace_back(DeleteRequest{"/" + std::to_string(i)});
  many.ops.emplace_back(CheckRequest{"/0"});
  const Outcome failed = cell.client(many);  // at its last part
  EXPECT_EQ(failed.code, Code::no_node);
  ASSERT_EQ(failed.ops.size(), kParts + 1);
  EXPECT_EQ(failed.ops.front().code, Code::ok);
  EXPECT_EQ(failed.ops.back().code, Code::no_node);
  EXPECT_EQ(cell.stat("/").num_children, static_cast<int32_t>(kParts) + 1);
  many.ops.pop_back();
  EXPECT_EQ(cell.client(many).code, Code::ok);
  EXPECT_EQ(cell.stat("/").num_children, 1);
}

}  // namespace
}  // namespace conclave::state
