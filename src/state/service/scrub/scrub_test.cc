#include "state/service/scrub/scrub.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "state/service/scrub/state_dump.h"
#include "state/service/scrub/tampering.h"
#include "state/service/testing/loading.h"
#include "state/service/testing/workload.h"

namespace conclave::state {
namespace {

using Field = Tampering::Field;
using testing::Cell;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

void finish_passes(Scrub& scrub, uint64_t count) {
  for (const uint64_t end = scrub.passes() + count; scrub.passes() < end;) scrub.read(300);
}

// The bytes of a snapshot, or nothing if its cursor says that they are damaged.
std::optional<Bytes> snapshot_of(Service& service, SnapshotScope scope = SnapshotScope::whole) {
  Bytes bytes;
  const auto cursor = service.begin_snapshot(scope);
  while (cursor->next(100, &bytes)) {
  }
  return cursor->intact() ? std::optional(bytes) : std::nullopt;
}

void load(Service& service, BytesView snapshot) {
  const auto loader = service.begin_load();
  ASSERT_TRUE(loader->feed(snapshot));
  ASSERT_TRUE(loader->finish());
}

void populate(Cell& cell) {
  cell.open();
  for (int i = 0; i < 40; ++i) cell.create("/n" + std::to_string(i));
  cell.create("/small", NodeKind::persistent, "some data");
  cell.create("/small/large", NodeKind::persistent, Bytes(1000, 'x'));
}

TEST(Scrub, NeverFindsAnythingInAStateThatOnlyTransactionsChange) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Cell cell;
    Scrub scrub(cell.service);
    testing::Workload workload(seed, cell.service);
    Random random(seed);
    std::unique_ptr<SnapshotCursor> cursor;
    Service::DefragmentPosition moving;
    for (int step = 0; step < 3000; ++step) {
      cell.now_ms = workload.next_time_ms();
      cell.origin = workload.next_origin();
      cell.run(workload.next());
      scrub.read(1 + random.below(300));
      if (Budget few(3 * cost::kUpdate); cell.service.defragment(&moving, few)) moving = {};
      const bool of_changes = cell.service.knows_changes() && random.chance(3, 4);
      if (!cursor) cursor = cell.service.begin_snapshot(of_changes ? SnapshotScope::changed : SnapshotScope::whole);
      if (Bytes chunk; !cursor->next(1000, &chunk)) cursor.reset();
      ASSERT_EQ(scrub.damage(), "") << "seed " << seed << ", step " << step;
    }
    EXPECT_GT(scrub.passes(), 20U);
  }
}

TEST(Scrub, FindsAFlippedBitAnywhere) {
  for (const char* path : {"/small", "/small/large"}) {
    for (const Field field : {Field::data, Field::mtime, Field::aversion}) {
      for (uint64_t bit = 0; bit < 64; ++bit) {
        Cell cell;
        populate(cell);
        Scrub scrub(cell.service);
        scrub.read(bit * 100 + 1);  // before or behind the node
        const uint64_t digest = cell.service.digest();
        Tampering(cell.service).flip(path, field, bit);
        ASSERT_EQ(cell.service.digest(), digest) << "comparing digests would never show it";
        finish_passes(scrub, 2);
        ASSERT_NE(scrub.damage(), "") << path << " field " << static_cast<int>(field) << " bit " << bit;
      }
    }
  }
}

TEST(Scrub, NamesANodeWithLargeDataAndATable) {
  Cell cell, other;
  populate(cell);
  populate(other);
  Tampering(cell.service).flip("/small/large", Field::data, 77);
  Tampering(other.service).flip(testing::kClient);
  Scrub scrub(cell.service), other_scrub(other.service);
  finish_passes(scrub, 1);
  finish_passes(other_scrub, 1);
  EXPECT_THAT(scrub.damage(), HasSubstr("\"/small/large\""));
  EXPECT_THAT(other_scrub.damage(), HasSubstr("sessions"));
}

TEST(Scrub, FindsDamageThatAWriteHasCoveredUp) {
  Cell cell;
  populate(cell);
  Tampering(cell.service).flip("/small", Field::data, 3);
  cell.client(SetDataRequest{.path = "/small", .data = "new", .version = kAnyVersion});
  Scrub scrub(cell.service);
  finish_passes(scrub, 1);
  EXPECT_NE(scrub.damage(), "") << "the digest is wrong from now on, and no snapshot could be loaded";
}

TEST(Scrub, ASnapshotNoticesWhatItWouldWrite) {
  for (const SnapshotScope scope : {SnapshotScope::whole, SnapshotScope::changed}) {
    for (const char* path : {"/small", "/small/large"}) {
      Cell cell;
      populate(cell);
      ASSERT_TRUE(snapshot_of(cell.service));
      cell.client(SetDataRequest{.path = path, .data = cell.data(path), .version = kAnyVersion});
      ASSERT_TRUE(snapshot_of(cell.service, scope));
      Tampering(cell.service).flip(path, Field::data, 5);
      EXPECT_FALSE(snapshot_of(cell.service, scope)) << path;
      EXPECT_NE(Scrub(cell.service).damage(), "");
    }
  }
}

TEST(StateDump, HasTheDamageAndNamesItAfterALoad) {
  Cell cell;
  populate(cell);
  Service wrong;
  load(wrong, *snapshot_of(cell.service));
  Tampering(wrong).flip("/small", Field::data, 1);
  Tampering(wrong).flip("/small/large", Field::data, 0);
  Tampering(wrong).misapply("/n7", Field::aversion, 2);
  Scrub scrub(wrong);
  finish_passes(scrub, 1);

  StateDump dump(wrong);
  Bytes text;
  while (dump.next(500, &text)) {
  }
  EXPECT_THAT(text, HasSubstr(R"({"path":"/small","data":"qome data","acl":"world:anyone:31",)"));
  EXPECT_THAT(text, HasSubstr(R"({"session":"0x100000000000001",)"));
  EXPECT_THAT(text, Not(HasSubstr(testing::kPassword)));

  cell.create("/n3/later");
  cell.client(SetDataRequest{.path = "/n4", .data = "later", .version = kAnyVersion});
  load(wrong, *snapshot_of(cell.service));
  EXPECT_THAT(dump.differences(10).paths, ElementsAre("/n7", "/small", "/small/large"));
  EXPECT_EQ(dump.differences(1).count, 3U);
  finish_passes(scrub, 2);
  EXPECT_EQ(scrub.damage(), "");
}

}  // namespace
}  // namespace conclave::state
