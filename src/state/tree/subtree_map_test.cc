#include "state/tree/subtree_map.h"

#include <gtest/gtest.h>

namespace conclave::state {
namespace {

TEST(SubtreeMap, APathBelongsToTheDeepestSubtree) {
  SubtreeMap<int> map;
  const auto at = [&map](std::string_view path) { return map.covering(path) == nullptr ? 0 : *map.covering(path); };
  EXPECT_EQ(at("/a"), 0);
  EXPECT_TRUE(map.add("/a", 1));
  EXPECT_TRUE(map.add("/a/bb", 2));
  EXPECT_FALSE(map.add("/a", 3));
  for (const std::string_view path : {"/a", "/a/b", "/a/bbb", "/a/", "/a/c/bb", "/a//bb"})
    EXPECT_EQ(at(path), 1) << path;
  for (const std::string_view path : {"/a/bb", "/a/bb/c", "/a/bb/cccccccc/d"}) EXPECT_EQ(at(path), 2) << path;
  for (const std::string_view path : {"", "a", "/", "//", "/ab", "/b/a", "/aaaaaaaaaa"}) EXPECT_EQ(at(path), 0) << path;
  EXPECT_TRUE(map.add("/", 4));
  for (const std::string_view path : {"/", "//", "/ab", "/b/a", "/aaaaaaaaaa"}) EXPECT_EQ(at(path), 4) << path;
  EXPECT_EQ(at("a"), 0);
}

}  // namespace
}  // namespace conclave::state
