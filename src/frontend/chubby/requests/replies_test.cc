#include "frontend/chubby/requests/replies.h"

#include <gtest/gtest.h>
#include <vector>

#include "env/testing/fakes.h"

namespace conclave::frontend::chubby::replies_test {

const SessionId kSession(7);

class Link final : public ClientLink {
 public:
  std::string peer() const override { return "somewhere"; }
  void send(Bytes frame) override { frames.push_back(std::move(frame)); }
  size_t frame_bytes_max() const override { return 100; }
  void finish() override {}
  void fail(std::string_view) override {}

  std::vector<Bytes> frames;
};

class RepliesTest : public testing::Test {
 protected:
  bool expect(uint64_t number, bool waits = false) {
    wire::Call call;
    call.set_number(number);
    if (waits) call.mutable_await_lock();
    return replies.expect(kSession, call);
  }

  Limits limits{.calls_max = 1, .handles_max = 2};
  Link first, second;
  Sessions sessions{{kSession, {.lease = {}, .identities = {}, .link = &first}}};
  env::FakeClock clock;
  metrics::CallTable counts = new_call_table();
  Replies replies{clock, sessions, limits, counts};
};

TEST_F(RepliesTest, A1_ACallIsAnsweredOnceWhereItsClientIsThen) {
  expect(1);
  EXPECT_TRUE(replies.is_expected(kSession, 1));
  sessions.at(kSession).link = &second;
  replies.answer(kSession, 1, wire::OK);
  replies.answer(kSession, 1, wire::BUSY);
  EXPECT_FALSE(replies.is_expected(kSession, 1));
  EXPECT_EQ(first.frames.size(), 0u);
  EXPECT_EQ(second.frames.size(), 1u);
}

TEST_F(RepliesTest, A1_NobodyIsAnsweredWhenTheSessionHasEnded) {
  expect(1);
  sessions.clear();
  replies.session_ended(kSession);
  replies.answer(kSession, 1, wire::OK);
  EXPECT_EQ(first.frames.size(), 0u);
  EXPECT_EQ(replies.size(), 0u);
}

TEST_F(RepliesTest, EachCallIsCountedOnceWithItsDuration) {
  expect(1, /*waits=*/true);
  expect(2, /*waits=*/true);
  env::FakeExecutor(&clock).advance(Duration::seconds(3));
  replies.answer(kSession, 1, wire::BUSY);
  replies.answer(kSession, 1, wire::BUSY);
  replies.session_ended(kSession);
  const size_t method = counts.methods().index_of(wire::Call::kAwaitLock);
  EXPECT_EQ(counts.count(method, counts.results().index_of(wire::BUSY)), 1u);
  EXPECT_EQ(counts.count(method, counts.results().index_of(wire::CANCELLED)), 1u);
  EXPECT_EQ(counts.times(method).sum_seconds(), 6);
}

TEST_F(RepliesTest, EveryMethodAndCodeHasALabel) {
  EXPECT_EQ(static_cast<int>(counts.methods().other()), wire::Call::descriptor()->oneof_decl(0)->field_count());
  EXPECT_EQ(static_cast<int>(counts.results().other()), wire::Code_descriptor()->value_count());
}

TEST_F(RepliesTest, WaitsForLocksAreCountedApart) {
  EXPECT_TRUE(expect(1));
  EXPECT_FALSE(expect(2));
  EXPECT_TRUE(expect(3, /*waits=*/true));
  EXPECT_TRUE(expect(4, /*waits=*/true));
  EXPECT_FALSE(expect(5, /*waits=*/true));
  EXPECT_EQ(replies.size(), 5u) << "those that are too many get an answer too";
}

TEST_F(RepliesTest, AnAnswerThatIsTooLongForTheClientIsRefused) {
  expect(1);
  Bytes frame(1000, 'x');
  replies.answer(kSession, 1, std::span(&frame, 1));
  ASSERT_EQ(first.frames.size(), 1u);
  EXPECT_LE(first.frames[0].size(), 200u);
}

}  // namespace conclave::frontend::chubby::replies_test
