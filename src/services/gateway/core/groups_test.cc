// Clients in process groups, and what becomes of their members when sessions end (G6).
#include <optional>
#include <string>
#include <vector>

#include "group/record.h"
#include "services/gateway/core/testing/gateway.h"

namespace conclave::gateway::groups_test {
namespace {

class TestGroupStream final : public GroupStream {
 public:
  void send(api::GroupReply reply) override {
    if (reply.has_delivered()) delivered.push_back(reply.delivered().content());
    if (reply.has_delivered()) own = reply.delivered().own();
    if (reply.has_out()) dropped = reply.out().sent();
  }
  size_t unsent_bytes() const override { return 0; }
  void read_on() override {}
  void close(const Failure* why) override { closed = why == nullptr ? "in order" : why->message; }

  std::vector<std::string> delivered;
  uint64_t own = 0;
  uint64_t dropped = 0;
  std::optional<std::string> closed;
};

class GatewayGroups : public GatewayTest {
 protected:
  GatewayGroups() : GatewayTest({.sessions_max = 2}) {
    gateway->offer_groups(network_, "127.0.0.1", 0);
    begin(stream);
    join(member, "g");
  }
  ~GatewayGroups() override { gateway.reset(); }

  void join(TestGroupStream& on, const std::string& name, bool listens = false) {
    api::GroupRequest request;
    request.mutable_join()->set_session(stream.token);
    request.mutable_join()->set_group(name);
    request.mutable_join()->set_listens(listens);
    gateway->on_group_request(on, request);
    settle();
  }
  bool delivers() {
    api::GroupRequest request;
    request.mutable_multicast()->set_content("word");
    gateway->on_group_request(member, request);
    settle();
    return !member.closed && member.delivered == std::vector<std::string>{"word"};
  }
  size_t members() const { return group::parse_view(cell.contents("/groups/g").value()).value().members.size(); }
  // The client stays silent for longer than its timeout.
  void wait_for_timeout(bool has_cell) {
    for (int second = 0; second < 13; ++second) {
      if (has_cell) renew();
      executor.advance(Duration::seconds(1));
    }
  }

  TestGroupStream member;

 private:
  env::FakeNetwork network_;
};

TEST_F(GatewayGroups, AMemberOutlivesASessionThatExpires) {
  for (CellSessionRecord& record : cell_sessions) record.fake->expire();
  executor.advance(Duration::seconds(2));
  EXPECT_EQ(gateway->sessions(), 0U);
  EXPECT_TRUE(delivers());
}

TEST_F(GatewayGroups, AMemberOutlivesAClientThatGaveUpWaitingForALease) {
  wait_for_timeout(false);
  EXPECT_EQ(gateway->sessions(), 0U);
  EXPECT_TRUE(delivers());
}

TEST_F(GatewayGroups, TheGatewayLeavesForASilentClient) {
  EXPECT_EQ(members(), 1U);
  wait_for_timeout(true);
  EXPECT_EQ(member.closed, "no heartbeat from the client within the timeout");
  EXPECT_EQ(members(), 0U);
  EXPECT_TRUE(cell_sessions.back().ended);
}

TEST_F(GatewayGroups, AGatewayThatStopsLeavesItsGroups) {
  gateway->stop();
  EXPECT_TRUE(gateway->is_leaving_groups());
  executor.advance(Duration::millis(200));
  EXPECT_EQ(members(), 0U);
  EXPECT_FALSE(gateway->is_leaving_groups());
}

TEST_F(GatewayGroups, LeavingWaitsForTheCell) {
  chubby::Fake& session = *cell_sessions.back().fake;
  session.jeopardize();
  gateway->on_group_done(member);
  executor.advance(Duration::seconds(30));
  ASSERT_FALSE(cell_sessions.back().dropped);
  session.make_safe();
  executor.advance(Duration::millis(200));
  EXPECT_EQ(members(), 0U);
}

TEST_F(GatewayGroups, WhatAClientSendsBeforeItIsAMemberIsBounded) {
  TestGroupStream early;
  api::GroupRequest request;
  request.mutable_join()->set_session(stream.token);
  request.mutable_join()->set_group("h");
  gateway->on_group_request(early, request);
  request.mutable_multicast()->set_content(std::string(1'000'000, 'x'));
  for (int i = 0; i < 70; ++i) gateway->on_group_request(early, request);
  settle();
  EXPECT_EQ(early.dropped, 68U);
  EXPECT_EQ(early.delivered.size(), 2U);
  EXPECT_EQ(early.own, 70U);
  gateway->on_group_done(early);
}

TEST_F(GatewayGroups, AListenerThatSendsIsRefused) {
  TestGroupStream listener;
  join(listener, "g", true);
  api::GroupRequest request;
  request.mutable_multicast()->set_content("word");
  gateway->on_group_request(listener, request);
  EXPECT_THAT(listener.closed.value_or(""), testing::HasSubstr("only listens"));
  gateway->on_group_done(listener);
}

TEST_F(GatewayGroups, TheirNumberIsLimited) {
  TestGroupStream second, third;
  join(second, "h");
  join(third, "i");
  EXPECT_FALSE(second.closed);
  EXPECT_THAT(third.closed.value_or(""), testing::HasSubstr("--sessions"));
}

}  // namespace
}  // namespace conclave::gateway::groups_test
