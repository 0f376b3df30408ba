// The master with scripted proxies.
#include "frontend/chubby/testing/world.h"
#include "wire/chubby/relay.h"

namespace conclave::frontend::chubby {
namespace proxies_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// Passes the frames of scripted clients on, and keeps all else that the master says as text.
class TestProxy {
 public:
  TestProxy(env::FakeExecutor* executor, TestClient link) : executor_(executor), link_(std::move(link)) {}

  TestClient& link() { return link_; }
  void send(const wire::FromProxy& message) {
    link_.send_raw(wire::frame_of(message));
    pump();
  }
  TestClient accept(const std::string& host = "10.9.0.1", const std::string& subject = "") {
    const uint64_t number = ends_.size() + 1;
    const End& end = *ends_.emplace_back(std::make_unique<End>(this, number));
    wire::FromProxy message;
    message.mutable_accepted()->set_client(number);
    message.mutable_accepted()->set_host(host);
    message.mutable_accepted()->set_subject(subject);
    send(message);
    return {executor_, end.pipe};
  }
  void disconnect(uint64_t client) {
    wire::FromProxy message;
    message.mutable_disconnected()->set_client(client);
    send(message);
  }
  void renew(const std::vector<uint64_t>& clients) {
    wire::FromProxy message;
    message.mutable_renew()->mutable_clients()->Assign(clients.begin(), clients.end());
    send(message);
  }
  void dropped(const std::string& path) {
    wire::FromProxy message;
    message.mutable_dropped()->set_path(path);
    send(message);
  }
  std::vector<std::string> told() {
    pump();
    return std::exchange(told_, {});
  }

 private:
  struct End final : env::StreamHandler {
    End(TestProxy* owner, uint64_t client) : proxy(owner), number(client) { pipe->handler = this; }
    void on_data(BytesView bytes) override {
      wire::FromProxy message;
      message.mutable_relayed()->set_client(number);
      message.mutable_relayed()->set_frame(std::string(bytes));
      proxy->send(message);
    }
    void on_closed(const Error&) override {}
    TestProxy* proxy;
    uint64_t number;
    std::shared_ptr<env::Pipe> pipe = std::make_shared<env::Pipe>();
  };

  void pump() {
    (void)FrameReader(INT32_MAX).feed(std::exchange(link_.pipe().received, {}), [this](BytesView bytes) {
      const wire::FromMaster m = wire::decode_from_master(bytes).value();
      if (m.has_relayed()) ends_.at(m.relayed().client() - 1)->pipe->received += m.relayed().frame();
      if (m.has_disconnected()) ends_.at(m.disconnected().client() - 1)->pipe->closed = true;
      if (m.has_identified()) told_.push_back(fmt::format("is {}", fmt::join(m.identified().identities(), " ")));
      if (m.has_renewed()) told_.push_back(fmt::format("renewed but [{}]", fmt::join(m.renewed().refused(), " ")));
      if (m.has_cacheable())
        told_.push_back(fmt::format("cacheable {} [{}]", m.cacheable().path(), m.cacheable().reader()));
      if (m.has_drop()) told_.push_back("drop " + m.drop().path());
      if (m.has_released()) told_.push_back(fmt::format("released {}", m.released().client()));
      return true;
    });
  }

  env::FakeExecutor* executor_;
  TestClient link_;
  std::vector<std::unique_ptr<End>> ends_;
  std::vector<std::string> told_;
};

class ProxiesTest : public ChubbyTest {
 protected:
  void begin(Settings settings = {}) {
    settings.proxies = {"ip:10.1.0.0/16", "x509:CN=proxy,O=home"};
    lead(2, std::move(settings));
    replica.apply(state::CreateRequest{.path = "/f", .acl = {{31, "world", "anyone"}}, .kind = state::NodeKind::file});
  }
  static wire::Hello proxy_hello(std::string_view version = wire::kRelayVersion) {
    wire::Hello hello;
    hello.add_credentials()->set_scheme(std::string(wire::kProxyScheme));
    hello.mutable_credentials(0)->set_secret(std::string(version));
    return hello;
  }
  std::unique_ptr<TestProxy> proxy() {
    TestClient link = connect("10.1.0.1");
    link.hello(proxy_hello());
    EXPECT_TRUE(link.welcomed());
    return std::make_unique<TestProxy>(&executor, std::move(link));
  }
  // With a new session, and /f open and cached.
  static TestClient client_of(TestProxy& proxy) {
    TestClient out = proxy.accept();
    out.hello();
    EXPECT_TRUE(out.welcomed());
    EXPECT_TRUE(out.open(1, "/f").cacheable());
    proxy.told();
    return out;
  }
  auto change() { return write(state::SetDataRequest{.path = "/f", .data = "new"}); }
};

TEST_F(ProxiesTest, LargeReadsAreBusyWhileTheProxyIsBehind) {
  Settings settings;
  settings.limits.buffers.unsent_bytes_max = 1'000'000;
  begin(settings);
  replica.apply(state::SetDataRequest{.path = "/f", .data = std::string(100'000, 'x')});
  const auto slow = proxy();
  TestClient one = client_of(*slow);
  slow->link().pipe().stuck = true;
  for (int i = 0; i < 30; ++i) one.ask(TestClient::get_call(1));
  EXPECT_LT(slow->link().pipe().unsent, 1'000'000u);
  EXPECT_GT(slow->link().pipe().unsent, 500'000u);
}

TEST_F(ProxiesTest, OnlyWhatTheSettingNamesIsAProxy) {
  Settings settings;
  settings.login.super_subject = "CN=admin";
  begin(settings);
  const auto answer = [&](const std::string& host, const std::string& subject, std::string_view version = "1") {
    TestClient link = connect(host);
    link.pipe().subject = subject;
    link.hello(proxy_hello(version));
    return link.over().value_or("taken");
  };
  EXPECT_EQ(answer("10.1.7.7", ""), "taken");
  EXPECT_EQ(answer("10.2.0.1", "CN=proxy,O=home"), "taken");
  EXPECT_EQ(answer("10.2.0.1", ""), "this proxy is not allowed: chubby.proxies does not list ip:10.2.0.1");
  EXPECT_EQ(answer("10.2.0.1", "CN=admin"),
            "this proxy is not allowed: chubby.proxies does not list x509:CN=admin or ip:10.2.0.1");
  EXPECT_THAT(answer("10.1.7.7", "", "2"), HasSubstr("version 1"));
  EXPECT_EQ(replica.state().session_count(), 0u);

  const auto outer = proxy();
  TestClient inner = outer->accept("10.1.0.2");
  inner.hello(proxy_hello());
  EXPECT_EQ(inner.over(), "a proxy cannot be the client of another proxy");
}

TEST_F(ProxiesTest, NoProxyIsTrustedByDefault) {
  lead();
  TestClient link = connect("127.0.0.1");
  link.hello(proxy_hello());
  EXPECT_TRUE(link.over());
}

TEST_F(ProxiesTest, AClientHasItsOwnRightsAndTheProxyLearnsWhichSuffices) {
  begin();
  replica.apply(state::CreateRequest{.path = "/s", .acl = {{31, "x509", "CN=jane"}}, .kind = state::NodeKind::file});
  const auto via = proxy();
  TestClient jane = via->accept("10.9.0.1", "CN=jane"), other = via->accept("10.9.0.2");
  for (TestClient* one : {&jane, &other}) {
    one->hello();
    ASSERT_TRUE(one->welcomed());
  }
  EXPECT_EQ(other.open(1, "/s").code(), wire::PERMISSION_DENIED);
  jane.open(1, "/s");
  jane.open(2, "/f");
  EXPECT_THAT(via->told(), ElementsAre("is ip:10.9.0.1 x509:CN=jane", "is ip:10.9.0.2", "cacheable /s [x509:CN=jane]",
                                       "cacheable /f []"));
}

TEST_F(ProxiesTest, P2_LeasesAreRenewedBehindABarrierAndForConnectedClients) {
  begin();
  const auto via = proxy();
  const TestClient stays = client_of(*via), leaves = client_of(*via);
  replica.hold_syncs = true;
  via->renew({1, 2, 9});
  via->disconnect(2);
  EXPECT_THAT(replica.touched, IsEmpty());
  replica.complete_syncs();
  EXPECT_THAT(replica.touched, ElementsAre(SessionId(stays.session)));
  EXPECT_THAT(via->told(), ElementsAre("renewed but [2 9]"));
}

TEST_F(ProxiesTest, CH_90_LeasesGrowWithTheSessionsOfTheSameProxyAlone) {
  Settings settings;
  settings.lease_sessions = 1;
  begin(settings);
  const auto crowded = proxy(), empty = proxy();
  for (int i = 0; i < 3; ++i) client_of(*crowded);
  const auto lease_of = [](TestClient one) {
    one.hello();
    return one.welcomed().value().lease_ms();
  };
  EXPECT_EQ(lease_of(connect()), 12'000u);
  EXPECT_EQ(lease_of(empty->accept()), 12'000u);
  EXPECT_EQ(lease_of(crowded->accept()), 36'000u);
}

TEST_F(ProxiesTest, P1_AChangeWaitsForOneAnswerOfAProxyAlsoWhenNoSessionIsLeft) {
  begin();
  const auto via = proxy();
  TestClient first = client_of(*via), second = client_of(*via);
  auto done = change();
  EXPECT_THAT(via->told(), ElementsAre("drop /f"));
  EXPECT_FALSE(*done);
  via->dropped("/f");
  EXPECT_EQ(*done, state::Code::ok);

  first.get(1);
  expire(first);
  expire(second);
  done = change();
  EXPECT_THAT(via->told(), ElementsAre("cacheable /f []", "released 1", "released 2", "drop /f"));
  EXPECT_FALSE(*done);
  hang_up(via->link());
  EXPECT_EQ(*done, state::Code::ok);
}

TEST_F(ProxiesTest, P1_Y3_ALostProxyCountsUntilItsClientsHaveEmptiedTheirCachesOrEnded) {
  begin();
  const auto lost = proxy(), other = proxy();
  const TestClient to_proxy = client_of(*lost), ending = client_of(*lost);
  TestClient to_master = client_of(*lost);
  to_master.acted_on = 41;  // notices of the proxy
  hang_up(lost->link());
  const auto done = change();
  expire(ending);

  TestClient direct = connect();
  direct.resume(to_master);
  ASSERT_TRUE(direct.welcomed());
  direct.keep_alive();
  EXPECT_THAT(direct.told(), ElementsAre("fail-over"));
  EXPECT_EQ(direct.acted_on, 42u);
  direct.keep_alive();

  TestClient relayed = other->accept();
  relayed.resume(to_proxy);
  ASSERT_TRUE(relayed.welcomed());
  EXPECT_THAT(relayed.told(), ElementsAre("fail-over"));
  EXPECT_FALSE(*done);
  relayed.keep_alive();
  EXPECT_EQ(*done, state::Code::ok);
}

TEST_F(ProxiesTest, AnEventThatWasNotAcknowledgedFollowsItsClient) {
  begin();
  const auto via = proxy();
  TestClient first = client_of(*via);
  first.make(2, "/g", "", wire::EVENT_CONTENT_CHANGED);
  write(state::SetDataRequest{.path = "/g", .data = "new"});
  via->dropped("/g");
  EXPECT_THAT(first.told(), ElementsAre("2 content"));
  via->told();
  TestClient again = connect();
  again.resume(first);
  ASSERT_TRUE(again.welcomed());
  again.keep_alive();
  EXPECT_THAT(again.told(), ElementsAre("fail-over", "2 content"));
  EXPECT_THAT(via->told(), IsEmpty());
  again.keep_alive();
  EXPECT_THAT(via->told(), ElementsAre("released 1"));
  EXPECT_TRUE(first.closed());
}

TEST_F(ProxiesTest, BeyondTheLimitOfAProxyItsClientsAreInvalidatedOneByOne) {
  Settings settings;
  settings.limits.cached_max = 1;
  begin(settings);
  const auto via = proxy();
  TestClient one = client_of(*via);
  EXPECT_TRUE(one.make(2, "/g").cacheable());
  const auto done = write(state::SetDataRequest{.path = "/g", .data = "new"});
  EXPECT_THAT(via->told(), IsEmpty());
  EXPECT_THAT(one.told(), ElementsAre("invalidate /g"));
  EXPECT_FALSE(*done);
  one.keep_alive();
  EXPECT_EQ(*done, state::Code::ok);
}

TEST_F(ProxiesTest, AProxyThatIsSilentOrBreaksTheProtocolIsDisconnected) {
  begin();
  const auto silent = proxy(), alive = proxy(), broken = proxy();
  client_of(*silent);
  client_of(*broken);
  wire::FromProxy twice;
  twice.mutable_accepted()->set_client(1);
  broken->send(twice);
  EXPECT_TRUE(broken->link().closed());
  for (int second = 0; second < 7; ++second) {
    advance(Duration::seconds(1));
    alive->renew({});
  }
  EXPECT_TRUE(silent->link().closed());
  EXPECT_EQ(server->figures().connections, 1u);
  EXPECT_EQ(server->figures().master.proxies, 1u);
  fail_over();
  EXPECT_TRUE(alive->link().closed());
}

}  // namespace proxies_test
}  // namespace conclave::frontend::chubby
