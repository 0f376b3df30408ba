#include "services/etcd/core/room.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <vector>

#include "state/keys/testing/master.h"

namespace conclave::takeover::room_test {
namespace {

using ::testing::HasSubstr;

constexpr uint64_t kMiB = 1 << 20;
constexpr Room kAmple{.quota_bytes = 2048 * kMiB, .free_bytes = 10'000 * kMiB, .wal_free_bytes = 10'000 * kMiB};

class RoomTest : public ::testing::Test {
 protected:
  void overwrite(int times, size_t name_bytes, size_t value_bytes) {
    const auto request = keys::testing::txn(keys::testing::put(Bytes(name_bytes, 'k'), Bytes(value_bytes, 'v')));
    for (int time = 0; time < times; ++time) master.run(request);
  }
  // Returns how many old versions etcd gets if the second member has this room.
  Result<int64_t> kept(Room room) const {
    const std::vector<MemberRoom> members{{"ample", kAmple}, {"small", room}};
    return start_of_history(master.keyspace, members).transform([&](int64_t revision) {
      return master.keyspace.revision() - std::max<int64_t>(revision, 2);
    });
  }

  keys::testing::Master master;
};

TEST_F(RoomTest, TheNamesOfOldVersionsCountAgainstTheQuota) {
  overwrite(5000, 1000, 8);
  EXPECT_EQ(kept(kAmple), 4999);
  Room room = kAmple;
  room.quota_bytes = 2 * kMiB;
  EXPECT_THAT(kept(room).value(), ::testing::AllOf(::testing::Gt(700), ::testing::Lt(1000)));
}

TEST_F(RoomTest, ASmallDiskShortensTheHistory) {
  overwrite(100, 1, 100'000);
  Room room = kAmple;
  room.free_bytes = 164 * kMiB;
  EXPECT_THAT(kept(room).value(), ::testing::AllOf(::testing::Gt(15), ::testing::Lt(21)));
}

TEST_F(RoomTest, BothDisksNeedRoomBesideTheKeys) {
  overwrite(1, 1, 500'000);
  Room room{.quota_bytes = kAmple.quota_bytes, .free_bytes = 161 * kMiB, .wal_free_bytes = 160 * kMiB};
  EXPECT_EQ(kept(room), 0);
  --room.wal_free_bytes;
  EXPECT_THAT(kept(room).error().message, HasSubstr("WAL needs 160 MiB, but its disk on the member small has 159"));
  room.free_bytes = 160 * kMiB;
  EXPECT_THAT(kept(room).error().message, HasSubstr("needs 161 MiB, but the disk of the member small has 160"));
}

}  // namespace
}  // namespace conclave::takeover::room_test
