#include "admin/backup/staleness.h"

#include <gtest/gtest.h>

#include "admin/backup/core/new_cell.h"
#include "os/clock.h"
#include "os/testing/world.h"

namespace conclave::cli::staleness_test {
namespace {

constexpr int64_t kHourMs = 3'600'000;

// A timer keeps saving the directory of a replica that was stopped for good.
TEST(StalenessTest, AStoppedReplicaIsStaleOnceItsStateWasSavedLongAgo) {
  const os::TemporaryDirectory data;
  const auto files = os::Files::open_directory(data.path()).value();
  const os::Clock clock;
  os::Entropy entropy;
  state::Service service;
  const auto cell = backup::begin_incarnation(service, {}, {}, kFirstEngine, {ReplicaId(1)}, clock, entropy).value();
  ASSERT_TRUE(backup::make_data_directory(*files, cell, ReplicaId(1), service, clock, {}));
  const auto source = Source::open(data.path(), "").value();
  const auto held = source.read({}).value();
  const auto stale_after_backup = [&](Index index, int64_t age_ms) {
    storage::SnapshotMeta meta = held.at;
    meta.index = index;
    meta.taken_ms = clock.wall_ms() - age_ms;
    EXPECT_TRUE(backup::write_state(*files, "backups", meta, service, {}));
    return why_stale(source, {held.at, held.replica, {}}, data.path() + "/backups").has_value();
  };

  EXPECT_TRUE(why_maybe_stale(source));
  EXPECT_FALSE(stale_after_backup(held.at.index, kHourMs));
  EXPECT_FALSE(stale_after_backup(held.at.index.next(), 24 * kHourMs)) << "that is another state";
  EXPECT_TRUE(stale_after_backup(held.at.index, 24 * kHourMs));
}

}  // namespace
}  // namespace conclave::cli::staleness_test
