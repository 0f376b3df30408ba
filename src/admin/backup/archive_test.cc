// An archive of the log in the virtual world: the state at any moment since it began, though the replica has forgotten.
#include "admin/backup/core/archive.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <iterator>
#include <map>

#include "admin/backup/core/history.h"
#include "env/whole_file.h"
#include "replica/testing/cell.h"

namespace conclave::cli::archive_test {
namespace {

using replica::TestCell;
using ::testing::HasSubstr;

constexpr ReplicaId kOne{1};
constexpr uint32_t kArchiveHost = 100;
constexpr uint64_t kSegmentBytes = 16 << 10;

struct ArchivedCell : TestCell {
  ArchivedCell(uint64_t seed, uint8_t replicas)
      : TestCell(seed, replicas, [](replica::Options& options) {
          options.snapshot_entries = 40;
          options.snapshot_share_percent = 0;
          options.snapshots_kept = 1;
          options.entries_kept_in_memory = 5;
          options.log_bytes_in_memory = 4 << 10;
          options.journal_segment_bytes = kSegmentBytes;
        }) {
    EXPECT_TRUE(write(wait_for_master(), replica::create("/n", "")));
  }
  // Sets /n to the next numbers.
  void count(int writes) {
    for (const ReplicaId id = wait_for_master(); writes > 0; --writes) {
      ASSERT_TRUE(write(id, replica::set("/n", std::string(500, ' ') + std::to_string(written.size()))));
      written.push_back(at(id).state().last_zxid());
    }
  }
  backup::Directory disk(ReplicaId id) { return {world.host(id).env().files, world.host(id).env().files}; }
  // Once the replica has recorded what is committed.
  backup::Directory settled_disk(ReplicaId id = kOne) {
    world.run_for(Duration::seconds(2));
    return disk(id);
  }

  std::vector<Zxid> written;
};

std::map<std::string, Bytes> contents_of(sim::Host& host) {
  std::map<std::string, Bytes> contents;
  for (const sim::FileInfo& file : host.disk().files()) {
    contents[file.name] =
        host.env().files.open(file.name, env::Files::Open::read_only).value()->read_at(0, file.size).value();
  }
  return contents;
}

struct ArchiveTest : ::testing::Test {
  explicit ArchiveTest(uint8_t replicas = 1) : cell(9, replicas) {}

  sim::Host& host() { return cell.world.host(kArchiveHost); }
  env::Files& kept() { return host().env().files; }
  // As a timer does, with a new process.
  Result<backup::ArchiveUpdate> update(const backup::Directory& source) {
    return backup::Archive(kept(), kSegmentBytes).update(source);
  }
  backup::History history() { return backup::read_history(kept(), kept(), backup::CheckSnapshots::all).value(); }
  // Is the state after the write with this number restored?
  bool restores(size_t number) {
    const auto held = backup::read_state_at(kept(), kept(), {.zxid_max = cell.written.at(number)});
    if (held) {
      EXPECT_EQ(held->service->get("/n", {})->data, std::string(500, ' ') + std::to_string(number));
    }
    return held.has_value();
  }
  void expect_refused(const backup::Directory& source, const std::string& why) {
    const auto before = contents_of(host());
    const auto refused = update(source);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().kind, ErrorKind::invalid_argument);
    EXPECT_THAT(refused.error().message, HasSubstr(why));
    EXPECT_TRUE(contents_of(host()) == before) << "the archive has changed";
  }
  // Earlier releases copied the replica's files.
  void copy_files(ReplicaId id, const std::string& prefix) {
    cell.settled_disk(id);
    ASSERT_TRUE(kept().make_directory(prefix.substr(0, prefix.find('/'))));
    for (const auto& [name, bytes] : contents_of(cell.world.host(id))) {
      if (!name.starts_with(prefix)) continue;
      ASSERT_TRUE(env::write_whole(kept(), name, bytes));
    }
  }

  ArchivedCell cell;
};

struct ArchiveOfThreeTest : ArchiveTest {
  ArchiveOfThreeTest() : ArchiveTest(3) {}
};

TEST_F(ArchiveTest, CH_83_HasEveryMomentSinceItBegan) {
  cell.count(100);
  for (int life = 1; life <= 3; ++life) {
    backup::Archive archive(kept(), kSegmentBytes);
    for (int i = 0; i < 10; ++i) {
      ASSERT_TRUE(archive.update(cell.disk(kOne)));
      cell.count(10);
    }
    ASSERT_TRUE(archive.update(cell.settled_disk()));
    EXPECT_EQ(archive.update(cell.disk(kOne)).value().bytes, 0u) << "there is nothing new";
    cell.world.host(kOne).crash();
    cell.world.host(kOne).restart();
  }
  EXPECT_EQ(history().spans.size(), 1u);
  for (const size_t number : {100u, 101u, 150u, 199u, 200u, 201u, 250u, 333u, 399u}) EXPECT_TRUE(restores(number));
  const backup::Directory disk = cell.disk(kOne);
  EXPECT_FALSE(backup::read_state_at(disk.files, disk.journal, {.zxid_max = cell.written[150]}))
      << "the replica itself does not know";
}

TEST_F(ArchiveTest, ContinuesFromASnapshotIfTheLogWasDeleted) {
  cell.count(50);
  ASSERT_TRUE(update(cell.settled_disk()));
  cell.count(350);
  EXPECT_EQ(update(cell.settled_disk()).value().gaps.size(), 1u);
  ASSERT_EQ(history().spans.size(), 2u);
  EXPECT_EQ(history().spans[0].last, cell.written[49]);
  EXPECT_TRUE(restores(49));
  EXPECT_FALSE(restores(50));
  EXPECT_TRUE(restores(399));
}

TEST_F(ArchiveTest, KeepsWhatTheReplicaDidNotKnowToBeCommitted) {
  cell.count(5);
  cell.settled_disk();
  cell.count(2);
  ASSERT_TRUE(update(cell.disk(kOne)));
  EXPECT_FALSE(restores(6));
  EXPECT_EQ(backup::read_held_state(kept(), kept(), {.undecided = true}).value().at.zxid, cell.written[6]);
}

TEST_F(ArchiveTest, RefusesAnotherCellWithTheSameName) {
  cell.count(20);
  ASSERT_TRUE(update(cell.settled_disk()));
  ArchivedCell other(10, 1);
  expect_refused(other.settled_disk(), "different entries");  // it is behind the archive
  other.count(30);
  expect_refused(other.settled_disk(), "different entries");
  other.count(400);
  expect_refused(other.settled_disk(), "the two cells have the same name");  // the logs do not overlap
}

TEST_F(ArchiveTest, RefusesACellThatWasRolledBack) {
  cell.count(5);
  sim::Host& replica = cell.world.host(kOne);
  const sim::DiskImage earlier = replica.disk().image();
  cell.count(10);
  ASSERT_TRUE(update(cell.settled_disk()));
  replica.crash();
  replica.disk().restore(earlier);
  replica.restart();
  cell.count(15);
  expect_refused(cell.settled_disk(), "rolled back");
}

TEST_F(ArchiveTest, RefusesToGoOnIfAFileWasDeleted) {
  cell.count(50);
  backup::Archive running(kept(), kSegmentBytes);
  for (int round = 0; round < 12; ++round) {
    ASSERT_TRUE(running.update(cell.disk(kOne)));
    cell.count(10);
  }
  auto files = contents_of(host());
  files.erase(std::prev(files.lower_bound("snapshots/")));  // the newest segment is archived again
  files.erase("END");                                       // It is written again.
  ASSERT_GE(files.size(), 3u);
  ASSERT_TRUE(files.rbegin()->first.starts_with("snapshots/"));
  for (const auto& [name, bytes] : files) {
    SCOPED_TRACE(name);
    ASSERT_TRUE(running.update(cell.disk(kOne)));
    ASSERT_TRUE(kept().remove(name));
    cell.count(1);
    expect_refused(cell.disk(kOne), "was deleted from the archive");
    EXPECT_FALSE(running.update(cell.disk(kOne)));
    ASSERT_TRUE(env::write_whole(kept(), name, bytes));
  }
}

TEST_F(ArchiveTest, DoesNotWriteToADataDirectory) {
  copy_files(kOne, "journal/");
  expect_refused(cell.disk(kOne), "data directory");
}

TEST_F(ArchiveTest, ContinuesAnArchiveOfAnEarlierRelease) {
  cell.count(100);
  copy_files(kOne, "snapshots/");
  copy_files(kOne, "journal/segment-");
  const auto before = contents_of(host());
  cell.count(10);
  ASSERT_TRUE(update(cell.settled_disk()));
  EXPECT_EQ(history().spans.size(), 1u);
  EXPECT_TRUE(restores(95));
  EXPECT_TRUE(restores(109));
  EXPECT_TRUE(std::ranges::includes(contents_of(host()), before)) << "a file has changed";
}

TEST_F(ArchiveTest, RefusesAnArchiveOfAnEarlierReleaseThatEndsAfterAGap) {
  cell.count(50);
  copy_files(kOne, "snapshots/");
  cell.count(300);
  copy_files(kOne, "journal/segment-");
  EXPECT_FALSE(history().complete);
  expect_refused(cell.disk(kOne), "start a new archive");
}

TEST_F(ArchiveTest, SurvivesAPowerCutAtEveryCall) {
  cell.count(50);
  ASSERT_TRUE(update(cell.settled_disk()));
  const sim::DiskImage before = host().disk().image();
  cell.count(300);
  const backup::Directory source = cell.settled_disk();
  host().disk().options().survive_percent = 50;
  host().disk().options().torn_writes = true;
  for (uint64_t call = 1;; ++call) {
    host().crash();
    host().disk().restore(before);
    host().restart();
    host().crash_at_disk_operation(call);
    if (update(source)) break;
    ASSERT_FALSE(host().running()) << call;
    host().restart();
    EXPECT_TRUE(restores(49)) << call;
    ASSERT_TRUE(update(source)) << call;
    EXPECT_THAT(history().damage, ::testing::IsEmpty()) << call;
    EXPECT_TRUE(restores(349)) << call;
  }
}

TEST_F(ArchiveOfThreeTest, ContinuesFromAnyReplicaWithoutAGap) {
  for (uint8_t round = 0; round < 12; ++round) {
    cell.count(10);
    ASSERT_TRUE(update(cell.settled_disk(ReplicaId(static_cast<uint8_t>(round % 3 + 1)))));
  }
  EXPECT_EQ(history().spans.size(), 1u);
  EXPECT_TRUE(restores(0));
  EXPECT_TRUE(restores(119));
}

TEST_F(ArchiveOfThreeTest, SurvivesACatchUpBySnapshot) {
  const ReplicaId id = cell.follower();
  cell.count(10);
  ASSERT_TRUE(update(cell.settled_disk(id)));
  cell.world.host(id).crash();
  cell.count(200);
  cell.world.host(id).restart();
  ASSERT_TRUE(cell.converge());
  cell.count(5);
  EXPECT_EQ(update(cell.settled_disk(id)).value().gaps.size(), 1u);
  EXPECT_TRUE(restores(9));
  EXPECT_FALSE(restores(100));
  EXPECT_TRUE(restores(214));
}

TEST_F(ArchiveOfThreeTest, SurvivesAReplacedDisk) {
  const ReplicaId id = cell.follower();
  backup::Archive archive(kept());
  cell.count(10);
  ASSERT_TRUE(archive.update(cell.settled_disk(id)));
  cell.world.host(id).crash();
  cell.world.host(id).disk().wipe();
  cell.count(50);
  cell.world.host(id).restart();
  EXPECT_FALSE(archive.update(cell.disk(id))) << "it has no state yet";
  ASSERT_TRUE(cell.converge());
  cell.count(5);
  ASSERT_TRUE(archive.update(cell.settled_disk(id)));
  EXPECT_TRUE(restores(0));
  EXPECT_TRUE(restores(9));
  EXPECT_TRUE(restores(64));
}

}  // namespace
}  // namespace conclave::cli::archive_test
