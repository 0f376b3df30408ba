#include "os/threads/mailbox.h"

#include <gtest/gtest.h>
#include <thread>

namespace conclave::os::threads::mailbox_test {
namespace {

struct SlowReceiver final : Receiver {
  void receive(const Message&, Batch&) override {
    ++received;
    std::this_thread::sleep_for(std::chrono::milliseconds(3));
  }
  void look_ahead(std::span<const Message>, const Batch&) const override {}

  int received = 0;
};

TEST(Mailbox, ShortMessagesOfClientsThatCauseMuchWorkTakeATurnEach) {
  Loop loop;
  SlowReceiver receiver;
  Mailbox mailbox(loop, loop, env::Priority::client, receiver);
  for (int i = 0; i < 5; ++i) mailbox.send(StreamId(), Kind());
  mailbox.flush();
  for (int turn = 1; turn <= 5; ++turn) {
    loop.post([&] { loop.stop(); });
    loop.run();
    EXPECT_EQ(receiver.received, turn);
  }
}

}  // namespace
}  // namespace conclave::os::threads::mailbox_test
