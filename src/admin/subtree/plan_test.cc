#include "admin/subtree/plan.h"

#include <gmock/gmock.h>

#include "client/zookeeper/testing/client.h"

namespace conclave::cli::plan_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// As in the file, or with other data.
TreeNode same(int32_t version = 0) {
  return {.version = version, .same_data = true, .same_acl = true};
}
TreeNode other(int32_t version) {
  return {.version = version, .same_acl = true};
}

std::vector<std::string> steps(const ImportPlan& plan) {
  std::vector<std::string> out;
  for (const ImportStep& step : plan.steps) {
    const std::string path(step.path);
    switch (step.kind) {
      case ImportStep::Kind::create:
        out.push_back("create " + path + "=" + step.node->data);
        break;
      case ImportStep::Kind::pass_numbers:
        out.push_back("pass " + path + " " + std::to_string(step.numbers));
        break;
      case ImportStep::Kind::set:
        out.push_back("set " + path + "=" + step.node->data + " v" + std::to_string(step.version));
        break;
      case ImportStep::Kind::remove:
        out.push_back("remove " + path + " v" + std::to_string(step.version));
        break;
    }
  }
  return out;
}

TEST(ImportPlan, MakesWhatIsMissingAndChangesWhatDiffers) {
  const FileNodes wanted = {{"/a", {.data = "1"}}, {"/a/b", {.data = "2"}}, {"/a/c", {.data = "3"}}, {"/new/x/y", {}}};
  const TreeNodes there = {{"/", same()}, {"/a", same()}, {"/a/b", other(7)}, {"/a/z", same()}};
  const auto plan = plan_import(wanted, there, false);
  ASSERT_TRUE(plan);
  EXPECT_THAT(steps(*plan),
              ElementsAre("set /a/b=2 v7", "create /a/c=3", "create /new=", "create /new/x=", "create /new/x/y="));
  EXPECT_EQ(plan->counts.created, 4u);
  EXPECT_EQ(plan->counts.changed, 1u);
  EXPECT_EQ(plan->counts.equal, 1u);
}

TEST(ImportPlan, NumbersGoOnWhereTheyWere) {
  const FileNodes wanted = {{"/new", {.next_number = 30}},
                            {"/new/n-29", {}},
                            {"/old", {.next_number = 30}},
                            {"/old/n-28", {}},
                            {"/old/n-29", {}},
                            {"/past", {.next_number = 30}},
                            {"/rest", {.next_number = 30}},
                            {"/rest/n-29", {}}};
  TreeNodes there = {{"/", same()},     {"/old", same()},  {"/old/n-28", same()},
                     {"/past", same()}, {"/rest", same()}, {"/rest/n-29", same()}};
  there["/old"].next_number = 10;
  there["/past"].next_number = 31;
  there["/rest"].next_number = 30;
  const auto plan = plan_import(wanted, there, false);
  ASSERT_TRUE(plan);
  EXPECT_THAT(steps(*plan),
              ElementsAre("create /new=", "pass /new 29", "create /new/n-29=", "pass /old 19", "create /old/n-29="));
  EXPECT_EQ(plan->counts.changed, 1u);
  EXPECT_EQ(plan->counts.equal, 4u);
}

TEST(ImportPlan, RightsAreChangedApart) {
  const FileNodes wanted = {{"/a", {.data = "1", .acl = {{1, "world", "anyone"}}}}};
  const auto plan = plan_import(wanted, {{"/", same()}, {"/a", {.same_data = true}}}, false);
  ASSERT_TRUE(plan);
  ASSERT_EQ(plan->acls.size(), 1u);
  EXPECT_EQ(*plan->acls[0].acl, wanted.at("/a").acl);
  EXPECT_THAT(plan->steps, IsEmpty());
  EXPECT_EQ(plan->counts.changed, 1u);
}

TEST(ImportPlan, RemovesChildrenFirstAndNothingThatLives) {
  const FileNodes wanted = {{"/", {}}, {"/a", {}}, {"/keep/x/y", {}}};
  TreeNodes there = {{"/", same()},     {"/a", same()},    {"/a/b", same(3)},   {"/a/b/c", same(4)},  {"/a-b", same()},
                     {"/keep", same()}, {"/lock", same()}, {"/lock/1", same()}, {"/lock/old", same()}};
  there["/lock/1"].ephemeral = true;
  const auto plan = plan_import(wanted, there, true);
  ASSERT_TRUE(plan);
  EXPECT_THAT(steps(*plan), ElementsAre("create /keep/x=", "create /keep/x/y=", "remove /lock/old v0",
                                        "remove /a/b/c v4", "remove /a/b v3", "remove /a-b v0"));
  EXPECT_EQ(plan->counts.removed, 4u);
  EXPECT_EQ(plan->counts.ephemerals_kept, 1u);
}

TEST(ImportPlan, WhatCannotBeMadeSoIsNamed) {
  TreeNodes there = {{"/", same()}, {"/a", same()}};
  there["/a"].ephemeral = true;
  const auto ephemeral = plan_import({{"/a", {.line = 3}}}, there, false);
  ASSERT_FALSE(ephemeral);
  EXPECT_THAT(ephemeral.error().message,
              HasSubstr("line 3: /a: this path already exists in the cell as an ephemeral node"));
  there["/a"] = {.hidden = true};
  EXPECT_FALSE(plan_import({{"/a", {}}}, there, false));
  EXPECT_TRUE(plan_import({{"/a/b", {}}}, there, false)) << "above the file it need only be there";
}

TEST(ImportPlan, WhatToRead) {
  const FileNodes wanted = {{"/a", {}}, {"/a/b/c", {}}, {"/x/y", {}}, {"/x/y-z", {}}};
  EXPECT_THAT(nodes_above(wanted), ElementsAre("/", "/a/b", "/x"));
  EXPECT_THAT(topmost_nodes(wanted), ElementsAre("/a", "/x/y", "/x/y-z"));
  EXPECT_THAT(topmost_nodes({{"/", {}}, {"/a", {}}}), ElementsAre("/"));
}

// The requests are as long as they are taken to be: one byte less, and there is one more of them.
class Transactions : public client::ClientTest {
 protected:
  size_t request_size(const std::vector<client::Operation>& operations) {
    client->multi(operations, [](const client::Outcome<client::MultiOutcome>&) {});
    return raw_frames().front().size();
  }
};

TEST_F(Transactions, FitIntoRequests) {
  connect();
  const client::Acl acl = {{31, "world", "anyone"}, {1, "digest", "ann:secret"}};
  const FileNodes nodes = {{"/a", {.data = "data", .acl = acl}},
                           {"/a/container", {.container = true}},
                           {"/a/ttl", {.acl = acl, .ttl_ms = 5}},
                           {"/b", {.data = "some"}}};
  using enum ImportStep::Kind;
  const ImportSteps steps = {{.path = "/a", .node = &nodes.at("/a")},
                             {.kind = pass_numbers, .path = "/a", .numbers = 3},
                             {.path = "/a/container", .node = &nodes.at("/a/container")},
                             {.path = "/a/ttl", .node = &nodes.at("/a/ttl")},
                             {.kind = set, .path = "/b", .node = &nodes.at("/b"), .version = 3},
                             {.kind = remove, .path = "/c/d", .version = 4}};
  const size_t size = request_size(operations_of(steps));
  EXPECT_EQ(cut_in_transactions(steps, size)->size(), 1u);
  const auto cut = cut_in_transactions(steps, size - 1);
  ASSERT_EQ(cut->size(), 2u);
  EXPECT_EQ((*cut)[0].size(), 5u);
  EXPECT_EQ((*cut)[1].size(), 1u);
  EXPECT_THAT(cut_in_transactions(steps, 60).error().message, HasSubstr("/a needs a request of "));
  EXPECT_TRUE(cut_in_transactions({}, size)->empty());
}

TEST_F(Transactions, ManyNumbersArePassedInSeveral) {
  connect();
  const ImportSteps steps = {{.kind = ImportStep::Kind::pass_numbers, .path = "/", .numbers = 10'000}};
  const auto cut = cut_in_transactions(steps, 10'000);
  ASSERT_TRUE(cut);
  int64_t numbers = 0;
  for (const ImportSteps& transaction : *cut) {
    const auto operations = operations_of(transaction);
    EXPECT_LE(request_size(operations), 10'000u);
    numbers += static_cast<int64_t>(operations.size()) / 2;
    EXPECT_EQ(node_of(std::get<client::RemoveOperation>(operations.back()).path), "/");
  }
  EXPECT_EQ(numbers, 10'000);
}

}  // namespace
}  // namespace conclave::cli::plan_test
