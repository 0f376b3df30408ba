#include "health/tolerance.h"

#include <bit>
#include <functional>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "health/testing/reports.h"

namespace conclave::health::tolerance_test {
namespace {

using testing::HasSubstr;

// Tries every set of failures.
int64_t truly_tolerated(TestReports& cell) {
  const int64_t count = std::ssize(cell.members);
  int64_t least_fatal = count;
  for (uint32_t stopped = 0; stopped < 1U << count; ++stopped) {
    const auto works = [&](int64_t id) { return (stopped >> (id - 1) & 1) == 0 && !cell.progress(id).has_failed; };
    const bool survives = std::ranges::any_of(cell.members, [&](const admin::Member& master) {
      const auto helps = [&](const admin::Member& one) {
        return works(one.id) && cell.hears(one.id, master.id) && cell.hears(master.id, one.id);
      };
      return works(master.id) && !master.witness && std::ranges::count_if(cell.members, helps) > count / 2;
    });
    if (!survives) least_fatal = std::min<int64_t>(least_fatal, std::popcount(stopped));
  }
  return std::max<int64_t>(least_fatal - 1, 0);
}

TEST(Tolerance, IsNeverOverstatedAndExactWithoutCuts) {
  Random random(84);
  for (int round = 0; round < 1000; ++round) {
    TestReports cell(static_cast<int64_t>(random.between(2, 7)));
    const auto any = [&](uint64_t first) { return static_cast<int64_t>(random.between(first, cell.members.size())); };
    if (random.chance(1, 3)) cell.fail(any(2), admin::Ailment::disk_full);
    if (random.chance(1, 3)) cell.member(any(2)).witness = true;
    ASSERT_EQ(failures_tolerated(cell.all()), truly_tolerated(cell)) << round;
    for (uint64_t cuts = random.between(1, 4); cuts > 0; --cuts) {
      if (const int64_t from = any(1), to = any(1); from != to) cell.cut(from, to);
    }
    ASSERT_LE(failures_tolerated(cell.all()).value(), truly_tolerated(cell)) << round;
  }
}

std::string refusal(TestReports cell, int64_t id, int64_t without_sync = 0) {
  const CellReport before = cell.all();
  for (const admin::Member& one : cell.members) cell.progress(one.id).syncs += one.id == without_sync ? 0 : 1;
  const Result<> safe = may_stop(before, cell.all(), id);
  return safe ? "" : safe.error().message;
}

TEST(Tolerance, OnlyTheFailedReplicaMayBeStopped) {
  TestReports cell(3);
  EXPECT_EQ(refusal(cell, 1), "");
  EXPECT_THAT(refusal(cell, 1, 3), HasSubstr("replica 3 has not completed a sync"));
  cell.fail(3, admin::Ailment::disk_stalled);
  EXPECT_THAT(refusal(cell, 2), HasSubstr("replica 3 has a stalled disk"));
  EXPECT_EQ(refusal(cell, 3), "");
  EXPECT_EQ(refusal(cell, 4), "4 is not a member");
}

TEST(Tolerance, AVoterThatStopsAnsweringDoesNotCountAlthoughItsPeersHaveNotNoticed) {
  TestReports cell(3);
  CellReport before = cell.all();
  for (const admin::Member& one : cell.members) ++cell.progress(one.id).syncs;
  CellReport now = cell.all();
  now.replicas.back() = {.reach = Reach::unreachable};
  EXPECT_FALSE(may_stop(before, now, 2));
  EXPECT_TRUE(may_stop(before, now, 3));
  before.replicas.back() = now.replicas.back();
  EXPECT_TRUE(may_stop(before, now, 2)) << "only the operator cannot reach it";
}

TEST(Tolerance, TheLastVoterWithTheLockServiceMustStay) {
  TestReports cell(3);
  cell.progress(2).serves_locks = false;
  EXPECT_EQ(refusal(cell, 1), "");
  cell.member(3).witness = true;
  EXPECT_THAT(refusal(cell, 1), HasSubstr("lock service"));
  EXPECT_EQ(refusal(cell, 2), "");
  cell.progress(1).serves_locks = false;
  EXPECT_EQ(refusal(cell, 1), "");
}

// Changes what the replicas report about themselves.
std::string refusal_if(int64_t id, const std::function<void(std::vector<ReplicaReport>&)>& change) {
  TestReports cell(3);
  const CellReport before = cell.all();
  for (const admin::Member& one : cell.members) ++cell.progress(one.id).syncs;
  CellReport now = cell.all();
  change(now.replicas);
  const Result<> safe = may_stop(before, now, id);
  return safe ? "" : safe.error().message;
}

TEST(Tolerance, AReplicaStaysIfTheOthersWouldRefuseSomeRequests) {
  const auto small_disk = [](auto& all) {
    all[0].status.memory.bytes = 100;
    all[2].status.disk.data_bytes_max = 99;
  };
  EXPECT_THAT(refusal_if(2, small_disk), HasSubstr("disk space"));
  EXPECT_EQ(refusal_if(3, small_disk), "");
  const auto little_memory = [](auto& all) { all[2].status.memory = {.bytes = 2000, .limit = 1000}; };
  EXPECT_THAT(refusal_if(1, little_memory), HasSubstr("replica 3 could become the master"));
  EXPECT_EQ(refusal_if(2, little_memory), "");
  const auto one_etcd = [](auto& all) { all[1].status.services.has_etcd = true; };
  EXPECT_THAT(refusal_if(2, one_etcd), HasSubstr("etcd API"));
  EXPECT_EQ(refusal_if(3, one_etcd), "");
  const auto two_full = [](auto& all) {
    all[0].status.services.refuses_connections = all[1].status.services.refuses_connections = true;
  };
  EXPECT_THAT(refusal_if(3, two_full), HasSubstr("refuse new connections"));
  EXPECT_EQ(refusal_if(2, two_full), "");
  const auto all_full = [](auto& all) {
    for (ReplicaReport& one : all) one.status.services.refuses_connections = true;
  };
  EXPECT_THAT(refusal_if(2, all_full), HasSubstr("refuse new connections"));
  EXPECT_THAT(refusal_if(2, [](auto& all) { all[2].status.is_catching_up = true; }), HasSubstr("replica 3 is behind"));
}

TEST(Tolerance, AReplicaStaysIfItCouldNotRejoin) {
  const auto bad_file = [](auto& all) { all[1].status.unusable_file = "users: line 1"; };
  EXPECT_THAT(refusal_if(2, bad_file), HasSubstr("users: line 1"));
  EXPECT_EQ(refusal_if(3, bad_file), "");
  EXPECT_THAT(refusal_if(2, [](auto& all) { all[1].status.disk.error = "read-only"; }), HasSubstr("read-only"));
  const auto trusts = [](std::vector<std::string> of_third) {
    return [of_third](auto& all) {
      for (ReplicaReport& one : all) one.status.peer_trust = {.issuers = {"old"}, .trusted = {"old", "new"}};
      all[1].status.peer_trust.issuers = {"new"};
      all[2].status.peer_trust.trusted = of_third;
    };
  };
  EXPECT_THAT(refusal_if(2, trusts({"old"})), HasSubstr("replica 3 (h3:2888) does not trust"));
  EXPECT_THAT(refusal_if(3, trusts({"old"})), HasSubstr("the peers of replica 2 would refuse"));
  EXPECT_EQ(refusal_if(2, trusts({"new", "old"})), "");
}

TEST(Tolerance, TheMasterMustStayWhileItsFollowersAreCutApart) {
  TestReports cell(3);
  cell.cut(3, 2);
  EXPECT_THAT(refusal(cell, 1), HasSubstr("replica 2 and replica 3 cannot reach each other"));
  EXPECT_EQ(refusal(cell, 2), "");
}

}  // namespace
}  // namespace conclave::health::tolerance_test
