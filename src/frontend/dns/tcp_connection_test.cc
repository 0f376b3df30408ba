#include "frontend/dns/tcp_connection.h"

#include "frontend/dns/testing/fake_cell.h"

namespace conclave::frontend::dns::tcp_connection_test {
namespace {

using testing::ElementsAre;

TEST_F(ServerTest, AnIdleConnectionMakesRoomForANewOne) {
  server.reset();
  options.connections_max = 2;
  serve(service);
  const auto is_answered = [](TestConnection& connection) {
    if (connection.open()) connection.ask({.name = "example.com"});
    return connection.answer().has_value();
  };
  TestConnection first(world);
  TestConnection second(world);
  ASSERT_TRUE(is_answered(second) && is_answered(first));
  TestConnection third(world);
  EXPECT_TRUE(is_answered(third));
  EXPECT_TRUE(is_answered(first));
  EXPECT_FALSE(second.open());
}

TEST_F(ServerTest, CH_96_ManyQueriesOnOneConnection) {
  put("/dns/web", "A 10.0.0.1");
  TestConnection connection(world);
  Bytes all;
  for (uint16_t id = 0; id < 100; ++id) {
    const Bytes query = bytes_of({.name = "web.example.com", .id = id});
    append_u16(static_cast<uint16_t>(query.size()), &all);
    all += query;
  }
  for (const char c : all.substr(0, 50)) {
    connection.send(BytesView(&c, 1));
    world.run_for(Duration::millis(1));
  }
  connection.send(all.substr(50));
  const Instant sent = world.now();
  for (uint16_t id = 0; id < 100; ++id) {
    const auto answer = connection.answer();
    ASSERT_TRUE(answer) << id;
    EXPECT_EQ(answer->id, id);
    EXPECT_EQ(answer->answers.size(), 1u);
  }
  EXPECT_LT(world.now() - sent, Duration::millis(20)) << "reading goes on as soon as some are answered";
  connection.send(Bytes("\0\3abc", 5));
  connection.ask({.name = "web.example.com"});
  EXPECT_TRUE(connection.answer()) << "behind nonsense";
}

TEST_F(ServerTest, CH_96_ConnectionsEndWhenTheyAreNotUsed) {
  TestConnection used(world);
  TestConnection silent(world);
  silent.send("\1");
  world.run_for(Duration::seconds(6));
  silent.send("\1");
  used.ask({.name = "example.com"});
  EXPECT_TRUE(used.answer());
  EXPECT_TRUE(silent.open());
  world.run_for(Duration::seconds(6));
  EXPECT_FALSE(silent.open()) << "bytes that make no query are no use";
  EXPECT_TRUE(used.open());
}

// More than are taken at a time, and half of one that never comes.
TEST_F(ServerTest, CH_96_WhoHasAskedAllStillGetsTheAnswers) {
  put("/dns/web", "A 10.0.0.1");
  TestConnection connection(world);
  service.jeopardize();
  const size_t questions = 2 * TcpConnection::kUnansweredMax + 1;
  for (size_t i = 0; i < questions; ++i) connection.ask({.name = "web.example.com"});
  connection.send("\1");
  connection.end_data();
  world.run_for(Duration::seconds(1));
  EXPECT_TRUE(connection.open());
  service.make_safe();
  for (size_t i = 0; i < questions; ++i) ASSERT_TRUE(connection.answer()) << i;
  world.run_for(Duration::millis(100));
  EXPECT_FALSE(connection.open());
}

TEST_F(ServerTest, CH_96_ConnectionsAreBounded) {
  server.reset();
  options.connections_max = 1;
  serve(service);
  for (uint64_t time = 1; time <= 3; ++time) {
    TestConnection first(world);
    TestConnection second(world);
    world.run_for(Duration::seconds(1));
    ASSERT_TRUE(first.open());
    EXPECT_FALSE(second.open());
    EXPECT_EQ(server->figures().connections_refused, time);
    first.end_data();
    world.run_for(Duration::seconds(1));
  }
}

}  // namespace
}  // namespace conclave::frontend::dns::tcp_connection_test
