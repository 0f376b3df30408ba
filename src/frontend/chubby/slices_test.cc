// Work that grows with the number of sessions, handles or names is spread over turns of the loop.
#include <algorithm>
#include <functional>

#include "frontend/chubby/testing/world.h"

namespace conclave::frontend::chubby::slices_test {

using testing::ElementsAre;

class SlicesTest : public ChubbyTest {
 protected:
  static constexpr size_t kMany = 300;

  SlicesTest() { lead(); }

  // Runs the loop in short slices until it is idle. Returns the largest change of `count` in one step.
  size_t most_in_a_turn(const std::function<void()>& cause, const std::function<size_t()>& count) {
    executor.jobs().set_slice(Duration::micros(10));
    size_t most = 0;
    const auto measure = [&](const auto& step) {
      const size_t before = count();
      const bool goes_on = step();
      most = std::max(most, std::max(before, count()) - std::min(before, count()));
      return goes_on;
    };
    measure([&] { return cause(), true; });
    while (measure([&] { return executor.run_turn(); })) continue;
    executor.jobs().set_slice(env::Jobs::kSlice);
    return most;
  }
  void connect_many() {
    while (clients.size() < kMany) clients.push_back(client());
  }
  std::function<size_t()> messages() {
    return [this] {
      size_t sum = 0;
      for (TestClient& one : clients) sum += one.pipe().writes;
      return sum;
    };
  }
  std::function<size_t()> figure(size_t MasterFigures::* which) {
    return [this, which] { return server->figures().master.*which; };
  }

  std::vector<TestClient> clients;
};

TEST_F(SlicesTest, AChangeThatManyHaveCachedInvalidatesThemInSlices) {
  TestClient writer = client();
  writer.make(1, "/f");
  connect_many();
  for (TestClient& one : clients) one.open(1, "/f");
  uint64_t set = 0;
  const auto ask = [&] { set = writer.ask(TestClient::set_call(1, "new"), /*run=*/false); };
  EXPECT_LT(most_in_a_turn(ask, [&] { return messages()() + server->figures().master.notices; }), kMany / 3);
  writer.heed();
  for (TestClient& one : clients) {
    EXPECT_EQ(contents("/f"), "");
    EXPECT_THAT(one.told(), ElementsAre("invalidate /f"));
    one.keep_alive();
  }
  EXPECT_EQ(writer.code(set), wire::OK);
}

TEST_F(SlicesTest, EventsReachManySubscribersInSlicesAndSpareLaterHandles) {
  make_by_zookeeper("/z");
  connect_many();
  for (TestClient& one : clients) one.make(1, "/z", "", wire::EVENT_CONTENT_CHANGED);
  TestClient late = client();
  const auto replace = [&] {
    replica.apply(state::DeleteRequest{.path = "/z"});
    replica.apply(state::CreateRequest{.path = "/z", .data = {}, .acl = {{31, "world", "anyone"}}});
    late.ask(TestClient::open_call(1, "/z"), /*run=*/false);
  };
  EXPECT_LT(most_in_a_turn(replace, figure(&MasterFigures::notices)), kMany / 3);
  for (TestClient& one : clients) EXPECT_THAT(one.told(), ElementsAre("1 handle-invalid"));
  EXPECT_EQ(late.get(1).code(), wire::OK);
}

TEST_F(SlicesTest, AFailOverDismissesClientsAndTakesOverSessionsInSlices) {
  connect_many();
  EXPECT_LT(most_in_a_turn([&] { replica.end_mastership(); }, messages()), kMany / 3);
  for (TestClient& one : clients) EXPECT_TRUE(one.elsewhere());
  const auto take_over = [&] {
    replica.begin_mastership(Epoch(3));
    replica.start_epoch();
    EXPECT_FALSE(server->master()->ready());
    replica.apply(state::CloseSessionRequest{.expired = true}, SessionId(clients.front().session));
    replica.apply(state::CloseSessionRequest{.expired = true}, SessionId(clients.back().session));
  };
  EXPECT_LT(most_in_a_turn(take_over, figure(&MasterFigures::sessions)), kMany / 2);
  EXPECT_EQ(server->figures().master.fail_overs_pending, kMany - 2);
}

TEST_F(SlicesTest, ManyHandlesAreReopenedAndClosedInSlices) {
  TestClient one = client();
  wire::Call reopen;
  for (uint64_t n = 1; n <= kMany; ++n) {
    *reopen.mutable_reopen()->add_handles() = one.make(n, fmt::format("/f{}", n)).opened().handle();
  }
  fail_over();
  TestClient back = come_back(one);
  uint64_t read = 0;
  const auto present = [&] {
    back.ask(reopen, /*run=*/false);
    read = back.ask(TestClient::get_call(kMany), /*run=*/false);
  };
  EXPECT_LT(most_in_a_turn(present, figure(&MasterFigures::handles)), kMany / 3);
  EXPECT_EQ(back.code(read), wire::OK);
  for (uint64_t n = 1; n <= kMany; ++n) back.get(n);
  const auto end = [&] { replica.apply(state::CloseSessionRequest{.expired = true}, SessionId(back.session)); };
  const auto entries = [&] { return server->figures().master.handles + server->figures().master.cached_names; };
  EXPECT_LT(most_in_a_turn(end, entries), kMany / 2);
  EXPECT_EQ(entries(), 0u);
}

TEST_F(SlicesTest, ABurstOfCallsIsReadAndAnsweredInSlices) {
  clients.push_back(client());
  TestClient& one = clients.front();
  one.make(1, "/f");
  const auto burst = [&] {
    for (int n = 0; n < 200; ++n) one.ask(TestClient::get_call(1), /*run=*/false);
  };
  EXPECT_LT(most_in_a_turn(burst, figure(&MasterFigures::calls)), 70u);
  EXPECT_EQ(one.unread(), 200u);
}

TEST_F(SlicesTest, ManyHoldersAreToldOfConflictsInSlices) {
  make_by_zookeeper("/z");
  connect_many();
  for (TestClient& one : clients) {
    one.make(1, "/z", "", wire::EVENT_LOCK_CONFLICT);
    ASSERT_EQ(one.acquire(1, /*shared=*/true).code(), wire::OK);
  }
  TestClient writer = client();
  for (uint64_t handle = 1; handle <= 20; ++handle) writer.open(handle, "/z");
  const auto wait = [&] {
    for (uint64_t handle = 1; handle <= 20; ++handle) writer.ask(TestClient::await_call(handle), /*run=*/false);
  };
  EXPECT_LT(most_in_a_turn(wait, figure(&MasterFigures::notices)), kMany / 3);
  EXPECT_EQ(server->figures().master.notices, 2 * kMany);
  for (TestClient& one : clients) EXPECT_THAT(one.told(), testing::Contains("1 lock-conflict"));
}

TEST_F(SlicesTest, AKeepAliveOvertakesABacklogOfReads) {
  connect_many();
  for (TestClient& one : clients) one.make(1, "/f");
  TestClient late = connect();
  late.hello();
  ASSERT_TRUE(late.welcomed());
  executor.jobs().set_slice(Duration::micros(10));
  for (TestClient& one : clients) {
    for (int n = 0; n < 10; ++n) one.ask(TestClient::get_call(1), /*run=*/false);
  }
  wire::ClientMessage message;
  message.mutable_keep_alive()->set_number(1);
  message.mutable_keep_alive()->set_epoch(late.epoch);
  late.send(message, /*run=*/false);
  for (int turn = 0; turn < 5; ++turn) executor.run_turn();
  EXPECT_TRUE(late.lease());
  EXPECT_GT(server->figures().master.calls, kMany / 2);
}

TEST_F(SlicesTest, AShortListingOvertakesALongOneThatLeavesOutLaterNames) {
  TestClient one = client();
  one.make_directory(1, "/long");
  one.make_directory(2, "/short");
  const auto create = [&](const std::string& path) {
    replica.apply(state::CreateRequest{.path = path, .data = {}, .acl = {{31, "world", "anyone"}}});
  };
  for (int n = 0; n < 5000; ++n) create(fmt::format("/long/{}", n));
  const uint64_t first = one.ask(TestClient::list_call(1), /*run=*/false);
  const uint64_t second = one.ask(TestClient::list_call(2), /*run=*/false);
  while (!one.reply(second)) ASSERT_TRUE(executor.run_turn());
  EXPECT_FALSE(one.reply(first));
  create("/long/later");
  executor.run();
  EXPECT_EQ(one.reply(first).value().directory().entries_size(), 5000);
}

}  // namespace conclave::frontend::chubby::slices_test
