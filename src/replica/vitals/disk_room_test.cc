// A replica whose room is limited by a quota or by its setting, and one whose files are deleted.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "replica/testing/cell.h"
#include "replica/vitals/room_meter.h"

namespace conclave::replica::disk_room_test {
namespace {

constexpr ReplicaId kOne{1};
constexpr uint64_t kRoom = 8 << 20;

struct LoneReplica {
  explicit LoneReplica(uint64_t disk_bytes = 0)
      : cell(112, 1, [disk_bytes](Options& options) {
          options.disk_bytes = disk_bytes;
          options.journal_segment_bytes = 2 << 20;
        }) {
    cell.world.run_for(Duration::seconds(2));
  }

  sim::Disk& disk() { return cell.world.host(kOne).disk(); }
  bool succeeds(state::Request request) {
    const auto reply = cell.write(kOne, std::move(request), Duration::seconds(5));
    return reply && reply->outcome.code == state::Code::ok;
  }
  // Returns the number of nodes that were created.
  int fill(int most = 1000) {
    for (int count = 0; count < most; ++count) {
      std::string data(40'000, 0);
      for (char& byte : data) byte = static_cast<char>(random.u64());
      if (!succeeds(create(fmt::format("/{}", ++created), data))) return count;
      cell.world.run_for(Duration::millis(20));
      most_used = std::max(most_used, disk().used_bytes());
    }
    return most;
  }
  bool deletes(int number) { return succeeds({.body = state::DeleteRequest{fmt::format("/{}", number)}}); }
  bool restarts(sim::Crash how) {
    cell.world.host(kOne).crash(how);
    cell.world.host(kOne).restart();
    cell.world.run_for(Duration::seconds(2));
    if (const auto& refused = cell.process(kOne).refused) ADD_FAILURE() << refused->message;
    return cell.up(kOne) && cell.at(kOne).serving();
  }

  TestCell cell;
  Random random{1};
  int created = 0;
  uint64_t most_used = 0;
};

TEST(DiskRoom, UnderAQuotaGrowthIsRefusedButDeletionsAndRestartsWork) {
  for (const uint64_t quota : {kRoom / 2, kRoom * 3 / 4, kRoom}) {
    SCOPED_TRACE(quota);
    LoneReplica one;
    one.disk().options().quota_bytes = quota;
    const int count = one.fill();
    EXPECT_GT(count, 10);
    EXPECT_LE(one.cell.at(kOne).state_bytes_max_on_disk(), quota);
    for (int round = 1; round <= 5; ++round) {
      EXPECT_TRUE(one.deletes(round));
      ASSERT_TRUE(one.restarts(sim::Crash::kill));
      one.fill(5);
    }
    one.disk().options().quota_bytes = UINT64_MAX;
    one.cell.world.run_for(Duration::seconds(25));
    EXPECT_EQ(one.fill(200), 200);
  }
}

TEST(DiskRoom, TheSettingBoundsTheFiles) {
  LoneReplica one(kRoom);
  EXPECT_GT(one.fill() * 40'000, kRoom / 6);
  EXPECT_LE(one.most_used, kRoom);
  EXPECT_TRUE(one.deletes(1));
}

TEST(DiskRoom, TheSettingBoundsAReplicaWhosePeersHaveMoreRoom) {
  TestCell cell(112, 3, [](Options& options) { options.disk_bytes = options.consensus.self == kOne ? kRoom : 0; });
  cell.world.run_for(Duration::seconds(2));
  Random random(1);
  for (int count = 0; count < 300; ++count) {
    std::string data(80'000, 0);
    for (char& byte : data) byte = static_cast<char>(random.u64());
    cell.write(ReplicaId(2), create(fmt::format("/{}", count), data));
    for (int step = 0; step < 20; ++step) {
      cell.world.run_for(Duration::millis(5));
      ASSERT_LE(cell.world.host(kOne).disk().used_bytes(), kRoom * 3 / 2) << count;
    }
  }
  EXPECT_GT(cell.at(ReplicaId(2)).state().memory_bytes(), 2 * kRoom);
}

TEST(DiskRoom, TheTrialForAQuotaStaysWithinTheSetting) {
  RoomMeter meter(kRoom);
  meter.note_failed_allocation();
  EXPECT_EQ(meter.request(kRoom / 4, 0, /*is_short=*/true, Instant{1}).trial_bytes, kRoom / 4 * 3);
}

TEST(DeletedFiles, AreWrittenAgainFromMemory) {
  for (const std::string_view prefix : {"", "journal/segment", "journal/identity", "snapshots/"}) {
    SCOPED_TRACE(prefix);
    LoneReplica one;
    one.fill(60);
    one.cell.at(kOne).take_snapshot([](const auto& /*file*/) {});
    one.fill(60);
    for (const sim::FileInfo& file : one.disk().files()) {
      if (file.name.starts_with(prefix)) one.disk().remove(file.name);
    }
    EXPECT_EQ(one.fill(10), 10);
    one.cell.world.run_for(Duration::seconds(30));
    EXPECT_NE(one.cell.at(kOne).status().disk.loss, "");
    one.cell.world.run_for(Duration::seconds(40));
    EXPECT_EQ(one.cell.at(kOne).status().disk.loss, "");
    const uint64_t nodes = one.cell.at(kOne).state().node_count();
    ASSERT_TRUE(one.restarts(sim::Crash::power_cut));
    EXPECT_EQ(one.cell.at(kOne).state().node_count(), nodes);
  }
}

}  // namespace
}  // namespace conclave::replica::disk_room_test
