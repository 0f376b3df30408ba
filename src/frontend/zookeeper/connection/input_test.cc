#include "frontend/zookeeper/connection/input.h"

#include <gtest/gtest.h>

#include "env/testing/fakes.h"

namespace conclave::frontend::zookeeper::input_test {
namespace {

Bytes frames(BytesView letters) {
  Bytes out;
  for (const char letter : letters) out += Bytes("\0\0\0\1", 4) + letter;
  return out;
}

class InputTest : public testing::Test {
 protected:
  Input::Taken take(BytesView frame) {
    if (frame == refused) return Input::Taken::not_yet;
    handled += frame;
    return frame == last ? Input::Taken::wants_no_more : Input::Taken::wants_more;
  }
  void feed(BytesView bytes) {
    input.handle(now, [&] { EXPECT_TRUE(input.feed(bytes, [this](BytesView frame) { return take(frame); })); });
  }
  void resume() {
    const auto one = [this](BytesView frame) { return take(frame); };
    input.handle(now, [&] { EXPECT_TRUE(input.resume(one, one)); });
  }

  std::shared_ptr<env::Pipe> pipe = std::make_shared<env::Pipe>();
  env::FakeStream stream{pipe, {}};
  Input input{stream, 100};
  Instant now{1};
  Bytes handled, refused, last;
};

TEST_F(InputTest, C8_FramesThatWereHeldBackAreHandledOnceAndInOrder) {
  refused = "b";
  last = "c";
  feed(frames("abc"));
  feed(frames("d"));
  resume();
  EXPECT_EQ(handled, "a");
  refused.clear();
  resume();
  EXPECT_EQ(handled, "abc");
  resume();
  EXPECT_EQ(handled, "abcd");
  EXPECT_FALSE(input.is_held());
}

TEST_F(InputTest, C9_APartialFrameHasADeadlineOnlyWhileTheStreamIsRead) {
  const Duration timeout = Duration::seconds(1);
  feed(frames("a").substr(0, 4));
  EXPECT_TRUE(input.set_paused(false));
  EXPECT_TRUE(input.has_timed_out(now + timeout, timeout));
  EXPECT_FALSE(input.set_paused(true));
  EXPECT_TRUE(pipe->paused);
  EXPECT_FALSE(input.has_timed_out(now + timeout, timeout));
}

}  // namespace
}  // namespace conclave::frontend::zookeeper::input_test
