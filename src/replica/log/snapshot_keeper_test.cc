#include <gtest/gtest.h>

#include "base/probe.h"
#include "base/random.h"
#include "replica/testing/cell.h"
#include "state/keys/keyspace.h"

namespace conclave::replica::snapshot_keeper_test {

TEST(Cell, ASnapshotReusesTheKeysThatDidNotChangeUnlessTheirFileIsDamaged) {
  for (const bool damaged : {false, true}) {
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
    for (int round = 0; round < 3; ++round) {
      for (int i = 0; i < 100; ++i) {
        Bytes value(1000, '\0');
        for (char& c : value) c = static_cast<char>(random.u64());
        ask(keys::TxnRequest{.success = {{keys::PutRequest{.key = std::to_string(i), .value = value}}}});
      }
      ASSERT_TRUE(cell.world.run_until([&] { return cell.at(only).status().snapshot > newest; }, Duration::seconds(2)));
      newest = cell.at(only).status().snapshot;
      if (!damaged || round != 1) continue;
      sim::Inode& file = *cell.world.host(only).disk().root()->entries.at("snapshots")->entries.rbegin()->second;
      file.content.write(file.content.size() / 2, "damage");
    }
    EXPECT_GT(Probe::all().at("replica.snapshot-reuses-keys"), reuses + 50);
    const uint64_t digest = cell.at(only).state().keyspace().digest();
    cell.world.host(only).crash(sim::Crash::kill);
    cell.world.host(only).restart();
    ASSERT_TRUE(cell.up(only));
    EXPECT_EQ(cell.at(only).status().snapshot, newest);
    cell.wait_for_master();
    EXPECT_EQ(cell.at(only).state().keyspace().digest(), digest);
  }
}

}  // namespace conclave::replica::snapshot_keeper_test
