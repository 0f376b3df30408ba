// KeepAlives by themselves, with a connection and datagrams that are fakes.
#include "client/chubby/session/keep_alives.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <initializer_list>

#include "env/testing/fakes.h"

namespace conclave::chubby {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr Duration kLease = Duration::seconds(12);

class KeepAlivesTest : public testing::Test, protected KeepAlivesUser {
 protected:
  void check_time() override {}
  void on_lease() override { ++leases; }
  void on_notice(const wire::Notice& notice) override { log.push_back(fmt::format("notice {}", notice.sequence())); }
  void pump() override {}
  void on_lost(const std::string& reason, bool broken_protocol) override {
    log.push_back(fmt::format("{}{}", broken_protocol ? "violation: " : "", reason));
    keep_alives.stop();
  }

  void start() { keep_alives.start(link, SessionId(77), "password", 5, kLease); }
  // The KeepAlives that were sent since the last look.
  std::vector<wire::KeepAlive> asked() {
    std::vector<wire::KeepAlive> out;
    EXPECT_TRUE(FrameReader(wire::kClientFrameBytesMax).feed(std::exchange(pipe->received, {}), [&](BytesView frame) {
      out.push_back(wire::decode_client_message(frame).value().keep_alive());
      return true;
    }));
    return out;
  }
  bool answer(uint64_t number, std::initializer_list<uint64_t> notices = {}) {
    wire::KeepAliveReply out;
    out.set_number(number);
    out.set_held_us(static_cast<uint64_t>(held.us));
    out.set_lease_us(static_cast<uint64_t>(kLease.us));
    for (const uint64_t notice : notices) out.add_notices()->set_sequence(notice);
    return keep_alives.on_answer(out);
  }

  env::FakeClock clock;
  env::FakeExecutor executor{&clock};
  env::FakeNetwork network;
  Options options;
  Figures figures;
  std::shared_ptr<env::Pipe> pipe = std::make_shared<env::Pipe>();
  Link link{nullptr, std::make_unique<env::FakeStream>(pipe, env::Address{"1.2.3.4", 5}), figures};
  Duration held;  // by the master, until it answers
  int leases = 0;
  std::vector<std::string> log;
  KeepAlives keep_alives{clock, executor, network, options, *this, figures};
};

TEST_F(KeepAlivesTest, K1_ANoticeIsActedOnOnceBeforeItIsAcknowledged) {
  start();
  EXPECT_TRUE(answer(1, {1, 2}));
  EXPECT_TRUE(answer(2, {2, 3}));
  const auto sent = asked();
  ASSERT_EQ(sent.size(), 3u);
  EXPECT_EQ(sent[0].acknowledged(), 0u);
  EXPECT_EQ(sent[1].acknowledged(), 2u);
  EXPECT_EQ(sent[2].acknowledged(), 3u);
  EXPECT_FALSE(answer(3, {5}));
  EXPECT_THAT(log, ElementsAre("notice 1", "notice 2", "notice 3",
                               "violation: notification 5 from the master arrived out of order, after notification 3"));
}

TEST_F(KeepAlivesTest, K2_OneWaitsAtATimeAndNotForEver) {
  start();
  EXPECT_EQ(leases, 1) << "a session begins with one";
  held = kLease * 2 / 3;
  executor.advance(held);
  EXPECT_EQ(asked().size(), 1u);
  EXPECT_TRUE(answer(1));
  EXPECT_EQ(asked().size(), 1u);
  EXPECT_EQ(leases, 2);
  executor.advance(kLease * 3 / 4 - Duration::millis(1));
  EXPECT_THAT(log, IsEmpty());
  executor.advance(Duration::millis(1));
  EXPECT_THAT(log, ElementsAre("no answer to a KeepAlive"));
  EXPECT_FALSE(keep_alives.running());
  EXPECT_TRUE(keep_alives.lease().runs(clock.now())) << "there is time to find another connection";
}

TEST_F(KeepAlivesTest, K2_DatagramsAskWithoutAConnectionUntilTheSessionIsOver) {
  start();
  keep_alives.stop();
  executor.advance(kLease / 2);
  EXPECT_THAT(network.datagrams, IsEmpty());
  executor.advance(kLease / 2);
  EXPECT_GT(network.datagrams.size(), 4u);
  keep_alives.reset();
  network.datagrams.clear();
  executor.advance(kLease);
  EXPECT_THAT(network.datagrams, IsEmpty());
}

}  // namespace
}  // namespace conclave::chubby
