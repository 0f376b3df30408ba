// The contract of env::Stream within TLS, over the streams of the simulator.
#include "security/tls/stream.h"

#include <gtest/gtest.h>

#include "security/tls/testing/ends.h"

namespace conclave::tls::stream_test {
namespace {

class StreamTest : public EndsTest, public testing::WithParamInterface<const char*> {
 protected:
  // With the version of TLS that the test is for.
  void connect_both(NetworkSettings settings = {}) {
    Credentials server = server_credentials();
    server.versions = {GetParam()};
    listen(server, settings);
    connect(client_credentials());
  }
};

INSTANTIATE_TEST_SUITE_P(Versions, StreamTest, testing::Values("TLSv1.2", "TLSv1.3"),
                         [](const auto& version) { return version.index == 0 ? "Tls12" : "Tls13"; });

TEST_P(StreamTest, BytesOfAnyLengthComeWholeBothWays) {
  connect_both();
  client_.write("question");  // before the handshake is complete
  run();
  EXPECT_EQ(server_.text, "question");
  std::string answer;
  for (int i = 0; i < 300'000; ++i) answer += std::to_string(i);
  server_.write(Bytes(answer));
  server_.write("!");
  run(Duration::seconds(5));
  EXPECT_EQ(client_.text, answer + "!");
  EXPECT_EQ(client_.stream->unsent_bytes(), 0u);
  EXPECT_EQ(server_.stream->unsent_bytes(), 0u);
}

TEST_P(StreamTest, NothingOnTheWireIsReadable) {
  std::string seen;
  Credentials server = server_credentials();
  server.versions = {GetParam()};
  listen(server);
  // A relay between the two.
  End to_server, to_client;
  const env::World between = world_.host(2).env();
  auto relay = between.network.listen({.host = "", .port = 1}, [&](std::unique_ptr<env::Stream> stream) {
    to_client.take(std::move(stream));
    between.network.connect(sim::World::address(1, kPort), Duration::seconds(1),
                            [&](auto onward) { to_server.take(std::move(*onward)); });
  });
  to_client.on_text = [&] { seen += to_client.text; };
  const env::World env = client_world();
  env.network.connect(sim::World::address(2, 1), Duration::seconds(1), [&](auto stream) {
    client_.take(std::make_unique<TlsStream>(env.clock, env.executor, std::move(*stream), Side::connect,
                                             Terms{.context = context(client_credentials()), .host = "host-1"}));
  });
  for (int i = 0; i < 100; ++i) {
    run(Duration::millis(10));
    if (to_server.stream && !to_client.text.empty()) to_server.write(std::exchange(to_client.text, {}));
    if (to_client.stream && !to_server.text.empty()) to_client.write(std::exchange(to_server.text, {}));
    if (i == 50) client_.write("a secret");
  }
  EXPECT_EQ(server_.text, "a secret");
  EXPECT_GT(seen.size(), 500u);
  EXPECT_FALSE(seen.contains("secret"));
}

TEST_P(StreamTest, WhoHasSaidAllStillGetsTheWholeAnswer) {
  connect_both();
  server_.answers = true;
  client_.write("question");
  client_.call([](env::Stream& stream) { stream.end_data(); });
  client_.write("too late");
  run(Duration::seconds(30));
  EXPECT_EQ(server_.text, "question");
  EXPECT_TRUE(server_.data_ended);
  EXPECT_EQ(reason(server_), "open") << "the answer is due";
  server_.write("answer");
  server_.call([](env::Stream& stream) { stream.close_after_writes(); });
  run();
  EXPECT_EQ(client_.text, "answer");
  EXPECT_TRUE(client_.closed);
  EXPECT_TRUE(server_.closed);
}

TEST_P(StreamTest, WithoutAnAnswerTheEndOfDataIsTheEnd) {
  connect_both();
  run();
  client_.call([](env::Stream& stream) { stream.end_data(); });
  run();
  EXPECT_TRUE(server_.data_ended);
  EXPECT_EQ(reason(server_), "closed by the other side");
  EXPECT_EQ(reason(client_), "closed by the other side");
}

TEST_P(StreamTest, AConnectionThatMerelyEndsHasNotSaidAll) {
  connect_both();
  server_.answers = true;
  client_.write("half a quest");
  run();
  client_.stream.reset();  // as when somebody cuts it
  run();
  EXPECT_EQ(server_.text, "half a quest");
  EXPECT_FALSE(server_.data_ended);
  EXPECT_EQ(reason(server_), "closed by the other side");
}

TEST_P(StreamTest, ClosingAtOnceSendsWhatWasWritten) {
  connect_both();
  client_.write("farewell");
  client_.call([](env::Stream& stream) { stream.close_after_writes(); });
  run();
  EXPECT_EQ(server_.text, "farewell");
  EXPECT_TRUE(client_.closed);
  EXPECT_TRUE(server_.closed);
}

TEST_P(StreamTest, APauseHoldsBackWhatComesLater) {
  connect_both();
  server_.call([](env::Stream& stream) { stream.pause_reading(); });
  run();  // the handshake goes on
  client_.write(Bytes(2 << 20, 'x'));
  run();
  EXPECT_TRUE(server_.text.empty());
  EXPECT_GT(client_.stream->unsent_bytes(), 1u << 20);
  EXPECT_LE(client_.stream->unsent_bytes(), 2u << 20);
  server_.call([](env::Stream& stream) { stream.resume_reading(); });
  run(Duration::seconds(5));
  EXPECT_EQ(server_.text.size(), 2u << 20);
  EXPECT_EQ(client_.stream->unsent_bytes(), 0u);
}

TEST_P(StreamTest, MayBeDestroyedInAnyCall) {
  connect_both();
  server_.on_text = [this] { server_.stream.reset(); };
  client_.write("one");
  run();
  EXPECT_EQ(server_.text, "one");
  EXPECT_TRUE(client_.closed);
}

TEST_P(StreamTest, ConnectionsKeepTheCertificatesThatTheyBeganWith) {
  connect_both();
  run();
  const Made other = make_authority("another authority");
  network_->renew(context({.certificate = file_of(make_certificate({.hosts = "DNS:host-1"}, &other)),
                           .authorities = authorities_of(other)}));
  client_.write("still here");
  run();
  EXPECT_EQ(server_.text, "still here");
  server_ = {};
  client_ = {};
  connect(client_credentials());
  run();
  EXPECT_EQ(reason(client_), "TLS handshake: the certificate of CN=replica 1 is not signed by a CA in servers.pem");
}

TEST_P(StreamTest, ShortReadsChangeNothing) {
  sim::LinkOptions link;
  link.short_read_per_million = 900'000;
  world_.set_all_links(link);
  connect_both();
  const std::string text(100'000, 'y');
  client_.write(Bytes(text));
  run(Duration::seconds(20));
  EXPECT_EQ(server_.text, text);
}

}  // namespace
}  // namespace conclave::tls::stream_test
