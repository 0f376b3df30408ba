#include "frontend/zookeeper/connection/frame_ends.h"

#include <gtest/gtest.h>
#include <vector>

namespace conclave::frontend::zookeeper::frame_ends_test {
namespace {

TEST(FrameEnds, AreFoundWhereverTheBytesAreCut) {
  const Bytes one = Bytes("\0\0\0\2ab", 6), empty = Bytes(4, '\0'), longer = Bytes("\0\0\1\2", 4) + Bytes(258, 'x');
  const Bytes all = one + empty + longer + one;
  const std::vector<size_t> ends = {6, 10, 272, 278};
  for (size_t cut = 1; cut < all.size(); ++cut) {
    FrameEnds frames;
    std::vector<size_t> found;
    size_t at = 0;
    for (BytesView part : {BytesView(all).substr(0, cut), BytesView(all).substr(cut)}) {
      while (!part.empty()) {
        const size_t size = frames.next(part);
        ASSERT_GT(size, 0u);
        part.remove_prefix(size);
        at += size;
        if (!part.empty() || at == all.size()) found.push_back(at);
      }
    }
    std::vector<size_t> expected = ends;
    std::erase(expected, cut);  // where the bytes end too
    EXPECT_EQ(found, expected) << cut;
  }
}

}  // namespace
}  // namespace conclave::frontend::zookeeper::frame_ends_test
