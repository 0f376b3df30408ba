// Groups on the loopback device, over a cell in memory.
#include "client/blocking/group/group.h"

#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "client/blocking/group/testing/notes.h"
#include "client/blocking/testing/blocking.h"
#include "os/testing/emulator.h"
#include "os/testing/free_port.h"

namespace conclave::group {
namespace {

// A group expels a member that is silent for half a second. These members read a clock that runs 20 times slower, so
// that a thread which the scheduler delays does not count as failed. lost_members_test.cc tests failures.
class LoopWithSlowClock final : public blocking::LoopHandle {
 public:
  const env::Clock& clock() const override { return slow_; }

 private:
  struct SlowClock final : env::Clock {
    Instant now() const override { return Instant{os::Clock().now().us / 20}; }
    int64_t wall_ms() const override { return os::Clock().wall_ms(); }
  };
  SlowClock slow_;
};

class GroupTest : public blocking::BlockingTest {
 protected:
  GroupTest() : BlockingTest(std::make_shared<LoopWithSlowClock>()) {}

  std::unique_ptr<Group> join(const std::string& name, Service& service) {
    auto group = Group::join(*a, "notes", service, {.name = name}, {.timeout = Duration::seconds(60)});
    EXPECT_TRUE(group) << group.error().message;
    return group ? *std::move(group) : nullptr;
  }
};

TEST_F(GroupTest, AllDeliverTheSame) {
  Notes one, two, three;
  const auto first = join("one", one);
  ASSERT_NE(first, nullptr);
  ASSERT_TRUE(first->multicast("before the others"));
  const auto second = join("two", two);
  ASSERT_NE(second, nullptr);
  const auto third = join("three", three);
  ASSERT_NE(third, nullptr);

  const std::vector<Group*> groups = {first.get(), second.get(), third.get()};
  std::vector<std::jthread> senders;
  senders.reserve(groups.size());
  for (Group* const group : groups) {
    senders.emplace_back([group] {
      for (int i = 0; i < 50; ++i) {
        const auto sent = group->multicast(std::to_string(i));
        ASSERT_TRUE(sent) << sent.error().message;
      }
    });
  }
  senders.clear();
  for (Group* const group : groups) ASSERT_TRUE(group->barrier());
  EXPECT_EQ(one.lines().size(), 151U);
  EXPECT_EQ(one.lines().front(), "1 one:before the others");
  EXPECT_EQ(one.lines(), two.lines());
  EXPECT_EQ(one.lines(), three.lines());
  EXPECT_EQ(three.view().members.size(), 3U);
}

TEST_F(GroupTest, WhoSendsDoesNotWaitForTheDelivery) {
  Notes one, two;
  const auto first = join("one", one);
  const auto second = join("two", two);
  ASSERT_NE(second, nullptr);
  const std::string content(1000, 'x');
  uint64_t last = 0;
  for (int i = 0; i < 10'000; ++i) {  // more than twice what may be under way
    const auto sent = second->send(content, {.order = static_cast<Order>(i % 4)});
    ASSERT_TRUE(sent) << sent.error().message;
    EXPECT_EQ(*sent, ++last);
  }
  ASSERT_TRUE(second->leave());
  EXPECT_EQ(two.lines().size(), 10'000U) << "what was sent before is delivered";
  ASSERT_TRUE(first->barrier());
  EXPECT_EQ(one.lines().size(), 10'000U);
  EXPECT_EQ(second->send("late").error().code, CallCode::left);
}

TEST_F(GroupTest, ListenersHearTheOrder) {
  Notes one, two;
  const auto first = join("one", one);
  const auto second = join("two", two);
  ASSERT_NE(second, nullptr);
  ASSERT_TRUE(first->multicast("before"));
  constexpr size_t kListeners = 20;  // some have another one as their parent
  std::vector<Notes> notes(kListeners);
  std::vector<std::unique_ptr<Group>> listeners;
  for (size_t i = 0; i < kListeners; ++i) {
    auto group =
        Group::join(*a, "notes", notes[i], {.name = "listener", .listens = true}, {.timeout = Duration::seconds(60)});
    ASSERT_TRUE(group) << group.error().message;
    listeners.push_back(*std::move(group));
    ASSERT_TRUE(second->multicast(std::to_string(i)));
  }
  EXPECT_EQ(listeners[0]->multicast("x").error().code, CallCode::bad_argument);
  // The member that most of them listen to goes.
  ASSERT_TRUE(second->leave());
  ASSERT_TRUE(first->multicast("after"));
  for (const Notes& heard : notes) {
    for (int tries = 0; tries < 12'000 && heard.lines().size() < one.lines().size(); ++tries) {
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    EXPECT_EQ(heard.lines(), one.lines());
  }
}

TEST_F(GroupTest, ListenersHearDatagramsToAll) {
  if (os::is_emulated()) GTEST_SKIP() << "qemu-user has no MCAST_JOIN_GROUP";
  const std::string address = "239.255.77.2:" + std::to_string(os::free_port(SOCK_DGRAM));
  const auto join_at = [&](Notes& notes, bool listens) {
    auto group =
        Group::join(*a, "notes", notes, {.listens = listens, .multicast = address}, {.timeout = Duration::seconds(60)});
    EXPECT_TRUE(group) << group.error().message;
    return group ? *std::move(group) : nullptr;
  };
  Notes one, two, three;
  const auto member = join_at(one, false);
  const auto first = join_at(two, true);
  const auto second = join_at(three, true);
  ASSERT_NE(second, nullptr);
  for (int i = 0; i < 300; ++i) ASSERT_TRUE(member->multicast(std::string(i % 100 == 0 ? 3000 : 10, 'x')));
  for (const Notes* heard : {&two, &three}) {
    for (int tries = 0; tries < 12'000 && heard->lines().size() < 300; ++tries) {
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    EXPECT_EQ(heard->lines(), one.lines());
  }
}

TEST_F(GroupTest, ErrorsSayWhat) {
  Notes notes;
  const auto code = [&](std::string_view name, const Options& options) {
    return Group::join(*a, name, notes, options).error().code;
  };
  EXPECT_EQ(code("/elsewhere/notes", {}), CallCode::bad_argument);
  EXPECT_EQ(code("a/b", {}), CallCode::bad_argument);
  EXPECT_EQ(code("notes", {.address = "7400"}), CallCode::bad_argument);
  EXPECT_EQ(code("notes", {.address = "192.0.2.1:0"}), CallCode::bad_argument) << "not an address of this machine";
  for (const char* everywhere : {"0.0.0.0:0", "[::]:0"}) {
    const auto joined = Group::join(*a, "notes", notes, {.address = everywhere});
    ASSERT_FALSE(joined) << "the others would dial themselves at " << everywhere;
    EXPECT_EQ(joined.error().code, CallCode::bad_argument);
  }
  const auto group = join("one", notes);
  ASSERT_NE(group, nullptr);
  EXPECT_EQ(group->multicast(std::string(Group::kMessageMax, 'x')).error().code, CallCode::bad_argument);
}

// What it hears it passes on, which must not wait for anything.
class Echo final : public Service {
 public:
  void deliver(const Message& message) override {
    if (message.content == "stop") return;
    waited_ = group->multicast("never").error().code;
    sent_ = group->send("stop").has_value();
  }
  void save(Sink& /*out*/) override {}
  void load(Source& /*in*/) override {}

  std::unique_ptr<Group> group;
  CallCode waited_ = CallCode::out;
  bool sent_ = false;
};

TEST_F(GroupTest, CallsOfTheServiceDoNotWait) {
  Echo echo;
  echo.group = join("one", echo);
  ASSERT_NE(echo.group, nullptr);
  ASSERT_TRUE(echo.group->multicast("go"));
  EXPECT_EQ(echo.waited_, CallCode::would_deadlock);
  EXPECT_TRUE(echo.sent_);
}

}  // namespace
}  // namespace conclave::group
