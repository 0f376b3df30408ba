#include <gtest/gtest.h>

#include "base/probe.h"
#include "base/random.h"
#include "replica/testing/cell.h"
#include "state/keys/keyspace.h"

namespace conclave::replica::snapshot_keeper_test {

TEST(Cell, ASnapshotReusesTheKeysThatDidNotChangeUnlessTheirFileIsDamaged) {
  for (const std::string_view fault : {"none", "damaged", "replaced"}) {
    TestCell cell(33, 1, [](Options& options) {
      options.snapshot_entries = 100;
      options.snapshot_share_percent = 0;
      options.snapshot_slice_bytes = 5000;
    });
    const ReplicaId only = cell.wait_for_master();
    const auto ask = [&](keys::Request::Body body) {
      ASSERT_TRUE(
          cell.write(only, {.body = state::KeysRequest{encode(keys::Request{keys::Caller::cell(), std::move(body)})}}));
    };
    ask(keys::AnnounceRequest{1, "http://a:1"});
    Random random(1);
    Index newest;
    const uint64_t reuses = Probe::all().at("replica.snapshot-reuses-keys");
    uint64_t reuses_before_last = 0;
    for (int round = 0; round < 3; ++round) {
      for (int i = 0; i < 100; ++i) {
        Bytes value(1000, '\0');
        for (char& c : value) c = static_cast<char>(random.u64());
        ask(keys::TxnRequest{.success = {{keys::PutRequest{.key = std::to_string(i), .value = value}}}});
      }
      ASSERT_TRUE(cell.world.run_until([&] { return cell.at(only).status().snapshot > newest; }, Duration::seconds(2)));
      newest = cell.at(only).status().snapshot;
      if (round != 1) continue;
      const auto& files = cell.world.host(only).disk().root()->entries.at("snapshots")->entries;
      auto &last = files.rbegin()->second->content, &first = files.begin()->second->content;
      if (fault == "damaged") last.write(last.size() / 2, "damage");
      if (fault == "replaced") last.write(0, first.read(0, first.size()));
      reuses_before_last = Probe::all().at("replica.snapshot-reuses-keys");
    }
    const uint64_t last_reuses = Probe::all().at("replica.snapshot-reuses-keys") - reuses_before_last;
    EXPECT_GT(reuses_before_last, reuses + 20);
    if (fault == "none") {
      EXPECT_GT(last_reuses, 40U);
    } else if (fault == "replaced") {
      EXPECT_LE(last_reuses, 1U) << "the first attempt notices it";
    }
    const uint64_t digest = cell.at(only).state().keyspace().digest();
    cell.world.host(only).crash(sim::Crash::kill);
    cell.world.host(only).restart();
    ASSERT_TRUE(cell.up(only));
    EXPECT_EQ(cell.at(only).status().snapshot, newest);
    cell.wait_for_master();
    EXPECT_EQ(cell.at(only).state().keyspace().digest(), digest);
  }
}

// The keys take 75 % of the limit, and are overwritten and compacted faster than a snapshot is written.
TEST(SnapshotKeeper, WritersAreSlowedAndNotRefusedWhileASnapshotHoldsCompactedKeys) {
  constexpr uint64_t kLimit = 1'700'000;
  TestCell cell(1, 1, [](Options& options) {
    options.evaluator.state_bytes_max = kLimit;
    options.snapshot_entries = 1500;
    options.snapshot_slice_bytes = 1000;
  });
  Replica& replica = cell.at(cell.wait_for_master());
  const keys::Keyspace& keyspace = replica.state().keyspace();
  const auto request = [](keys::Request::Body body) {
    return state::Request{.body = state::KeysRequest{encode(keys::Request{keys::Caller::cell(), std::move(body)})}};
  };
  ASSERT_TRUE(cell.write(replica.id(), request(keys::AnnounceRequest{1, "http://a:1"})));
  uint64_t peak = 0;
  Random random(1);
  Bytes value(1000, '\0');
  for (char& c : value) c = static_cast<char>(random.u64());
  for (int n = 1; n <= 6000; ++n) {
    const keys::PutRequest put{.key = std::to_string(1999 - n % 1000), .value = value};
    replica.submit(request(keys::TxnRequest{.success = {{put}}}), [](const Reply&) {});
    if (n % 100 != 0) continue;
    ASSERT_TRUE(cell.write(replica.id(), request(keys::CompactRequest{n + 1})));
    ASSERT_EQ(keyspace.revision(), n + 1) << "a put was refused";
    peak = std::max(peak, replica.state().memory_bytes() + keyspace.bytes_held_by_snapshot());
  }
  EXPECT_GT(peak, kLimit * 95 / 100);
  EXPECT_LT(peak, kLimit * 110 / 100);
}

}  // namespace conclave::replica::snapshot_keeper_test
