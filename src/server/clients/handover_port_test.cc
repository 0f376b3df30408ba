#include "server/clients/handover_port.h"

#include <gtest/gtest.h>

#include "env/testing/fakes.h"
#include "replica/testing/fake_replica.h"

namespace conclave::server::handover_port_test {
namespace {

struct HandoverPortTest : ::testing::Test, replica::ReplicaObserver {
  HandoverPortTest() {
    port.add_observer(this);
    replica.is_serving = false;
    port.pause();
    port.submit({.identities = state::super_identities(), .body = state::SetDataRequest{.path = "/", .data = "x"}},
                [this](const replica::Reply& reply) { code = reply.outcome.code; });
  }
  void on_applied(const state::Applied&) override {}
  void on_state_replaced() override {}
  void on_serving_changed(bool serving) override { has_lost_clients |= !serving; }

  env::FakeClock clock;
  env::FakeExecutor executor{&clock};
  replica::FakeReplica member{&executor}, replica{&executor};
  HandoverPort port{executor, member};
  std::optional<state::Code> code;
  bool has_lost_clients = false;
};

TEST_F(HandoverPortTest, RequestsGoToTheMemberIfTheEnsembleContinues) {
  EXPECT_TRUE(member.requests.empty());
  port.resume();
  executor.advance(Duration::millis(1));
  EXPECT_EQ(member.requests.size(), 1u);
  EXPECT_EQ(code, state::Code::ok);
}

TEST_F(HandoverPortTest, RequestsWaitUntilTheCellServes) {
  port.detach();
  port.attach(replica);
  executor.advance(HandoverPort::kGapMax / 2);
  EXPECT_TRUE(port.serving() && replica.requests.empty());
  replica.set_serving(true);
  executor.advance(HandoverPort::kGapMax);
  EXPECT_EQ(code, state::Code::ok);
  EXPECT_TRUE(member.requests.empty() && !has_lost_clients);
}

TEST_F(HandoverPortTest, ClientsLeaveIfTheCellDoesNotServe) {
  port.detach();
  port.attach(replica);
  executor.advance(HandoverPort::kGapMax);
  EXPECT_EQ(code, state::Code::connection_loss);
  EXPECT_TRUE(has_lost_clients && !port.serving() && replica.requests.empty());
}

}  // namespace
}  // namespace conclave::server::handover_port_test
