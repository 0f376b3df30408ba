// What a member wrote is there when it comes back, and nothing that was cut off.
#include "services/ensemble/core/apache_disk.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/world/world.h"
#include "wire/apache/log.h"
#include "wire/apache/testing/recordings.h"

namespace conclave::ensemble::apache_disk_test {
namespace {

using namespace wire::apache;

constexpr Epoch kOne(1), kTwo(2);

struct ApacheDiskTest : ::testing::Test {
  ApacheDiskTest() {
    const Bytes log = recording("f03-log.100000001") + Bytes(100, '\0');
    BytesView in = log;
    LogReader reader;
    for (auto item = reader.next(&in, true); std::holds_alternative<LogRecord>(*item); item = reader.next(&in, true)) {
      records.push_back({.zxid = Zxid(kOne, static_cast<uint32_t>(records.size() + 1)),
                         .transaction = std::make_shared<const Bytes>(std::get<LogRecord>(*item).transaction)});
    }
    auto made = std::make_shared<migrate::ApacheState>();
    const Bytes file = recording("f01-snapshot.0");
    in = file;
    SnapshotReader snapshot(SnapshotForm::file);
    for (auto item = snapshot.next(&in, true); !std::holds_alternative<SnapshotEnd>(*item);
         item = snapshot.next(&in, true)) {
      if (const auto* list = std::get_if<AclList>(&*item)) made->tree.add(*list);
      if (const auto* node = std::get_if<SnapshotNode>(&*item)) made->tree.add(*node);
    }
    empty = made;
    restart();
    load();  // as every member does first
  }
  void restart() { disk.emplace(env.journal_worker, env.snapshot_worker, env.files, env.journal_files); }
  void write(std::vector<DiskStep> steps) {
    bool durable = false;
    disk->write(std::move(steps), [&](const Result<>& written) {
      EXPECT_TRUE(written) << written.error().message;
      durable = true;
    });
    EXPECT_TRUE(world.run_until([&] { return durable; }, Duration::seconds(10)));
  }
  std::vector<DiskStep> steps(size_t from, size_t to) const {
    return {records.begin() + static_cast<std::ptrdiff_t>(from), records.begin() + static_cast<std::ptrdiff_t>(to)};
  }
  Stored load() {
    Stored out;
    bool loaded = false;
    disk->load([&](Result<Stored> stored) {
      EXPECT_TRUE(stored) << stored.error().message;
      if (stored) out = *std::move(stored);
      loaded = true;
    });
    EXPECT_TRUE(world.run_until([&] { return loaded; }, Duration::seconds(10)));
    return out;
  }

  sim::World world{1};
  env::World env = world.host(ReplicaId(1)).env();
  std::vector<Record> records;
  std::shared_ptr<const migrate::ApacheState> empty;
  std::optional<ApacheDisk> disk;
};

TEST_F(ApacheDiskTest, ANewDirectoryHasNothing) {
  const Stored stored = load();
  EXPECT_EQ(stored.state, nullptr);
  EXPECT_EQ(stored.accepted, Epoch());
}

TEST_F(ApacheDiskTest, WhatWasWrittenIsThereAgain) {
  ASSERT_EQ(records.size(), 24u);
  write({AcceptEpoch{kOne}, Replace{empty}, EnterEpoch{kOne}});
  write(steps(0, 10));
  restart();
  EXPECT_EQ(load().state->last_zxid, Zxid(kOne, 10));
  write(steps(10, 24));
  write({AcceptEpoch{kTwo}});
  restart();
  const Stored stored = load();
  EXPECT_EQ(stored.state->last_zxid, Zxid(kOne, 24));
  EXPECT_EQ(stored.state->strayed, Zxid());
  EXPECT_TRUE(stored.state->tree.nodes().contains("/L"));
  EXPECT_EQ(stored.accepted, kTwo);
  EXPECT_EQ(stored.current, kOne);
}

TEST_F(ApacheDiskTest, WhatIsCutOffStaysAway) {
  write({Replace{empty}});
  write(steps(0, 10));
  restart();
  write(steps(10, 20));
  for (const uint32_t kept : {15u, 10u, 4u}) {
    write({CutBehind{Zxid(kOne, kept)}});
    restart();
    EXPECT_EQ(load().state->last_zxid, Zxid(kOne, kept));
  }
  write(steps(4, 24));
  restart();
  EXPECT_EQ(load().state->last_zxid, Zxid(kOne, 24));
}

// Then a leader has to send its tree, as to any server that lost its disk.
TEST_F(ApacheDiskTest, WhatIsCutOffMayBeAll) {
  write({Replace{empty}});
  write(steps(0, 24));
  restart();
  const auto whole = load().state;
  write({Replace{whole}});
  write({CutBehind{Zxid(kOne, 4)}});
  EXPECT_EQ(load().state, nullptr);
  write({Replace{empty}});
  write(steps(0, 2));
  restart();
  EXPECT_EQ(load().state->last_zxid, Zxid(kOne, 2));
}

// The log is written before the epoch, and a crash may come between. ZooKeeper's server then looks for
// currentEpoch.tmp.
TEST_F(ApacheDiskTest, ALogMayBeAheadOfItsEpoch) {
  write({AcceptEpoch{kOne}, Replace{empty}, EnterEpoch{kOne}});
  EXPECT_FALSE(*env.files.exists("version-2/currentEpoch.tmp"));
  const Transaction nothing{
      .header = {.zxid = Zxid(kTwo, 1), .type = OpCode::error}, .body = Refusal{ErrorCode::ok}, .digest = {}};
  Bytes bytes;
  encode(nothing, &bytes);
  write({AcceptEpoch{kTwo}, Record{.zxid = Zxid(kTwo, 1), .transaction = std::make_shared<const Bytes>(bytes)}});
  EXPECT_TRUE(*env.files.exists("version-2/currentEpoch.tmp"));
  restart();
  EXPECT_EQ(load().current, kTwo);
  write({EnterEpoch{kTwo}});
  restart();
  EXPECT_EQ(load().current, kTwo);
}

TEST_F(ApacheDiskTest, TheStateOfAnyMomentCanBeRead) {
  write({Replace{empty}});
  write(steps(0, 24));
  for (const uint32_t number : {0u, 10u, 24u, 25u}) {
    std::optional<Result<Disk::State>> state;
    const Zxid until = number == 0 ? Zxid() : Zxid(kOne, number);
    disk->read(until, [&](Result<Disk::State> read) { state = std::move(read); });
    ASSERT_TRUE(world.run_until([&] { return state.has_value(); }, Duration::seconds(10)));
    ASSERT_EQ(state->has_value(), number < 25);
    if (number < 25) {
      EXPECT_EQ((**state)->last_zxid, until);
    }
  }
}

// Whoever comes to lead with this sends learners what they miss.
TEST_F(ApacheDiskTest, WhatItRemembersLeadsFromAnyPlaceToTheTree) {
  write({Replace{empty}});
  write(steps(0, 10));
  restart();
  const auto middle = load().state;
  for (const bool has_later_snapshot : {false, true}) {
    if (has_later_snapshot) write({Replace{middle}});
    write(steps(10, 24));
    restart();
    const Stored stored = load();
    ASSERT_NE(stored.state, nullptr);
    EXPECT_EQ(stored.recent.last(), stored.state->last_zxid);
    size_t passed = 0;
    for (uint32_t place = 0; place <= 24; ++place) {
      const Zxid zxid = place == 0 ? Zxid() : Zxid(kOne, place);
      if (!stored.recent.passed(zxid)) continue;
      ++passed;
      uint32_t last = place;
      stored.recent.for_each_after(zxid, [&](const Record& record) { EXPECT_EQ(record.zxid, Zxid(kOne, ++last)); });
      EXPECT_EQ(last, 24u) << "from " << place;
    }
    EXPECT_EQ(passed, has_later_snapshot ? 15u : 25u);
    if (!has_later_snapshot) write({CutBehind{Zxid(kOne, 10)}});
  }
}

TEST_F(ApacheDiskTest, WhatIsDamagedCountsAsLost) {
  write({AcceptEpoch{kOne}, Replace{empty}, EnterEpoch{kOne}});
  write(steps(0, 24));
  const auto log = env.files.open("version-2/log.100000001", env::Files::Open::read_write);
  ASSERT_TRUE(log && (*log)->write_at(100, "damage"));
  restart();
  const Stored stored = load();
  EXPECT_EQ(stored.state, nullptr);
  EXPECT_FALSE(stored.damage.empty());
  EXPECT_EQ(stored.accepted, kOne) << "what was promised holds";
  write({Replace{empty}});
  restart();
  EXPECT_EQ(load().state->last_zxid, Zxid()) << "and nothing of the old log";
}

// All servers lose their power at once: whoever has such a log goes on without the record, which nobody acknowledged.
TEST_F(ApacheDiskTest, WhatAPowerCutLeavesOfARecordIsCutOff) {
  write({AcceptEpoch{kOne}, Replace{empty}, EnterEpoch{kOne}});
  write(steps(0, 10));
  const Record large = {.zxid = Zxid(kOne, 11), .transaction = [] {
                          Bytes bytes;
                          encode(Transaction{.header = {.zxid = Zxid(kOne, 11), .type = OpCode::set_data},
                                             .body = SetData{.path = "/", .data = Bytes(3'000, 'x'), .version = 1},
                                             .digest = {}},
                                 &bytes);
                          return std::make_shared<const Bytes>(std::move(bytes));
                        }()};
  write({large});
  restart();
  EXPECT_EQ(load().state->last_zxid, Zxid(kOne, 11));
  const auto log = env.files.open("version-2/log.100000001", env::Files::Open::read_write);
  const Bytes content = (*log)->read_at(0, 64 << 10).value();
  const size_t sector = (content.find("xxxx") / 512 + 2) * 512;
  ASSERT_TRUE((*log)->write_at(sector, Bytes(512, '\0')));
  restart();
  const Stored stored = load();
  ASSERT_NE(stored.state, nullptr) << stored.damage;
  EXPECT_EQ(stored.state->last_zxid, Zxid(kOne, 10));
  EXPECT_EQ((*log)->read_at(0, 64 << 10)->find("xxxx"), Bytes::npos) << "ZooKeeper's server would not start with it";
  write({large});
  restart();
  EXPECT_EQ(load().state->last_zxid, Zxid(kOne, 11));
}

TEST_F(ApacheDiskTest, ATreeTakesThePlaceOfAll) {
  write({Replace{empty}});
  write(steps(0, 24));
  restart();
  const auto whole = load().state;
  write({Replace{empty}});
  write(steps(0, 3));
  restart();
  EXPECT_EQ(load().state->last_zxid, Zxid(kOne, 3));
  write({Replace{whole}});
  restart();
  const auto again = load().state;
  EXPECT_EQ(again->last_zxid, Zxid(kOne, 24));
  EXPECT_EQ(again->tree.sessions(), whole->tree.sessions());
  EXPECT_EQ(again->tree.nodes().size(), whole->tree.nodes().size());
}

}  // namespace
}  // namespace conclave::ensemble::apache_disk_test
