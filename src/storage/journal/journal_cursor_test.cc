#include "storage/journal/journal_cursor.h"

#include <gtest/gtest.h>

#include "storage/testing/journal.h"

namespace conclave::storage::journal_cursor_test {
namespace {

using consensus::Entry;
using testing::entry;
using testing::promise;

class Cursor : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(disk.open()); }
  void write(const consensus::Persist& persist) {
    model.apply(persist);
    disk.append_and_wait(persist);
  }
  void write_committed(uint64_t first, uint64_t last) {
    for (uint64_t i = first; i <= last; ++i) {
      write({.hard_state = promise(1, i), .entries = {entry(i, 1, testing::noise(i, 1000))}});
    }
  }
  Result<std::vector<Entry>> read_on(JournalCursor& cursor) const {
    std::vector<Entry> all;
    for (bool is_at_end = false; !is_at_end;) {
      const auto read = cursor.next(disk.journal->extent(), 3000);
      if (!read) return std::unexpected(read.error());
      all.insert(all.end(), read->entries.begin(), read->entries.end());
      is_at_end = read->is_at_end;
    }
    return all;
  }
  Result<std::vector<Entry>> read_from(uint64_t first) const {
    JournalCursor cursor(*disk.files, "journal", Index(first));
    return read_on(cursor);
  }

  testing::TestJournal disk;
  testing::ModelLog model;
};

TEST_F(Cursor, GivesExactlyTheCommittedEntriesOfRandomHistories) {
  Random random(5);
  JournalCursor follower(*disk.files, "journal", Index(1));
  std::vector<Entry> followed;
  uint64_t last = 0, committed = 0;
  for (uint64_t round = 1; round <= 400; ++round) {
    consensus::Persist persist;
    const uint64_t open = random.between(committed + 1, last + 1);
    if (random.chance(1, 8)) {
      persist.truncate_from = Index(open);
      last = open - 1;
    } else if (random.chance(1, 8) && open <= last) {
      persist.entries.push_back(entry(open, round, "accepted again"));
    }
    for (uint64_t n = random.below(4); n > 0; --n) {
      persist.entries.push_back(entry(++last, round, testing::noise(round, random.below(2000))));
    }
    committed = random.between(committed, last);
    persist.hard_state = promise(round, committed);
    write(persist);
    if (random.chance(1, 20)) {
      ASSERT_TRUE(disk.open());
    }

    std::vector<Entry> expected = model.above(Index());
    expected.resize(committed);
    if (random.chance(1, 5)) {
      std::ranges::copy(read_on(follower).value(), std::back_inserter(followed));
      ASSERT_TRUE(followed == expected) << round;
    }
    const uint64_t skipped = random.between(committed - std::min<uint64_t>(committed, 30), committed);
    expected.erase(expected.begin(), expected.begin() + static_cast<ptrdiff_t>(skipped));
    ASSERT_TRUE(read_from(skipped + 1).value() == expected) << round;
  }
  EXPECT_GT(followed.size(), 300U);
}

TEST_F(Cursor, DoesNotReadABatchThatIsNotDurable) {
  write_committed(1, 3);
  disk.append({.hard_state = promise(1, 4), .entries = {entry(4, 1, "in flight")}});
  EXPECT_EQ(read_from(1).value().size(), 3U);
}

TEST_F(Cursor, NeverGivesEntriesThatASnapshotHasReplaced) {
  write({.entries = {entry(1, 1, "never chosen"), entry(2, 1, "never chosen")}});
  write_committed(10, 12);
  EXPECT_EQ(read_from(1).error().kind, ErrorKind::not_found);
  EXPECT_EQ(read_from(10).value().size(), 3U);
}

TEST_F(Cursor, ReleasedEntriesAreNotFound) {
  write_committed(1, 60);
  disk.journal->release(Index(30));
  disk.worker.run();
  EXPECT_EQ(read_from(2).error().kind, ErrorKind::not_found);
  EXPECT_EQ(read_from(31).value().size(), 30U);
}

TEST_F(Cursor, DamageIsAnErrorAndNotAnOlderValue) {
  write({.entries = {entry(1, 1, "the older value")}});
  write({.hard_state = promise(2, 1), .entries = {entry(1, 2, "the chosen value")}});
  const auto file = disk.files->open(disk.segments().back(), env::Files::Open::read_write);
  const Bytes bytes = (*file)->read_at(0, (*file)->size().value()).value();
  ASSERT_TRUE((*file)->write_at(bytes.find("the chosen value"), "X"));
  EXPECT_EQ(read_from(1).error().kind, ErrorKind::corrupt);
}

TEST_F(Cursor, EstimatesWhatIsLeft) {
  write_committed(1, 200);
  JournalCursor cursor(*disk.files, "journal", Index(1));
  const auto read = cursor.next(disk.journal->extent(), 30'000);
  const auto left = static_cast<double>(200 - read->entries.size()) * 1000;
  EXPECT_NEAR(static_cast<double>(read->bytes_left), left, left / 5);
}

}  // namespace
}  // namespace conclave::storage::journal_cursor_test
