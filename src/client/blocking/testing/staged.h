// For tests of timeouts: BlockingTest in virtual time, which passes only while all threads wait.
#pragma once

#include "client/blocking/testing/blocking.h"
#include "client/blocking/testing/stage.h"

namespace conclave::blocking {

// A base class, so that it is constructed before the clients and destroyed after them.
struct StagedWorld {
  sim::World world{1};
  Stage stage{world};
};

class StagedTest : protected StagedWorld, public BlockingTest {
 protected:
  StagedTest() : BlockingTest(stage.make_loop(world.client(0))) {}
  void settle() override { stage.sleep(Duration::millis(1)); }
};

}  // namespace conclave::blocking
