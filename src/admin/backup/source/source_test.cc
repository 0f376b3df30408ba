// A data directory on which a replica runs.
#include "admin/backup/source/source.h"

#include <chrono>
#include <gtest/gtest.h>

#include "admin/backup/core/immediate_worker.h"
#include "admin/backup/core/new_cell.h"
#include "env/faults.h"
#include "os/clock.h"
#include "os/testing/world.h"
#include "state/service/testing/support.h"
#include "storage/identity.h"
#include "storage/journal/journal.h"

namespace conclave::cli::source_test {
namespace {

constexpr ReplicaId kSelf{1};
constexpr CellId kCell{42};
constexpr consensus::Ballot kBallot{1, kSelf};

// A replica tells its disk up to a second later what it has told its client at once.
TEST(SourceTest, HasWhatWasAcknowledgedBeforeItBegan) {
  const os::TemporaryDirectory directory;
  const auto files = os::Files::open_directory(directory.path());
  ASSERT_TRUE(files && (*files)->lock());
  state::testing::Cell cell;
  cell.open();
  cell.create("/n", state::NodeKind::persistent, "before");
  const storage::SnapshotMeta at{.cell = kCell, .index = Index(1), .ballot = kBallot, .zxid = cell.service.last_zxid()};
  ASSERT_TRUE(backup::write_state(**files, backup::kSnapshotDirectory, at, cell.service, {}));
  cell.client(state::SetDataRequest{.path = "/n", .data = "acknowledged"});
  Bytes payload;
  encode(cell.last_transaction, &payload);

  ASSERT_TRUE((*files)->make_directory(storage::kJournalDirectory));
  backup::ImmediateWorker worker;
  env::Faults no_faults;
  os::Clock clock;
  const auto opened = storage::Journal::open(**files, worker, clock, no_faults, storage::kJournalDirectory,
                                             {.cell = kCell, .replica = kSelf, .segment_bytes = 64 << 10}, Index(1));
  ASSERT_TRUE(opened) << opened.error().message;
  const auto append = [&](uint64_t number, Index committed, std::vector<consensus::Entry> entries) {
    opened->journal->append({.number = number,
                             .hard_state = consensus::HardState{.promised = kBallot, .committed = committed},
                             .truncate_from = {},
                             .entries = std::move(entries)},
                            [] {});
  };
  append(1, Index(1),
         {{.index = Index(2),
           .ballot = kBallot,
           .kind = consensus::EntryKind::transaction,
           .payload = Blob(std::move(payload))}});
  const auto sleep = [&](std::chrono::milliseconds time) {
    if (time > std::chrono::seconds(1)) append(2, Index(2), {});
  };

  const auto source = Source::open(directory.path(), "", sleep);
  ASSERT_TRUE(source) << source.error().message;
  EXPECT_TRUE(source->in_use());
  const auto held = source->read({});
  ASSERT_TRUE(held) << held.error().message;
  EXPECT_EQ(held->service->get("/n", {{"super", ""}})->data, "acknowledged");
}

}  // namespace
}  // namespace conclave::cli::source_test
