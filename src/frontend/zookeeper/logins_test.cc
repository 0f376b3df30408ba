// Logins by SASL and by certificate, and who is served without: as ZooKeeper 3.8.0 has them.
#include <gmock/gmock.h>

#include "frontend/zookeeper/testing/world.h"
#include "security/sasl/digest_md5.h"
#include "security/sasl/testing/ticket_reader.h"

namespace conclave::frontend::zookeeper::logins_test {
namespace {

using testing::HasSubstr;
using wire::ErrorCode;
using wire::OpCode;

constexpr std::string_view kUsers = "Server { M required user_bob=\"secret\" user_root=\"secret\"; };";

// Reads tickets when told to.
class SlowWorker final : public env::Worker {
 public:
  void submit(Task work, Task done) override { jobs_.emplace_back(std::move(work), std::move(done)); }
  void run() {
    for (auto& [work, done] : std::exchange(jobs_, {})) {
      work();
      done();
    }
  }

 private:
  std::vector<std::pair<Task, Task>> jobs_;
};

class LoginsTest : public FrontEndTest {
 protected:
  void serve(std::vector<std::string> schemes = {}) {
    server.reset();  // there is one at a time
    auto users = std::make_shared<const sasl::Users>(*sasl::Users::read(kUsers));
    start({.login = {.users = [users] { return users; },
                     .super_users = {"root"},
                     .super_subject = "CN=admin",
                     .schemes = std::move(schemes)}});
  }
  void serve_kerberos(std::string_view users, sasl::PrincipalNames names = {}) {
    auto read = std::make_shared<const sasl::Users>(*sasl::Users::read(users));
    start({.login = {.users = [read] { return read; },
                     .kerberos = [this]() -> Result<std::unique_ptr<sasl::TicketReader>> {
                       if (too_many) return fail(ErrorKind::limit, "too many");
                       return std::make_unique<sasl::FakeTicketReader>();
                     },
                     .worker = &worker,
                     .principal_names = names,
                     .super_users = {"root@REALM"}}});
  }
  // What a client says, and the answer when its ticket is read.
  Frame say(TestClient& client, const std::string& token) {
    client.send_raw(client.request(++client.xid, OpCode::sasl, BytesView(token)));
    EXPECT_TRUE(client.quiet());
    worker.run();
    executor.run();
    return client.next();
  }
  Frame log_in_by_ticket(TestClient& client, const std::string& who) {
    const Frame offer = say(client, sasl::ticket_of(who));
    EXPECT_EQ(offer.header.error, ErrorCode::ok);
    EXPECT_EQ(body_of<wire::SaslResponse>(offer).token, sasl::sealed({"\1\0\0\0", 4}));
    return say(client, sasl::sealed({"\1\0\0\0root@REALM", 14}));
  }
  // The nonce of the challenge that an empty token brings.
  static std::string challenge(TestClient& client) {
    const Frame frame = client.call(OpCode::sasl, BytesView());
    EXPECT_EQ(frame.header.error, ErrorCode::ok);
    const std::string text(body_of<wire::SaslResponse>(frame).token.value_or(""));
    const size_t begin = text.find("nonce=\"") + 7;
    return text.substr(begin, text.find('"', begin) - begin);
  }
  static std::string answer(const std::string& user, const std::string& password, const std::string& nonce) {
    const sasl::Exchange exchange{.nonce = nonce, .cnonce = "c", .uri = "zookeeper/zk-sasl-md5", .acts_as = {}};
    return "username=\"" + user + "\",realm=\"zk-sasl-md5\",nonce=\"" + nonce +
           "\",cnonce=\"c\",nc=00000001,qop=auth,digest-uri=\"zookeeper/zk-sasl-md5\",response=" +
           digest_md5_proof(sasl::secret_of(user, password).plain, exchange, sasl::Speaker::client);
  }
  static Frame log_in(TestClient& client, const std::string& user = "bob", const std::string& password = "secret") {
    return client.call(OpCode::sasl, BytesView(answer(user, password, challenge(client))));
  }
  static ErrorCode create(TestClient& client, const char* path, const char* scheme, const char* id) {
    return client.create(path, "", {}, {{31, {scheme, id}}});
  }

  SlowWorker worker;
  bool too_many = false;
};

TEST_F(LoginsTest, AUserOfSaslHasWhatIsHis) {
  serve();
  TestClient bob = connected();
  const Frame accepted = log_in(bob);
  EXPECT_EQ(accepted.header.error, ErrorCode::ok);
  EXPECT_THAT(std::string(*body_of<wire::SaslResponse>(accepted).token), HasSubstr("rspauth="));
  EXPECT_EQ(create(bob, "/his", "auth", ""), ErrorCode::ok);
  EXPECT_EQ(bob.set("/his", "x"), ErrorCode::ok);
  TestClient stranger = connected();
  EXPECT_EQ(stranger.set("/his", "y"), ErrorCode::no_auth);
  EXPECT_EQ(log_in(stranger, "root").header.error, ErrorCode::ok);
  EXPECT_EQ(stranger.set("/his", "y"), ErrorCode::ok) << "root may do everything";
}

TEST_F(LoginsTest, AnAnswerCountsOnce) {
  serve();
  TestClient bob = connected();
  const std::string nonce = challenge(bob);
  const std::string said = answer("bob", "secret", nonce);
  EXPECT_EQ(bob.call(OpCode::sasl, BytesView(said)).header.error, ErrorCode::ok);
  TestClient eve = connected();
  EXPECT_NE(challenge(eve), nonce);
  EXPECT_EQ(eve.call(OpCode::sasl, BytesView(said)).header.error, ErrorCode::auth_failed);
  EXPECT_TRUE(eve.closed());
  EXPECT_EQ(bob.call(OpCode::sasl, BytesView(said)).header.error, ErrorCode::auth_failed) << "also on its connection";
  EXPECT_TRUE(bob.closed());
}

TEST_F(LoginsTest, AWrongPasswordClosesTheConnection) {
  for (const bool needed : {false, true}) {
    serve(needed ? std::vector<std::string>{"sasl"} : std::vector<std::string>());
    TestClient client = connected();
    const Frame refused = log_in(client, "bob", "guess");
    EXPECT_EQ(refused.header.error, needed ? ErrorCode::session_closed_require_sasl_auth : ErrorCode::auth_failed);
    EXPECT_EQ(body_of<wire::SaslResponse>(refused).token, std::nullopt);
    EXPECT_TRUE(client.closed());
    EXPECT_EQ(server->statistics().auth_failed, 1u);
  }
}

constexpr std::string_view kServiceKeys = "Server { Krb5LoginModule required keyTab=x; };";

TEST_F(LoginsTest, ATicketOfKerberosProvesWhoSomebodyIs) {
  serve_kerberos(kServiceKeys);
  TestClient alice = connected();
  const Frame done = log_in_by_ticket(alice, "alice@REALM");
  EXPECT_EQ(done.header.error, ErrorCode::ok);
  EXPECT_EQ(body_of<wire::SaslResponse>(done).token, std::nullopt) << "the Java client waits for just that";
  EXPECT_EQ(create(alice, "/hers", "sasl", "alice@REALM"), ErrorCode::ok);
  EXPECT_EQ(alice.set("/hers", "x"), ErrorCode::ok);
  TestClient bob = connected();
  log_in_by_ticket(bob, "bob@REALM");
  EXPECT_EQ(bob.set("/hers", "y"), ErrorCode::no_auth);
  log_in_by_ticket(bob, "root@REALM");
  EXPECT_EQ(bob.set("/hers", "y"), ErrorCode::ok) << "a second login, of one who may do everything";
}

TEST_F(LoginsTest, WhatComesBehindATicketWaitsForIt) {
  serve_kerberos(kServiceKeys);
  TestClient alice = connected();
  say(alice, sasl::ticket_of("alice@REALM"));
  Bytes both = alice.request(++alice.xid, OpCode::sasl, BytesView(sasl::sealed({"\1\0\0\0", 4})));
  both += alice.request(++alice.xid, OpCode::create, wire::CreateRequest{"/a", "", {{31, {"auth", ""}}}, {}});
  alice.send_raw(both);
  EXPECT_TRUE(alice.quiet());
  EXPECT_TRUE(alice.pipe().paused);
  worker.run();
  executor.run();
  EXPECT_EQ(alice.next().header.error, ErrorCode::ok);
  EXPECT_EQ(alice.next().header.error, ErrorCode::ok) << "she is somebody by then";
  EXPECT_FALSE(alice.pipe().paused);
}

TEST_F(LoginsTest, WhoGoesBeforeHisTicketIsReadIsForgotten) {
  serve_kerberos(kServiceKeys);
  TestClient alice = connected();
  alice.send_raw(alice.request(++alice.xid, OpCode::sasl, BytesView(sasl::ticket_of("alice@REALM"))));
  hang_up(alice);
  worker.run();
  executor.run();
  EXPECT_TRUE(alice.quiet());
}

TEST_F(LoginsTest, ABadTicketClosesTheConnection) {
  serve_kerberos(kServiceKeys);
  TestClient eve = connected();
  EXPECT_EQ(say(eve, "`guess").header.error, ErrorCode::auth_failed);
  EXPECT_TRUE(eve.closed());
  TestClient digest = connected();
  EXPECT_EQ(digest.call(OpCode::sasl, BytesView()).header.error, ErrorCode::auth_failed) << "there are no passwords";
  too_many = true;
  TestClient late = connected();
  EXPECT_EQ(late.call(OpCode::sasl, BytesView("`")).header.error, ErrorCode::auth_failed);
  EXPECT_EQ(server->statistics().auth_failed, 3u);
}

TEST_F(LoginsTest, PasswordsAndTicketsSideBySide) {
  serve_kerberos("Server { M required user_bob=\"secret\"; Krb5LoginModule required keyTab=x; };",
                 {.without_host = true, .without_realm = true});
  TestClient bob = connected();
  EXPECT_EQ(log_in(bob).header.error, ErrorCode::ok);
  EXPECT_EQ(create(bob, "/his", "sasl", "bob"), ErrorCode::ok);
  TestClient with_ticket = connected();
  log_in_by_ticket(with_ticket, "bob/host@REALM");
  EXPECT_EQ(with_ticket.set("/his", "x"), ErrorCode::ok);
  serve();
  TestClient refused = connected();
  EXPECT_EQ(refused.call(OpCode::sasl, BytesView("`ticket")).header.error, ErrorCode::auth_failed);
  EXPECT_TRUE(refused.closed());
}

TEST_F(LoginsTest, WhoMustProveWhoHeIsGetsNothingBefore) {
  serve({"sasl", "x509"});
  for (const OpCode op : {OpCode::ping, OpCode::create, OpCode::get_data, OpCode::close_session}) {
    TestClient client = connected();
    EXPECT_EQ(client.call(op).header.error, ErrorCode::session_closed_require_sasl_auth);
    EXPECT_TRUE(client.closed());
  }
  TestClient bob = connected();
  EXPECT_EQ(log_in(bob).header.error, ErrorCode::ok);
  EXPECT_EQ(bob.create("/a"), ErrorCode::ok);
}

TEST_F(LoginsTest, ACertificateIsAnIdentityFromTheStart) {
  serve({"x509"});
  TestClient web = open();
  web.pipe().subject = "CN=web,O=Example";
  ASSERT_TRUE(web.connect());
  EXPECT_EQ(create(web, "/web", "x509", "CN=web,O=Example"), ErrorCode::ok);
  EXPECT_EQ(web.set("/web", "x"), ErrorCode::ok);
  EXPECT_EQ(web.authenticate("x509", ""), ErrorCode::ok);
  TestClient other = open();
  other.pipe().subject = "CN=other";
  ASSERT_TRUE(other.connect());
  EXPECT_EQ(other.set("/web", "y"), ErrorCode::no_auth);
  TestClient admin = open();
  admin.pipe().subject = "CN=admin";
  ASSERT_TRUE(admin.connect());
  EXPECT_EQ(admin.set("/web", "y"), ErrorCode::ok);
}

}  // namespace
}  // namespace conclave::frontend::zookeeper::logins_test
