// Whole cells whose work takes time, with states that are too large for one turn.
#include <gtest/gtest.h>

#include "replica/testing/cell.h"
#include "sim/world/loop.h"
#include "state/keys/keyspace.h"
#include "state/keys/request.h"

namespace conclave::replica::bounds_test {

class Bounds : public ::testing::Test {
 protected:
  static void keep_little(Options& options) {
    options.log_bytes_in_memory = 100'000;
    options.snapshot_slice_bytes = 2000;
  }
  sim::Executor& executor(ReplicaId id) { return dynamic_cast<sim::Executor&>(cell.process(id).world.executor); }
  void ask(keys::Request::Body body) {
    const state::KeysRequest request{encode(keys::Request{keys::Caller::cell(), std::move(body)})};
    ASSERT_TRUE(cell.write(master, {.body = request}));
  }
  void put_keys(int count, size_t value_bytes) {
    ask(keys::AnnounceRequest{1, "http://a:1"});
    for (int i = 0; i < count;) {
      keys::TxnRequest puts;
      while (puts.success.size() < 10)
        puts.success.push_back({keys::PutRequest{std::to_string(i++), Bytes(value_bytes, 'x')}});
      ask(puts);
    }
  }

  TestCell cell{1, 3, keep_little};
  ReplicaId follower = cell.follower();
  ReplicaId master = cell.wait_for_master();
};

TEST_F(Bounds, ALargeCompareAndDeletionTakeNoLongTurn) {
  put_keys(10'000, 1);
  for (const ReplicaId id : cell.ids) executor(id).charge_for_work(100);
  ask(keys::TxnRequest{.compare = {{.key = "0", .version = 1, .range_end = "a"}},
                       .success = {{keys::DeleteRequest{"0", "a"}}}});
  ASSERT_TRUE(cell.converge());
  EXPECT_EQ(cell.at(follower).state().keyspace().key_count(), 0U);
  EXPECT_EQ(cell.master(), master);
  for (const ReplicaId id : cell.ids) EXPECT_LE(executor(id).longest_turn().work.ms(), 10);
}

TEST_F(Bounds, AnObserverPausesApplyingButNotConsensus) {
  ASSERT_TRUE(cell.converge());
  const Zxid before = cell.at(follower).state().last_zxid();
  cell.at(follower).pause_applying(true);
  put_keys(10, 1);
  cell.world.run_for(Duration::millis(200));
  EXPECT_EQ(cell.at(follower).state().last_zxid(), before);
  EXPECT_EQ(cell.at(follower).status().last, cell.at(master).status().last);
  cell.at(follower).pause_applying(false);
  EXPECT_TRUE(cell.converge());
}

TEST_F(Bounds, AFollowerLoadsALargeSnapshotInSlicesAndDoesNotServeMeanwhile) {
  ask(keys::AnnounceRequest{1, "http://a:1"});
  cell.world.host(follower).crash();
  put_keys(10'000, 1000);
  for (int i = 0; i < 30; ++i)  // These make the log much larger than the state.
    ASSERT_TRUE(cell.write(master, i == 0 ? create("/n") : set("/n", std::string(1'000'000, 'x'))));
  cell.world.host(follower).restart();
  executor(follower).charge_for_work(10);
  ASSERT_TRUE(cell.world.run_until([&] { return cell.at(follower).healing(); }, Duration::seconds(10)));
  EXPECT_FALSE(cell.at(follower).serving());
  ASSERT_TRUE(cell.converge());
  EXPECT_LE(executor(follower).longest_turn().work.ms(), 10);
}

TEST_F(Bounds, TheLogForAPeerThatIsAwayStaysWithinTheAccount) {
  env::Memory& memory = executor(master).memory();
  memory.set_limits({.total = 2'400'000, .state = 2'100'000});
  ask(keys::AnnounceRequest{1, "http://a:1"});
  cell.world.host(follower).crash();
  for (int i = 0; i < 100; ++i) {
    put_keys(10, 1000);
    cell.world.run_for(Duration::millis(10));
    ASSERT_LE(memory.used(env::Use::log), memory.buffers_max());
  }
}

}  // namespace conclave::replica::bounds_test
