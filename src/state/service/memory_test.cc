// What the state costs in memory, as the C library counts it. Skipped where a sanitizer has replaced its allocator.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <malloc.h>
#include <memory>

#include "state/service/acl/acl_table.h"
#include "state/service/testing/loading.h"
#include "state/service/testing/support.h"

namespace conclave::state {
namespace {

using namespace testing;

constexpr int kNodes = 50'000;
constexpr size_t kDataBytes = 100;

// Bytes in use. Nothing else of this process allocates meanwhile.
size_t in_use() {
  const struct mallinfo2 info = mallinfo2();
  return info.uordblks + info.hblkhd;
}

// Applies kNodes creates, in directories of so many children; no request is kept.
void fill(Service& service, int children) {
  uint32_t counter = 0;
  const auto apply = [&](FactBody fact) {
    const Transaction txn{.zxid = Zxid(Epoch(1), ++counter), .time_ms = 1'766'070'000'000, .facts = {std::move(fact)}};
    service.apply(txn);
  };
  apply(EpochStartTxn{});
  const Bytes data(kDataBytes, 'x');
  for (int i = 0; i < kNodes; ++i) {
    const std::string directory = fmt::format("/d{:05}", i / children);
    const int made = i % children;  // of its children
    if (made == 0) {
      const int directories = i / children + 1;
      apply(CreateTxn{
          .path = directory, .acl = kOpen, .parent_cversion = directories - 1, .parent_sequence = directories});
    }
    apply(CreateTxn{.path = fmt::format("{}/n{:07}", directory, i),
                    .data = data,
                    .acl = kOpen,
                    .parent_cversion = made + 1,
                    .parent_sequence = made + 1});
  }
}

class Memory : public ::testing::Test {
 protected:
  void SetUp() override {
    if (in_use() == 0) GTEST_SKIP() << "the C library's allocator is not in use";
  }
};

TEST_F(Memory, ANodeCostsAtMost100BytesBeyondItsPathAndData) {
  for (const int children : {kNodes, 1000, 10}) {
    const size_t before = in_use();
    Service service;
    fill(service, children);
    const size_t used = in_use() - before - service.approximate_data_bytes();
    EXPECT_LE(used / service.node_count(), 100U) << children << " children each";
    Service loaded;
    const Bytes snapshot = snapshot_of(*service.begin_snapshot());
    const size_t before_load = in_use();
    ASSERT_TRUE(load(loaded, snapshot));
    EXPECT_LE((in_use() - before_load - loaded.approximate_data_bytes()) / loaded.node_count(), 100U);
  }
}

TEST_F(Memory, ASnapshotHoldsASliceAtATime) {
  Service service;
  fill(service, 1000);
  const size_t before = in_use();
  const auto cursor = service.begin_snapshot();
  constexpr size_t kSlice = 1 << 16;
  size_t most = 0;
  for (bool more = true; more;) {
    Bytes slice;
    more = cursor->next(kSlice, &slice);
    most = std::max(most, in_use() - before);
  }
  EXPECT_LE(most, 10 * kSlice);
}

// A damaged snapshot may name any id.
TEST_F(Memory, AnAclCostsTheSameWhateverItsId) {
  const size_t before = in_use();
  AclTable table;
  ASSERT_TRUE(table.restore(AclTable::kIdMax, kOpen));
  EXPECT_LE(in_use() - before, size_t{4} << 20);
}

}  // namespace
}  // namespace conclave::state
