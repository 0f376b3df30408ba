#include "state/service/frozen/frozen_node.h"

#include <gtest/gtest.h>

#include "base/random.h"
#include "state/service/testing/support.h"

namespace conclave::state::frozen_node_test {

using testing::Cell;

TEST(FrozenNode, ListsTheChildrenOfOneMomentWhileTheyChange) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    Random random(seed);
    Cell cell;
    cell.open();
    cell.create("/d");
    const auto toggle = [&] {
      const std::string path = "/d/" + std::to_string(random.below(40));
      if (cell.create(path) != Code::ok) cell.client(DeleteRequest{.path = path});
    };
    for (int i = 0; i < 40; ++i) toggle();
    const auto views = cell.service.children("/d", {}).value();
    const std::vector<std::string> expected(views.begin(), views.end());
    const auto frozen = cell.service.freeze("/d", {}, FrozenNode::Part::children).value();
    std::vector<std::string> listed;
    size_t name_bytes = 0;
    for (bool is_done = false; !is_done;) {
      for (int i = 0; i < 5; ++i) toggle();
      if (random.chance(1, 20)) {  // the parent itself is replaced
        for (int i = 0; i < 40; ++i) cell.client(DeleteRequest{.path = "/d/" + std::to_string(i)});
        ASSERT_EQ(cell.client(DeleteRequest{.path = "/d"}).code, Code::ok);
        cell.create("/d");
      }
      Budget budget(2 * cost::kItem);
      is_done = frozen->read_children(budget, [&](std::string_view name) {
        name_bytes += listed.emplace_back(name).size();
        return true;
      });
    }
    ASSERT_EQ(listed, expected) << seed;
    EXPECT_EQ(frozen->name_bytes(), name_bytes);
    EXPECT_EQ(frozen->bytes(), 0U);
  }
}

TEST(FrozenNode, ListsTheSameChildrenAgainIfThatIsAllowed) {
  Cell cell;
  cell.open();
  for (const char* const path : {"/d", "/d/a", "/d/b"}) cell.create(path);
  const auto frozen = cell.service.freeze("/d", {}, FrozenNode::Part::children).value();
  frozen->allow_rereading();
  std::string listed;
  const auto list_one = [&](std::string_view name) { return listed += name, false; };
  Budget all = Budget::unlimited();
  EXPECT_FALSE(frozen->read_children(all, list_one));
  for (const char* const path : {"/d/a", "/d/b"}) cell.client(DeleteRequest{.path = path});
  cell.create("/d/c");
  for (int pass = 0; pass < 3; ++pass) {
    while (!frozen->read_children(all, list_one)) continue;
  }
  EXPECT_EQ(listed, "ababab");
}

TEST(FrozenNode, CopiesDataOnlyWhenItChanges) {
  Cell cell;
  cell.open();
  for (const char* const path : {"/set", "/deleted"}) cell.create(path, NodeKind::persistent, "old");
  const auto set = cell.service.freeze("/set", {}, FrozenNode::Part::data).value();
  const auto deleted = cell.service.freeze("/deleted", {}, FrozenNode::Part::data).value();
  EXPECT_EQ(set->bytes(), 0U);
  cell.client(SetDataRequest{.path = "/set", .data = "new"});
  cell.client(SetDataRequest{.path = "/set", .data = "newer"});
  cell.client(DeleteRequest{.path = "/deleted"});
  EXPECT_EQ(set->data(), "old");
  EXPECT_EQ(deleted->data(), "old");
  EXPECT_EQ(set->bytes(), 3U);
  const auto loader = cell.service.begin_load();
  EXPECT_FALSE(set->holds());
}

}  // namespace conclave::state::frozen_node_test
