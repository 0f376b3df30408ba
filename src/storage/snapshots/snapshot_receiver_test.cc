// Reception of a snapshot from a peer (B43).

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/snapshots/snapshot_format.h"
#include "storage/testing/snapshots.h"

namespace conclave::storage::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Lost = MemoryFiles::Lost;

TEST(SnapshotReceiver, ReceivesAFileOfAPeer) {
  TestStore a, b;
  ASSERT_TRUE(a.open());
  ASSERT_TRUE(b.open());
  const auto file = a.write(7, kChunks);
  const auto received = transfer(a, *file, b);
  ASSERT_TRUE(received) << received.error().message;
  EXPECT_THAT(b.indexes(), ElementsAre(7));
  EXPECT_EQ(b.load_whole(*received), kWhole);
  b.files->crash(Lost::everything_unsynced);
  ASSERT_TRUE(b.open());
  EXPECT_EQ(b.load_whole(b.store->list().at(0)), kWhole);
}

TEST(SnapshotReceiver, ResumesAfterARestart) {  // B43
  TestStore a, b;
  ASSERT_TRUE(a.open());
  ASSERT_TRUE(b.open());
  const auto file = a.write(7, kChunks);
  EXPECT_FALSE(transfer(a, *file, b, 2));
  ASSERT_TRUE(b.open());
  EXPECT_THAT(b.indexes(), IsEmpty()) << "an incomplete file is no snapshot";
  EXPECT_EQ((*b.store->receive(file->meta, file->size))->have(), 600u);
  EXPECT_EQ((*b.store->receive(file->meta, file->size + 1))->have(), 0u) << "another file";
  ASSERT_TRUE(transfer(a, *file, b));
  EXPECT_EQ(b.load_whole(b.store->list().at(0)), kWhole);
}

// Else every newer snapshot that is begun leaves another one behind.
TEST(SnapshotReceiver, WhatNobodyGoesOnWithIsRemovedWhenAnotherOneBegins) {
  TestStore b;
  ASSERT_TRUE(b.open());
  const auto ignore = [](const auto&) {};
  for (const uint64_t index : {3, 4, 5}) {
    const auto receiver = b.store->receive(meta_at(index), 10);
    ASSERT_TRUE(receiver);
    (*receiver)->append(0, "abc", ignore);
    b.worker.run();
    EXPECT_THAT(b.files->names("snapshots"), ElementsAre(receiving_name(meta_at(index), 10)));
  }
  const auto first = b.store->receive(meta_at(5), 10);
  const auto second = b.store->receive(meta_at(6), 10);
  ASSERT_TRUE(first && second);
  (*first)->append(3, "def", ignore);
  (*second)->append(0, "abc", ignore);
  b.worker.run();
  EXPECT_EQ(b.files->names("snapshots").size(), 2u) << "both are under way";
}

TEST(SnapshotReceiver, RemovesWhatArrivesCorrupt) {
  TestStore a, b;
  ASSERT_TRUE(a.open());
  ASSERT_TRUE(b.open());
  const auto file = a.write(7, kChunks);
  a.content(*file)[400] ^= 1;
  const auto received = transfer(a, *file, b);
  ASSERT_FALSE(received);
  EXPECT_EQ(received.error().kind, ErrorKind::corrupt);
  EXPECT_THAT(received.error().message, HasSubstr(": offset "));
  EXPECT_THAT(b.files->names("snapshots"), IsEmpty());
  EXPECT_THAT(b.indexes(), IsEmpty());
}

TEST(SnapshotReceiver, RefusesBytesOutOfPlace) {
  TestStore b;
  ASSERT_TRUE(b.open());
  auto receiver = b.store->receive(meta_at(3), 10);
  ASSERT_TRUE(receiver);
  const auto refused = b.store->receive(meta_at(3), 10);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, ErrorKind::already_exists);
  std::vector<ErrorKind> errors;
  const auto note = [&](auto ok) {
    if (!ok) errors.push_back(ok.error().kind);
  };
  (*receiver)->append(4, "abc", note);
  (*receiver)->append(0, "abcdefghijk", note);
  b.worker.run();
  EXPECT_THAT(errors, ElementsAre(ErrorKind::invalid_argument, ErrorKind::invalid_argument));
  EXPECT_EQ((*receiver)->have(), 0u);
  (*receiver)->append(0, "abc", note);
  (*receiver)->append(3, "def", note);
  b.worker.run();
  EXPECT_EQ((*receiver)->have(), 6u);
  (*receiver)->commit(note);
  b.worker.run();
  EXPECT_EQ(errors.size(), 3u) << "incomplete";
}

TEST(SnapshotReceiver, RefusesAFileForWhichThereIsNoRoom) {
  TestStore b;
  ASSERT_TRUE(b.open());
  b.files->set_free_bytes(1000);
  const auto receiver = b.store->receive(meta_at(3), 1001);
  ASSERT_TRUE(receiver);
  Result<> refused;
  (*receiver)->append(0, "a", [&refused](const Result<>& appended) { refused = appended; });
  b.worker.run();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, ErrorKind::no_space);
}

// After a failed sync what is read back may be in the page cache only, and a second sync believes it to be on the disk.
// Found by the simulator (seed 3002353).
TEST(SnapshotReceiver, B36_NothingIsResumedAfterAnErrorOfTheDisk) {
  for (const auto kind : {ErrorKind::io, ErrorKind::no_space}) {
    bool failed = true;
    for (uint64_t at = 1; failed; ++at) {
      TestStore a, b;
      ASSERT_TRUE(a.open());
      ASSERT_TRUE(b.open());
      const auto file = a.write(7, kChunks);
      auto receiver = b.store->receive(file->meta, file->size);  // looks at the directory
      ASSERT_TRUE(receiver);
      receiver->reset();
      b.files->fail_at(b.files->operations() + 1 + at, kind);
      const auto received = transfer(a, *file, b);
      failed = b.files->failed();
      EXPECT_EQ(received.has_value(), !failed) << at;
      for (const std::string& name : b.files->names("snapshots")) EXPECT_FALSE(name.ends_with(".receiving")) << at;
      b.files->clear_faults();
      EXPECT_TRUE(transfer(a, *file, b)) << "the store goes on";
      EXPECT_EQ(b.load_whole(b.store->list().at(0)), kWhole);
    }
  }
}

TEST(SnapshotStore, ReceptionsThatANewerSnapshotOvertookAreRemoved) {
  TestStore a, b;
  ASSERT_TRUE(a.open());
  ASSERT_TRUE(b.open());
  const auto file = a.write(7, kChunks);
  EXPECT_FALSE(transfer(a, *file, b, 2));
  ASSERT_TRUE(b.write(8, kChunks));
  ASSERT_TRUE(b.open());
  EXPECT_THAT(b.files->names("snapshots"), ElementsAre(snapshot_name(meta_at(8))));
}

}  // namespace
}  // namespace conclave::storage::testing
