// A session that owns more than one transaction may hold: its end comes in parts, and is certain from the first one on.
// S3, B46.
#include <gtest/gtest.h>

#include "state/service/testing/loading.h"
#include "state/service/testing/support.h"

namespace conclave::state {
namespace {

using namespace testing;

// Of each deletion its path counts, and 64 bytes.
constexpr size_t kRoomForTwo = 130;

struct Closing : ::testing::Test {
  explicit Closing(size_t lag = 0) : cell(EvaluatorSettings{.closing_bytes_max = kRoomForTwo}, lag) {
    cell.open();
    cell.create("/d");
    for (const char* path : {"/d/a", "/d/b", "/d/c", "/d/e", "/d/f"}) cell.create(path, NodeKind::ephemeral);
  }

  bool closed() { return !cell.service.session(kClient); }
  Code resume() { return cell.client(ResumeSessionRequest{kPassword}).code; }

  Cell cell;
};

TEST_F(Closing, WhatIsTooMuchForOneTransactionGoesInSeveral) {
  std::vector<std::pair<NodeEventKind, std::string>> events;
  size_t transactions = 0;
  while (!closed()) {
    ASSERT_EQ(cell.client(CloseSessionRequest{}).code, Code::ok);
    ASSERT_LT(++transactions, 10u);
    for (const NodeEvent& event : cell.last_applied.events) events.emplace_back(event.kind, event.path);
    if (closed()) break;
    EXPECT_EQ(cell.last_transaction.origin, RequestTag()) << "nobody is answered before the end";
    EXPECT_EQ(cell.last_transaction.session, SessionId());
    EXPECT_EQ(cell.service.session(kClient)->owner, kNobody);
  }
  EXPECT_EQ(transactions, 3u);
  EXPECT_EQ(cell.last_transaction.origin, cell.origin);
  EXPECT_EQ(cell.last_applied.closed_sessions, std::vector<SessionId>{kClient});
  EXPECT_EQ(cell.service.ephemeral_count(), 0u);
  std::vector<std::pair<NodeEventKind, std::string>> expected;
  for (const char* path : {"/d/a", "/d/b", "/d/c", "/d/e", "/d/f"}) {
    expected.emplace_back(NodeEventKind::deleted, path);
    expected.emplace_back(NodeEventKind::children_changed, "/d");
  }
  EXPECT_EQ(events, expected) << "as if it had been one transaction";
}

TEST_F(Closing, ASessionThatHasLostAPartDoesNotComeBack) {
  cell.client(CloseSessionRequest{.expired = true});
  ASSERT_FALSE(closed());
  EXPECT_EQ(cell.create("/d/g", NodeKind::ephemeral), Code::session_moved);
  EXPECT_EQ(resume(), Code::session_expired);
  cell.next_epoch();
  EXPECT_EQ(resume(), Code::session_expired) << "the next master knows it from the log";
  Service loaded;
  ASSERT_TRUE(load(loaded, snapshot_of(*cell.service.begin_snapshot())));
  EXPECT_EQ(loaded.session(kClient)->owner, kNobody) << "and so does whoever begins with a snapshot";
  while (!closed()) ASSERT_EQ(cell.client(CloseSessionRequest{}).code, Code::ok) << "whoever asks";
}

struct ClosingWithLag : Closing {
  ClosingWithLag() : Closing(100) {}
};

TEST_F(ClosingWithLag, WhatIsProposedCountsAsWell) {
  cell.client(DeleteRequest{"/d/a"});
  cell.client(DeleteRequest{"/d/b"});
  for (int i = 0; i < 2; ++i) cell.client(CloseSessionRequest{});
  cell.apply_all();
  EXPECT_TRUE(closed());
  EXPECT_EQ(cell.service.ephemeral_count(), 0u);
}

TEST(ClosingLocks, ManyAreGivenUpInPartsAndKeepTheirDelays) {
  for (const bool expired : {false, true}) {
    Cell cell(EvaluatorSettings{.closing_bytes_max = 2000});
    cell.open();
    for (uint64_t n = 0; n < 30; ++n) {
      const std::string path = "/l" + std::to_string(n / 3);
      if (n % 3 == 0) cell.create(path);
      cell.client(AcquireLockRequest{.path = path, .handle = n, .exclusive = false, .delay_ms = n % 2 == 0 ? 0 : 100});
    }
    for (size_t left = 26; left < 30; left -= 4) {
      cell.client(CloseSessionRequest{.expired = expired});
      EXPECT_EQ(cell.service.locks_held(kClient).size(), left);
      EXPECT_TRUE(cell.last_applied.closed_sessions.empty());
      EXPECT_EQ(cell.service.session(kClient).value().owner, kNobody);
      EXPECT_EQ(cell.client(AcquireLockRequest{.path = "/l0", .handle = 99}).code, Code::session_moved);
    }
    cell.client(CloseSessionRequest{.expired = expired});
    EXPECT_EQ(cell.last_applied.closed_sessions, std::vector{kClient});
    EXPECT_TRUE(cell.service.locks_held(kClient).empty());
    EXPECT_EQ(cell.service.locks_lost().size(), expired ? 15U : 0U);
  }
}

// A new master does not know why a session is ending, and continues as if it had expired.
TEST(ClosingLocks, NoDelayAppliesOnceTheClientHasBegunToCloseTheSession) {
  Cell cell(EvaluatorSettings{.closing_bytes_max = 2000});
  cell.open();
  for (uint64_t n = 0; n < 30; ++n) {
    const std::string path = "/l" + std::to_string(n);
    cell.create(path);
    cell.client(AcquireLockRequest{.path = path, .handle = n, .delay_ms = 100});
  }
  cell.client(CloseSessionRequest{});
  ASSERT_FALSE(cell.service.locks_held(kClient).empty());
  while (cell.service.session(kClient)) cell.client(CloseSessionRequest{.expired = true});
  EXPECT_EQ(cell.service.locks_lost().size(), 0U);
}

// A master of an earlier release gives up all locks of a session at once, so these have to fit.
TEST(ClosingLocks, ASessionHoldsNoMoreLocksThanGoInOneTransaction) {
  Cell cell(EvaluatorSettings{.lock_bytes_max = 6});
  cell.open();
  for (const char* path : {"/l1", "/l2", "/l3"}) cell.create(path);
  const auto acquire = [&](const char* path) { return cell.client(AcquireLockRequest{.path = path}).code; };
  EXPECT_EQ(acquire("/l1"), Code::ok);
  EXPECT_EQ(acquire("/l2"), Code::ok);
  EXPECT_EQ(acquire("/l3"), Code::quota_exceeded);
  EXPECT_EQ(cell.client(ReleaseLockRequest{.path = "/l1"}).code, Code::ok);
  EXPECT_EQ(acquire("/l3"), Code::ok);
}

}  // namespace
}  // namespace conclave::state
