#include "os/network/newcomers.h"

#include <gtest/gtest.h>
#include <vector>

#include "base/log.h"
#include "os/network/network.h"
#include "os/testing/world.h"

namespace conclave::os::newcomers_test {
namespace {

class One final : public Newcomer {
 public:
  void make_room() override { told = true; }
  bool told = false;
};

TEST(NewcomersTest, TheOldestMakesRoomFirstOfItsAddress) {
  std::vector<std::string> lines;
  log::set_sink([&](log::Level, std::string_view, std::string_view, log::Fields fields) {
    for (const log::Field& field : fields) {
      if (field.key == "address") lines.push_back(field.value);
    }
  });
  const Instant start = Clock().now();
  Newcomers newcomers({.in_all = 4, .per_address = 2}, "clients");
  One many[3], first, second, third;
  for (One& one : many) newcomers.enter("10.0.0.1", &one);
  EXPECT_TRUE(many[0].told);
  EXPECT_FALSE(many[1].told);
  const uint64_t number = newcomers.enter("10.0.0.2", &first);
  newcomers.enter("10.0.0.3", &second);
  EXPECT_FALSE(many[1].told) << "there is room for four";
  newcomers.enter("10.0.0.4", &third);
  EXPECT_TRUE(many[1].told);
  newcomers.leave(number);
  newcomers.leave(number);
  One last;
  newcomers.enter("10.0.0.2", &last);
  EXPECT_FALSE(many[2].told) << "somebody has left";
  EXPECT_EQ(newcomers.size(), 4u);
  EXPECT_EQ(newcomers.sent_away(), 2u);
  log::set_sink({});
  ASSERT_FALSE(lines.empty());
  EXPECT_EQ(lines.front(), "10.0.0.1");
  EXPECT_LE(std::ssize(lines), 1 + (Clock().now() - start).ms() / 1'000) << "one line a second";
}

TEST(NewcomersTest, AnIpv6NetworkCountsAsOneAddress) {
  Newcomers newcomers({.in_all = 100, .per_address = 2}, "clients");
  One many[3], neighbour;
  newcomers.enter("2001:db8:1:2::1", &many[0]);
  newcomers.enter("2001:db8:1:3::1", &neighbour);
  newcomers.enter("2001:db8:1:2::2", &many[1]);
  EXPECT_FALSE(many[0].told);
  newcomers.enter("2001:db8:1:2:ffff::3", &many[2]);
  EXPECT_TRUE(many[0].told);
  EXPECT_FALSE(neighbour.told);
}

class Silent final : public env::StreamHandler {
 public:
  void on_data(BytesView) override { stream->keep(); }
  void on_closed(const Error& reason) override { closed = reason; }
  std::unique_ptr<env::Stream> stream;
  std::optional<Error> closed;
};

class NewcomersOfANetworkTest : public testing::Test {
 protected:
  void connect() {
    const size_t before = servers_.size();
    network_.connect(listener_->local(), kHangTimeout, [&](auto stream) {
      ASSERT_TRUE(stream.has_value());
      clients_.push_back(std::make_unique<Silent>());
      clients_.back()->stream = std::move(*stream);
      clients_.back()->stream->set_handler(clients_.back().get());
    });
    ASSERT_TRUE(run_until(loop_, [&] { return servers_.size() > before && clients_.size() > before; }));
  }
  bool closed(size_t client) {
    run_until(loop_, [&] { return clients_[client]->closed.has_value(); });
    return clients_[client]->closed.has_value();
  }

  Loop loop_;
  Network network_{loop_};
  std::vector<std::unique_ptr<Silent>> servers_, clients_;
  std::unique_ptr<env::Listener> listener_;
};

TEST_F(NewcomersOfANetworkTest, WhoHasSpokenStays) {
  network_.limit_newcomers({.in_all = 2, .per_address = 2});
  listener_ = network_
                  .listen({.host = "127.0.0.1", .port = 0},
                          [this](std::unique_ptr<env::Stream> stream) {
                            servers_.push_back(std::make_unique<Silent>());
                            servers_.back()->stream = std::move(stream);
                            servers_.back()->stream->set_handler(servers_.back().get());
                          })
                  .value();
  connect();
  clients_[0]->stream->write("hello");
  ASSERT_TRUE(run_until(loop_, [&] { return network_.newcomers()->size() == 0; }));
  connect();
  connect();
  // The second waits for us, and then it is we who wait anew.
  servers_[1]->stream->pause_reading();
  servers_[1]->stream->resume_reading();
  connect();
  EXPECT_TRUE(closed(2));
  EXPECT_EQ(servers_[2]->closed->kind, ErrorKind::limit);
  for (const size_t client : {0u, 1u, 3u}) EXPECT_FALSE(clients_[client]->closed.has_value()) << client;
  servers_[1].reset();
  EXPECT_EQ(network_.newcomers()->size(), 1u);
}

}  // namespace
}  // namespace conclave::os::newcomers_test
