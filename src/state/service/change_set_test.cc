// Snapshots that take over the nodes of an earlier one (ADR 17): exact whatever happens meanwhile (B45).
#include "state/service/change_set.h"

#include <gtest/gtest.h>

#include "state/service/testing/loading.h"
#include "state/service/testing/populated_cell.h"

namespace conclave::state {
namespace {

using namespace testing;

// What whoever writes snapshots does: keeps the nodes of the last whole one, and puts them where one of what changed
// leaves them out.
struct Chain {
  Bytes nodes;
  int taken_over = 0;

  // `between` runs before each piece.
  template <class Between>
  Bytes next(Service& service, SnapshotScope scope, size_t piece, const Between& between) {
    const auto cursor = service.begin_snapshot(scope);
    Bytes out;
    bool more = true;
    while (more) {
      between();
      const bool was_in_head = cursor->is_in_head();
      Bytes got;
      more = cursor->next(piece, &got);
      out += got;
      const bool first = was_in_head && !cursor->is_in_head();
      if (first && scope == SnapshotScope::whole) nodes.clear();
      if (first && scope == SnapshotScope::changed) out += nodes;
      if (cursor->part() == SnapshotPart::nodes) nodes += got;
    }
    taken_over += scope == SnapshotScope::changed;
    return out;
  }
  Bytes next(Service& service, SnapshotScope scope) {
    return next(service, scope, 1 << 16, [] {});
  }
};

// /n0, /n1 ... and a snapshot of all.
void write_nodes(int count, Cell* cell, Chain* chain) {
  cell->open();
  for (int i = 0; i < count; ++i) cell->create("/n" + std::to_string(i));
  chain->next(cell->service, SnapshotScope::whole);
}

// So many nodes that nobody changes, and a workload among them.
struct MostlyStill : Populated {
  explicit MostlyStill(uint64_t seed, int still = 600) : Populated(seed, 0) {
    cell.open();
    for (int i = 0; i < still; ++i) cell.create("/still" + std::to_string(i));
    for (int i = 0; i < 100; ++i) step();
  }
};

TEST(ChangeSet, ASnapshotOfItTakesOverTheRest) {
  int taken_over = 0;
  for (uint64_t seed = 0; seed < 60; ++seed) {
    MostlyStill source(seed);
    Service& service = source.cell.service;
    Random random(seed);
    Chain chain;
    ASSERT_FALSE(service.knows_changes());
    chain.next(service, SnapshotScope::whole);
    for (int round = 0; round < 12; ++round) {
      for (uint64_t n = random.below(40); n > 0; --n) source.step();
      const uint64_t digest = service.digest();
      const uint64_t nodes = service.node_count();
      const bool whole = !service.knows_changes() || random.chance(1, 10);
      const Bytes bytes =
          chain.next(service, whole ? SnapshotScope::whole : SnapshotScope::changed, 1 + random.below(3000), [&] {
            for (uint64_t n = random.below(4); n > 0; --n) source.step();
          });
      Service loaded;
      const auto result = load(loaded, bytes, 1 + random.below(5000));
      ASSERT_TRUE(result) << "seed " << seed << " round " << round << ": " << result.error().message;
      ASSERT_EQ(loaded.digest(), digest);
      ASSERT_EQ(loaded.node_count(), nodes);
      if (seed < 10) expect_summary_in_rounds(loaded, bytes, 1 + random.below(20));
      // Once more with nothing happening meanwhile: also what is derived from the nodes is as it was.
      if (!service.knows_changes()) continue;
      Service again;
      ASSERT_TRUE(load(again, chain.next(service, SnapshotScope::changed)));
      expect_equal(service, again);
    }
    taken_over += chain.taken_over;
  }
  EXPECT_GT(taken_over, 500);
}

TEST(ChangeSet, IsKnownToALoadedState) {
  int taken_over = 0;
  for (uint64_t seed = 0; seed < 30; ++seed) {
    MostlyStill source(seed);
    Chain chain;
    Bytes bytes = chain.next(source.cell.service, SnapshotScope::whole);
    for (int life = 0; life < 5; ++life) {  // each begins with the snapshot of the one before
      Service loaded;
      const auto result = load(loaded, bytes);
      ASSERT_TRUE(result) << "seed " << seed << " life " << life << ": " << result.error().message;
      expect_equal(source.cell.service, loaded);
      for (int i = 0; i < 25; ++i) {
        source.step();
        if (source.cell.refused) continue;
        ASSERT_FALSE(loaded.apply(source.cell.last_transaction).skipped);
      }
      bytes = chain.next(loaded, loaded.knows_changes() ? SnapshotScope::changed : SnapshotScope::whole);
    }
    taken_over += chain.taken_over;
  }
  EXPECT_GT(taken_over, 120);
}

TEST(ChangeSet, IsGivenUpWhenItIsLarge) {
  Cell cell;
  Chain chain;
  write_nodes(400, &cell, &chain);
  const auto change = [&](int from, int to) {
    for (int i = from; i < to; ++i) cell.client(SetDataRequest{"/n" + std::to_string(i), "x"});
  };
  for (int round = 0; round < 3; ++round) change(0, 100);  // the same nodes count once
  EXPECT_TRUE(cell.service.knows_changes());
  change(100, 110);
  EXPECT_FALSE(cell.service.knows_changes());
  chain.next(cell.service, SnapshotScope::whole);
  EXPECT_TRUE(cell.service.knows_changes());
}

TEST(ChangeSet, DoesNotGrowByNodesThatComeAndGo) {
  Cell cell;
  Chain chain;
  write_nodes(400, &cell, &chain);
  for (int i = 0; i < 5000; ++i) {
    cell.create("/e", NodeKind::ephemeral);
    cell.client(DeleteRequest{"/e"});
  }
  ASSERT_TRUE(cell.service.knows_changes());
  Service loaded;
  ASSERT_TRUE(load(loaded, chain.next(cell.service, SnapshotScope::changed)));
  expect_equal(cell.service, loaded);
}

TEST(ChangeSet, ForgetsNodesThatAreGone) {
  ChangeSet changes;
  Tree tree;
  for (int i = 0; i < 100; ++i) tree.insert(tree.root(), "n" + std::to_string(i));
  changes.begin_whole(tree, Zxid(1));
  for (int i = 0; i < 10'000; ++i) {
    Node* node = tree.insert(tree.root(), "e");
    node->czxid = Zxid(2);
    changes.born(node);
    changes.before_erase(node, "/e");
    tree.erase(node);
  }
  EXPECT_TRUE(changes.known());
  EXPECT_LT(changes.nodes().size(), 2000u);
}

// Marks have 27 bits. When they run out, all begin anew.
TEST(ChangeSet, OutlivesItsMarks) {
  ChangeSet changes(ChangeSet::kMarkMax - 4);
  Tree tree;
  Node* node = nullptr;
  for (int i = 0; i < 10; ++i) node = tree.insert(tree.root(), "n" + std::to_string(i));
  changes.begin_whole(tree, Zxid(1));
  changes.before_change(node);
  EXPECT_EQ(changes.nodes().size(), 1u);
  EXPECT_GT(node->snapshot_mark, changes.whole());
  while (changes.known()) {
    changes.begin_changed();
    changes.end_changed();
  }
  const uint32_t whole = changes.begin_whole(tree, Zxid(2));
  EXPECT_LT(whole, 10u);
  EXPECT_TRUE(changes.known());
  EXPECT_LT(node->snapshot_mark, whole) << "due";
}

TEST(ChangeSet, ADamagedSnapshotOfItIsNeverBelieved) {
  MostlyStill source(4, 40);
  Chain chain;
  chain.next(source.cell.service, SnapshotScope::whole);
  source.cell.client(DeleteRequest{"/still7"});
  source.cell.client(SetDataRequest{"/still8", "x"});
  source.cell.create("/new");
  ASSERT_TRUE(source.cell.service.knows_changes());
  const Bytes bytes = chain.next(source.cell.service, SnapshotScope::changed);
  Service target;
  ASSERT_TRUE(load(target, bytes));
  const uint64_t digest = target.digest();
  for (size_t bit = 0; bit < bytes.size() * 8; ++bit) {
    Bytes damaged = bytes;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    // What was taken over and changed since does not matter.
    const bool believed = load(target, damaged).has_value();
    ASSERT_TRUE(!believed || target.digest() == digest) << "bit " << bit;
  }
  for (size_t n = 0; n < bytes.size(); ++n) ASSERT_FALSE(load(target, BytesView(bytes).substr(0, n))) << n;
}

}  // namespace
}  // namespace conclave::state
