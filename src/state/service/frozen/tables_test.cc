// The tables of a state are written, loaded and freed in slices.
#include <gtest/gtest.h>
#include <map>

#include "state/service/testing/loading.h"
#include "state/service/testing/populated_cell.h"

namespace conclave::state::tables_test {

using namespace testing;

TEST(Tables, ASnapshotHasThemAsTheyWereAlthoughEachPieceHasOneRow) {
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    Populated source(seed, 300);
    Service before, loaded;
    ASSERT_TRUE(load(before, snapshot_of(*source.cell.service.begin_snapshot())));
    const auto cursor = source.cell.service.begin_snapshot();
    Bytes bytes;
    int head_pieces = 0;
    for (; cursor->is_in_head(); ++head_pieces) {
      cursor->next(1, &bytes);
      for (int i = 0; i < 20; ++i) source.step();
    }
    while (cursor->next(40, &bytes)) source.step();
    EXPECT_GT(head_pieces, 2);
    EXPECT_TRUE(cursor->intact());
    ASSERT_TRUE(load(loaded, bytes)) << seed;
    expect_equal(before, loaded);
  }
}

TEST(Tables, AClearedStateIsFreshAtOnceAndFreedLater) {
  Populated source(1, 1000);
  source.cell.evaluator.reset();
  const uint64_t nodes = source.cell.service.node_count();
  Discarded former;
  source.cell.service.clear(former);
  expect_equal(source.cell.service, Service());
  uint64_t slices = 1;
  for (Budget one(1); !former.free_some(one); one = Budget(1)) ++slices;
  EXPECT_GE(slices, nodes);
}

TEST(Tables, DefragmentingMovesEveryNodeOnceWhileNodesAreDeleted) {
  Cell cell;
  cell.open();
  cell.create("/d");
  std::map<std::string, const char*> addresses;
  for (int i = 100; i < 200; ++i) {
    const std::string path = "/d/" + std::to_string(i);
    cell.create(path, NodeKind::persistent, Bytes(i % 2 == 0 ? 10 : 1000, 'x'));
    addresses[path] = cell.service.get(path, {})->data.data();
  }
  Service::DefragmentPosition at;
  for (Budget one(1); !cell.service.defragment(&at, one); one = Budget(1)) {
    if (at.next.ends_with('5') && addresses.erase(at.next) == 1) cell.client(DeleteRequest{.path = at.next});
  }
  EXPECT_EQ(addresses.size(), 90U);
  for (const auto& [path, address] : addresses) {
    EXPECT_NE(static_cast<const void*>(cell.service.get(path, {})->data.data()), address) << path;
  }
}

TEST(Tables, SessionsTakeAQuarterOfTheLimitAtMost) {
  Cell cell(EvaluatorSettings{.state_bytes_max = size_t{12'000} * 4 * 256});
  for (int64_t id = 1; id <= 13'000; ++id) cell.open(SessionId(id));
  EXPECT_EQ(cell.service.session_count(), 12'000U);
}

}  // namespace conclave::state::tables_test
