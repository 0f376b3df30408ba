#include "client/zookeeper/four_letter.h"

#include <gtest/gtest.h>
#include <optional>

#include "client/zookeeper/testing/network.h"

namespace conclave::client {
namespace {

class FourLetter : public testing::Test {
 protected:
  FourLetter() {
    ask_four_letter_word(loop, network, {"a", 1}, "srvr", Duration::millis(500),
                         [this](Result<std::string> r) { answer = std::move(r); });
  }
  env::FakeClock clock;
  env::FakeExecutor loop{&clock};
  DialledNetwork network{loop};
  std::optional<Result<std::string>> answer;
};

TEST_F(FourLetter, AnswerIsWhatCameBeforeTheClose) {
  const auto server = network.accept();
  EXPECT_EQ(server->received, "srvr");
  server->handler->on_data("Mode: ");
  server->handler->on_data("leader\n");
  EXPECT_FALSE(answer);
  network.close(*server, "end of stream");
  loop.run();
  EXPECT_EQ(answer->value(), "Mode: leader\n");
  EXPECT_TRUE(server->closed);
  loop.advance(Duration::millis(500));
  EXPECT_EQ(answer->value(), "Mode: leader\n") << "the time-out is over, too";
}

TEST_F(FourLetter, Refused) {
  network.refuse("connection refused");
  EXPECT_EQ(answer->error().message, "connection refused");
}

TEST_F(FourLetter, Silent) {
  const auto server = network.accept();
  loop.advance(Duration::millis(500));
  EXPECT_EQ(answer->error().kind, ErrorKind::timed_out);
  EXPECT_TRUE(server->closed);
}

TEST_F(FourLetter, ConnectedTooLate) {
  loop.advance(Duration::millis(500));
  EXPECT_EQ(answer->error().kind, ErrorKind::timed_out);
  EXPECT_TRUE(network.accept()->closed);
}

TEST_F(FourLetter, ClosedAtOnce) {
  network.close(*network.accept(), "end of stream");
  loop.run();
  EXPECT_EQ(answer->error().message, "the connection was closed without an answer: end of stream");
}

TEST_F(FourLetter, EndlessAnswerIsCutOff) {
  const auto server = network.accept();
  const std::string chunk(8 << 20, 'x');
  for (int i = 0; i < 9 && !answer; ++i) {
    server->handler->on_data(chunk);
    loop.run();
  }
  EXPECT_EQ(answer->error().kind, ErrorKind::limit);
}

}  // namespace
}  // namespace conclave::client
