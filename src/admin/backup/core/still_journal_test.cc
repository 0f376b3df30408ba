// A journal that is read while a replica writes to it.
#include "admin/backup/core/still_journal.h"

#include <gtest/gtest.h>

#include "admin/backup/core/immediate_worker.h"
#include "sim/world/world.h"
#include "storage/identity.h"
#include "storage/journal/journal.h"
#include "storage/journal/journal_recovery.h"

namespace conclave::backup::still_journal_test {
namespace {

constexpr ReplicaId kSelf{1};
constexpr size_t kPayload = 1000;
constexpr size_t kSector = 512;

struct Written {
  explicit Written(uint64_t entries) {
    EXPECT_TRUE(env.files.make_directory(storage::kJournalDirectory));
    auto opened = storage::Journal::open(env.files, worker, env.clock, no_faults, storage::kJournalDirectory,
                                         {.cell = CellId(42), .replica = kSelf, .segment_bytes = 1 << 20}, Index());
    EXPECT_TRUE(opened);
    journal = std::move(opened->journal);
    write(1, entries);
  }
  void write(uint64_t from, uint64_t to) const {
    for (uint64_t i = from; i <= to; ++i) {
      const consensus::Ballot ballot{1, kSelf};
      journal->append({.number = i,
                       .hard_state = consensus::HardState{.promised = ballot, .committed = Index(i - 1)},
                       .truncate_from = {},
                       .entries = {{.index = Index(i),
                                    .ballot = ballot,
                                    .kind = consensus::EntryKind::transaction,
                                    .payload = Blob(Bytes(kPayload, static_cast<char>('a' + i % 20)))}}},
                      [] {});
    }
  }
  std::string newest() {
    const auto names = env.files.list(storage::kJournalDirectory).value();
    std::string last;
    for (const std::string& name : names) last = name.starts_with("segment-") ? name : last;
    return std::string(storage::kJournalDirectory) + "/" + last;
  }
  Bytes content() {
    const auto file = env.files.open(newest(), env::Files::Open::read_only).value();
    return file->read_at(0, static_cast<size_t>(file->size().value())).value();
  }

  sim::World world{1};
  env::World env = world.host(kSelf).env();
  ImmediateWorker worker;
  env::Faults no_faults;
  std::unique_ptr<storage::Journal> journal;
};

size_t entries_of(env::Files& files) {
  const auto read = storage::recover_journal(files, storage::kJournalDirectory, Index());
  EXPECT_TRUE(read) << read.error().message;
  return read ? read->entries.size() : 0;
}

TEST(StillJournal, StaysAsItWasWhenItWasOpened) {
  for (const uint64_t before : {0u, 1u, 2u, 40u}) {
    SCOPED_TRACE(before);
    Written j(before);
    StillJournal still(j.env.files);
    ASSERT_TRUE(still.list(storage::kJournalDirectory));
    const auto file = still.open(j.newest(), env::Files::Open::read_only);
    ASSERT_TRUE(file);
    const auto size = static_cast<size_t>((*file)->size().value());
    EXPECT_LT(size, before * 2 * kPayload + 10'000) << "what is not written yet is neither read nor held";
    const Bytes was = (*file)->read_at(0, size).value();
    ASSERT_EQ(was.size(), size);
    j.write(before + 1, before + 3);
    EXPECT_EQ((*file)->read_at(0, size).value(), was);
    for (size_t at = 0; at < size; at += 700) {
      EXPECT_EQ((*file)->read_at(at, 1000).value(), was.substr(at, 1000)) << at;
    }
    EXPECT_EQ(entries_of(still), before + 3) << "opened again, it has what was written meanwhile";
  }
}

// Whatever of the last write has reached the file: nothing that was durable is missing, and nothing is called damaged.
TEST(StillJournal, TheLastWriteMayBeUnderWay) {
  Written j(5);
  const Bytes before = j.content();
  j.write(6, 6);
  const Bytes after = j.content();
  const auto file = j.env.files.open(j.newest(), env::Files::Open::read_write).value();
  size_t sectors = 0;
  for (size_t at = 0; at < after.size(); at += kSector) {
    if (after.compare(at, kSector, before, at, kSector) == 0) continue;
    ++sectors;
    ASSERT_TRUE(file->write_at(0, before));
    ASSERT_TRUE(file->write_at(at, BytesView(after).substr(at, kSector)));
    StillJournal still(j.env.files);
    EXPECT_EQ(entries_of(still), 5u) << at;
  }
  EXPECT_GE(sectors, 3u);
}

}  // namespace
}  // namespace conclave::backup::still_journal_test
