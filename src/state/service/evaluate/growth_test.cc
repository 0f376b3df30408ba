// The limit of the state's memory, and those of subtrees.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "state/service/testing/loading.h"
#include "state/service/testing/support.h"

namespace conclave::state {
namespace {

using testing::Cell;
using testing::kOpen;

constexpr size_t kStateBytesMax = 100'000;

// Until one is refused; returns how many were made.
int fill_below(Cell& cell, const std::string& parent, size_t data_bytes = 1000) {
  for (int made = 0; made < 10'000; ++made) {
    const Code code = cell.create(parent + "/" + std::to_string(made), NodeKind::persistent, Bytes(data_bytes, 'x'));
    if (cell.refused) {
      EXPECT_EQ(code, Code::quota_exceeded);
      return made;
    }
  }
  ADD_FAILURE() << "nothing was refused";
  return 0;
}

Code set_bytes(Cell& cell, const std::string& path, size_t bytes) {
  return cell.client(SetDataRequest{.path = path, .data = Bytes(bytes, 'y')}).code;
}

TEST(Growth, AFullStateTakesWhatNeedsNoMoreMemory) {
  std::vector<std::string> told;
  Cell cell({.state_bytes_max = kStateBytesMax, .on_limit = [&](std::string_view limit) { told.emplace_back(limit); }});
  cell.open();
  ASSERT_EQ(cell.create("/locked"), Code::ok);
  ASSERT_EQ(cell.client(AcquireLockRequest{.path = "/locked", .instance = {}, .handle = 1}).code, Code::ok);
  EXPECT_GT(fill_below(cell, ""), 80);
  EXPECT_THAT(told, ::testing::ElementsAre(""));
  for (int64_t id = 1; id <= 20; ++id) cell.open(SessionId(id));  // beyond the limit, and not refused
  ASSERT_EQ(cell.service.session_count(), 21u);
  ASSERT_GT(cell.service.memory_bytes(), kStateBytesMax);

  EXPECT_EQ(cell.create("/empty"), Code::quota_exceeded);
  EXPECT_EQ(set_bytes(cell, "/0", 1001), Code::quota_exceeded);
  EXPECT_EQ(cell.client(SetAclRequest{.path = "/0", .acl = {{kAllPermissions, "sasl", "new"}}}).code,
            Code::quota_exceeded);
  EXPECT_EQ(cell.client(AcquireLockRequest{.path = "/0", .instance = {}, .handle = 2}).code, Code::quota_exceeded);
  EXPECT_EQ(cell.create("/0"), Code::node_exists);  // other faults come first

  EXPECT_EQ(set_bytes(cell, "/0", 1000), Code::ok);
  EXPECT_EQ(set_bytes(cell, "/0", 999), Code::ok);
  EXPECT_EQ(cell.client(SetAclRequest{.path = "/0", .acl = kOpen}).code, Code::ok);
  EXPECT_EQ(cell.client(ReleaseLockRequest{.path = "/locked", .instance = {}, .handle = 1}).code, Code::ok);
  EXPECT_EQ(cell.client(AcquireLockRequest{.path = "/locked", .instance = {}, .handle = 1}).code, Code::ok);
  EXPECT_EQ(cell.run({SessionId(), super_identities(), SetDataRequest{"/zookeeper/config", "server.1=..."}}).code,
            Code::ok);
  const CreateRequest small{.path = "/small", .data = "s", .acl = kOpen};
  EXPECT_EQ(cell.client(MultiRequest{{small}}).code, Code::quota_exceeded);
  EXPECT_EQ(cell.client(MultiRequest{{small, DeleteRequest{"/1"}}}).code, Code::ok);

  for (int node = 2; node < 12; ++node)
    ASSERT_EQ(cell.client(DeleteRequest{"/" + std::to_string(node)}).code, Code::ok);
  EXPECT_EQ(cell.create("/again", NodeKind::persistent, Bytes(1000, 'z')), Code::ok);
}

TEST(Growth, AMultiThatIsAppliedInPartCountsOnce) {
  Service service;
  service.limit_subtrees({{.name = "t", .subtrees = {"/t"}, .bytes_max = 10'000}});
  Evaluator evaluator(service, Epoch(1), {});
  const auto create = [](const char* path, size_t bytes) { return CreateRequest{path, Bytes(bytes, 'x'), kOpen}; };
  const Request start{.body = EpochStartRequest{}};
  const Request too_much{.body = create("/t/b", 4000)}, fitting{.body = create("/t/b", 3000)};
  service.apply(std::get<Transaction>(evaluator.evaluate(start, {})));
  const Request multi{.body = MultiRequest{{create("/t", 6000), create("/t/a", 0)}}};
  const auto txn = std::get<Transaction>(evaluator.evaluate(multi, {}));
  Budget little(1);
  ASSERT_FALSE(service.prepare(txn, little));
  EXPECT_TRUE(std::holds_alternative<Refusal>(evaluator.evaluate(too_much, {})));
  EXPECT_TRUE(std::holds_alternative<Transaction>(evaluator.evaluate(fitting, {})));
  service.apply(txn);
}

TEST(Growth, WhatIsProposedCountsAtOnce) {
  Cell cell({.state_bytes_max = kStateBytesMax}, /*lag=*/1000);
  cell.service.limit_subtrees({{.name = "t", .subtrees = {"/t"}, .bytes_max = 20'000}});
  cell.open();
  cell.create("/t");
  EXPECT_EQ(fill_below(cell, "/t"), 18);
  EXPECT_LT(fill_below(cell, ""), 80);
  cell.apply_all();
  EXPECT_LE(cell.service.memory_bytes(), kStateBytesMax * 11 / 10);
  EXPECT_LE(cell.service.subtree_bytes("t"), 20'000u);
}

TEST(Growth, APromiseIsKeptInAFullState) {
  Cell cell({.state_bytes_max = kStateBytesMax});
  cell.open();
  const auto promise = [&](const std::string& name) {
    const CreateRequest create{.path = "/" + name, .data = Bytes(5000, 'p'), .acl = kOpen};
    return cell.client(PrepareRequest{.name = name, .changes = {{create}}, .contents = {Zxid()}}).code;
  };
  ASSERT_EQ(promise("early"), Code::ok);
  fill_below(cell, "", 0);
  EXPECT_EQ(promise("late"), Code::quota_exceeded);
  EXPECT_EQ(cell.client(DecideRequest{.name = "early", .commit = true}).code, Code::ok);
  EXPECT_EQ(cell.data("/early").size(), 5000u);
}

TEST(Growth, ASubtreeAtItsLimitDisturbsNoOther) {
  std::vector<std::string> told;
  Cell cell({.on_limit = [&](std::string_view limit) { told.emplace_back(limit); }});
  cell.open();
  for (const char* path : {"/a", "/a/inner", "/b"}) ASSERT_EQ(cell.create(path), Code::ok);
  cell.service.limit_subtrees(
      {{.name = "outer", .subtrees = {"/a", "/b"}, .bytes_max = 5000}, {.name = "inner", .subtrees = {"/a/inner"}}});
  EXPECT_EQ(cell.service.subtree_bytes("outer"), 204u);
  EXPECT_EQ(fill_below(cell, "/a"), 4);
  EXPECT_EQ(fill_below(cell, "/b"), 0);
  EXPECT_THAT(told, ::testing::ElementsAre("outer", "outer"));
  EXPECT_EQ(set_bytes(cell, "/a/inner", 9000), Code::ok);
  EXPECT_EQ(cell.create("/ab", NodeKind::persistent, Bytes(9000, 'x')), Code::ok);

  // Below what it holds: it may only shrink.
  cell.service.limit_subtrees({{.name = "outer", .subtrees = {"/a", "/b"}, .bytes_max = 5000}});
  EXPECT_GT(cell.service.subtree_bytes("outer"), 13'000u);
  EXPECT_EQ(set_bytes(cell, "/b", 1), Code::quota_exceeded);
  EXPECT_EQ(set_bytes(cell, "/a/inner", 8000), Code::ok);
}

TEST(Growth, WhatIsCountedComesBackAndIsTheSameAfterASnapshot) {
  const std::vector<SubtreeLimit> limits = {{.name = "all", .subtrees = {"/", "/0"}}};
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    Random random(seed);
    Cell cell;
    cell.service.limit_subtrees(limits);
    const uint64_t empty = cell.service.memory_bytes(), empty_stored = cell.service.subtree_bytes("all");
    cell.open();
    for (int step = 0; step < 2000; ++step) {
      std::string path = "/" + std::to_string(random.below(5));
      if (random.chance(2, 3)) path += "/" + std::to_string(random.below(5));
      const Bytes data(random.below(2) * (257 + random.below(3000)),
                       'x');  // never in the node, whose room would differ
      const std::vector<RequestBody> bodies = {
          CreateRequest{.path = path, .data = data, .acl = kOpen},
          CreateRequest{.path = path, .data = data, .acl = kOpen, .kind = NodeKind::ephemeral},
          SetDataRequest{.path = path, .data = data},
          SetAclRequest{.path = path, .acl = {kOpen[0], {kRead, "sasl", "u" + std::to_string(random.below(9))}}},
          AcquireLockRequest{.path = path, .instance = {}, .handle = 1},
          DeleteRequest{path}};
      cell.client(bodies[random.below(bodies.size())]);
    }
    Service loaded;
    loaded.limit_subtrees(limits);
    ASSERT_TRUE(testing::load(loaded, testing::snapshot_of(*cell.service.begin_snapshot())));
    EXPECT_EQ(loaded.memory_bytes(), cell.service.memory_bytes());
    EXPECT_EQ(loaded.subtree_bytes("all"), cell.service.subtree_bytes("all"));

    for (int upper = 0; upper < 5; ++upper) {
      const std::string path = "/" + std::to_string(upper);
      for (int lower = 0; lower < 5; ++lower) cell.client(DeleteRequest{path + "/" + std::to_string(lower)});
      cell.client(DeleteRequest{path});
    }
    cell.client(CloseSessionRequest{});
    EXPECT_EQ(cell.service.memory_bytes(), empty);
    EXPECT_EQ(cell.service.subtree_bytes("all"), empty_stored);
  }
}

}  // namespace
}  // namespace conclave::state
