// Finding replicas and losing them again; whole sessions do so in session_test.cc.
#include "client/chubby/session/dialling.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/chubby/testing/replica.h"

namespace conclave::chubby {
namespace {

class DiallingTest : public testing::Test, protected DiallingUser {
 protected:
  void check_time() override {
    if (ends) dialling.stop();
  }
  void on_connected() override { ++connected; }
  void on_message(const wire::ServerMessage&, const wire::LongDirectory&) override {}
  void on_lost(const std::string& reason, bool) override { dialling.go_on(reason); }

  env::World env() { return world.client(1).env(); }

  sim::World world{1};
  ScriptedReplica one{world, 1};
  ScriptedReplica two{world, 2};
  Options options{.replicas = {one.address(), two.address()}};
  Random random{1};
  Figures figures;
  bool ends = false;
  int connected = 0;
  Dialling dialling{env().clock, env().executor, env().network, options, random, *this, figures};
};

TEST_F(DiallingTest, OneReplicaAfterTheOther) {
  dialling.start();
  ASSERT_TRUE(world.run_until([&] { return connected == 1; }, Duration::seconds(1)));
  const env::Address first = dialling.replica();
  EXPECT_EQ(dialling.link()->peer(), first);
  dialling.welcomed(ScriptedReplica::kLease);
  world.run_for(Duration::seconds(10));
  EXPECT_EQ(connected, 1);
  dialling.go_on("enough of it");
  EXPECT_EQ(dialling.link(), nullptr);
  EXPECT_EQ(dialling.last_failure(), env::to_string(first) + ": enough of it");
  ASSERT_TRUE(world.run_until([&] { return connected == 2; }, Duration::seconds(1)));
  EXPECT_NE(dialling.replica(), first);
}

TEST_F(DiallingTest, AllHaveRefusedWhenEachDidSoTheLastTime) {
  const auto after = [&](Refusal refusal) {
    dialling.go_on("why", refusal);
    return dialling.refusal();
  };
  EXPECT_EQ(after(Refusal::closed), Refusal::none) << "one of two";
  EXPECT_EQ(after(Refusal::for_good), Refusal::closed);
  EXPECT_EQ(after(Refusal::for_good), Refusal::for_good);
  EXPECT_EQ(after(Refusal::none), Refusal::none) << "nobody listens there: it may be about to start";
}

TEST_F(DiallingTest, WhatComesAfterItsEndIsDropped) {
  dialling.start();
  ASSERT_TRUE(world.run_until([&] { return one.connections + two.connections == 1; }, Duration::seconds(1)));
  ends = true;  // before the client hears that it is connected
  world.run_for(Duration::seconds(10));
  EXPECT_EQ(connected, 0);
  EXPECT_EQ(one.connections + two.connections, 1u);
}

}  // namespace
}  // namespace conclave::chubby
