// Who a client is: certificates, and users of the cell with their passwords, whose slow hashes the test computes when
// it likes.
#include <deque>
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "frontend/chubby/login/session_password.h"
#include "frontend/chubby/testing/world.h"

namespace conclave::frontend::chubby::login_test {
namespace {

using testing::HasSubstr;

// "secret" and "other", by cheap hashes.
constexpr char kAccounts[] =
    "alice:$scrypt$ln=10,r=8,p=1$MDEyMzQ1Njc4OWFiY2RlZg$S7FwBvpu+z8K0PUVUagFRTUAB2dAxIZpzVHvLZir+98\n"
    "bob:$scrypt$ln=10,r=8,p=1$MDEyMzQ1Njc4OWFiY2RlZg$EZQ5eXUyJa63Sl8Bh+JrhpGDBL+7W4iIyQjeS7XJK8E\n";
constexpr char kWrong[] = "wrong user or password";

class HeldWorker final : public env::Worker {
 public:
  void submit(Task work, Task done) override { jobs.emplace_back(std::move(work), std::move(done)); }
  std::deque<std::pair<Task, Task>> jobs;
};

class LoginTest : public ChubbyTest {
 protected:
  LoginTest() { have(kAccounts); }

  void have(std::string_view text) {
    accounts = std::make_shared<const login::Accounts>(login::Accounts::read(text).value());
  }
  void begin(std::vector<std::string> schemes = {}, uint32_t epoch = 2) {
    Settings settings;
    settings.login = {.accounts = [this] { return accounts; },
                      .worker = &worker,
                      .super_users = {"bob"},
                      .super_subject = "CN=admin",
                      .super_digest = {},
                      .schemes = std::move(schemes)};
    lead(epoch, std::move(settings));
  }
  // Says Hello as this user, in a new session or in that of `former`.
  TestClient come(const std::string& user_and_password, const TestClient* former = nullptr,
                  const std::string& host = "10.0.0.1") {
    TestClient out = connect(host);
    wire::Hello hello;
    if (former != nullptr) {
      out.take_over(*former);
      hello.set_session(former->session);
      hello.set_password(former->password);
    }
    hello.add_credentials()->set_scheme("sasl");
    hello.mutable_credentials(0)->set_secret(user_and_password);
    out.hello(std::move(hello));
    return out;
  }
  // Hashes one password, for as long as it takes.
  bool hash(Duration takes = Duration()) {
    if (worker.jobs.empty()) return false;
    auto [work, done] = std::move(worker.jobs.front());
    worker.jobs.pop_front();
    work();
    clock.time = clock.time + takes;
    done();
    executor.advance(Duration());
    return true;
  }
  // The file names who may read /private.
  void make_private(const std::string& principals) {
    TestClient owner = client();
    owner.make_directory(1, "/acl");
    owner.make(2, "/acl/friends", principals);
    wire::Call create = TestClient::open_call(3, "/private", kWrite, wire::Open::MUST);
    create.mutable_open()->mutable_acl()->set_read("friends");
    ASSERT_EQ(owner.call(create).code(), wire::OK);
  }
  static wire::Code read_private(TestClient& client) { return client.open(1, "/private", kRead).code(); }

  HeldWorker worker;
  std::shared_ptr<const login::Accounts> accounts;
};

TEST_F(LoginTest, AUserIsInTheGroupsThatNameHim) {
  begin();
  make_private("sasl:alice\n");
  TestClient alice = come("alice:secret");
  EXPECT_FALSE(alice.welcomed()) << "before the password was checked";
  ASSERT_TRUE(hash());
  ASSERT_TRUE(alice.welcomed());
  EXPECT_EQ(read_private(alice), wire::OK);
  TestClient nobody = client();
  EXPECT_EQ(read_private(nobody), wire::PERMISSION_DENIED);
}

TEST_F(LoginTest, SoIsWhoShowsACertificate) {
  begin();
  make_private("x509:CN=web server\n");
  for (const auto& [subject, code] :
       {std::pair{"CN=web server", wire::OK}, std::pair{"CN=other", wire::PERMISSION_DENIED},
        std::pair{"CN=admin", wire::OK}}) {
    TestClient client = connect();
    client.pipe().subject = subject;
    client.hello();
    ASSERT_TRUE(client.welcomed());
    EXPECT_EQ(read_private(client), code) << subject;
  }
}

TEST_F(LoginTest, ASuperUserMayDoEverything) {
  begin();
  make_private("sasl:alice\n");
  TestClient bob = come("bob:other");
  ASSERT_TRUE(hash());
  ASSERT_TRUE(bob.welcomed());
  EXPECT_EQ(read_private(bob), wire::OK);
}

// Nobody learns which users there are: neither from the words nor from the time.
TEST_F(LoginTest, AWrongPasswordAndAnUnknownUserAreRefusedAlike) {
  begin();
  for (const char* claim : {"alice:other", "zoe:secret", "alice:"}) {
    TestClient client = come(claim);
    EXPECT_FALSE(client.over()) << claim << ": before a hash was computed";
    ASSERT_TRUE(hash()) << claim;
    EXPECT_EQ(client.over(), kWrong) << claim;
    EXPECT_TRUE(client.closed());
  }
}

TEST_F(LoginTest, OneHashAtATimeAndARestAfterAWrongOne) {
  begin();
  TestClient wrong = come("alice:other"), good = come("alice:secret", nullptr, "10.0.0.2");
  ASSERT_EQ(worker.jobs.size(), 1u);
  ASSERT_TRUE(hash(Duration::millis(200)));
  EXPECT_TRUE(wrong.over());
  advance(Duration::millis(190));
  EXPECT_TRUE(worker.jobs.empty()) << "half of the time belongs to others";
  advance(Duration::millis(20));
  ASSERT_TRUE(hash());
  EXPECT_TRUE(good.welcomed());
}

TEST_F(LoginTest, APasswordThatWasGoodIsNotHashedAgain) {
  begin();
  TestClient first = come("alice:secret"), second = come("alice:secret");
  ASSERT_TRUE(hash());
  EXPECT_TRUE(first.welcomed());
  EXPECT_TRUE(second.welcomed()) << "who waited behind it";
  EXPECT_TRUE(come("alice:secret").welcomed());
  EXPECT_TRUE(worker.jobs.empty());
  come("alice:secret2");
  EXPECT_TRUE(hash()) << "only that one";
  have("alice:$scrypt$ln=10,r=8,p=1$MDEyMzQ1Njc4OWFiY2RlZg$EZQ5eXUyJa63Sl8Bh+JrhpGDBL+7W4iIyQjeS7XJK8E");
  TestClient later = come("alice:secret");
  ASSERT_TRUE(hash()) << "she has another one now";
  EXPECT_EQ(later.over(), kWrong);
}

// All of them come at once, and leases do not wait for hashes.
TEST_F(LoginTest, ANewMasterKnowsWhoseSessionItIs) {
  begin();
  make_private("sasl:alice\n");
  TestClient alice = come("alice:secret");
  ASSERT_TRUE(hash());
  ASSERT_TRUE(alice.welcomed());
  replica.end_mastership();
  server.reset();  // another replica
  begin({}, 3);
  TestClient back = come("alice:secret", &alice);
  ASSERT_TRUE(back.welcomed());
  EXPECT_TRUE(worker.jobs.empty());
  EXPECT_EQ(read_private(back), wire::OK);

  TestClient impostor = come("bob:secret", &alice);
  ASSERT_TRUE(hash()) << "it is no session of his";
  EXPECT_EQ(impostor.over(), kWrong);
  have("bob:$scrypt$ln=10,r=8,p=1$MDEyMzQ1Njc4OWFiY2RlZg$EZQ5eXUyJa63Sl8Bh+JrhpGDBL+7W4iIyQjeS7XJK8E");
  TestClient removed = come("alice:secret", &alice);
  ASSERT_TRUE(hash());
  EXPECT_EQ(removed.over(), kWrong) << "she is no user any more";
}

// Typing errors of many months do not add up, nor do good passwords.
TEST_F(LoginTest, GuessesAreForgottenAfterAMinute) {
  begin();
  for (int minute = 0; minute < 3; ++minute) {
    for (size_t i = 0; i < login::PasswordChecks::kGuessesMax; ++i) {
      const TestClient guess = come("alice:" + std::to_string(i));
      ASSERT_TRUE(hash()) << minute << ", " << i;
    }
    come("alice:one too many");
    EXPECT_FALSE(hash()) << minute;
    advance(login::PasswordChecks::kGuessesWithin);
  }
  const std::string_view hashes = kAccounts;
  const std::string other(hashes.substr(hashes.find("bob:") + 4));
  for (size_t i = 0; i < 2 * login::PasswordChecks::kGuessesMax; ++i) {  // she changes it again and again
    have(i % 2 == 0 ? "alice:" + other : std::string(kAccounts));
    TestClient alice = come(i % 2 == 0 ? "alice:other" : "alice:secret");
    ASSERT_TRUE(hash()) << i;
    EXPECT_TRUE(alice.welcomed());
  }
}

TEST_F(LoginTest, WhoHangsUpBeforeHisTurnHasGuessedNothing) {
  begin();
  TestClient neighbour = come("alice:secret", nullptr, "10.0.0.2");  // his hash takes long
  for (size_t i = 0; i < 2 * login::PasswordChecks::kGuessesMax; ++i) {
    TestClient hasty = come("alice:other");
    hang_up(hasty);
  }
  TestClient bob = come("bob:other");
  ASSERT_TRUE(hash());
  EXPECT_TRUE(neighbour.welcomed());
  ASSERT_TRUE(hash());
  EXPECT_TRUE(bob.welcomed());
}

TEST_F(LoginTest, AnAddressHasSoManyGuessesAMinute) {
  begin();
  for (size_t i = 0; i < login::PasswordChecks::kGuessesMax; ++i) {
    TestClient guess = come("alice:" + std::to_string(i));
    ASSERT_TRUE(hash());
    EXPECT_TRUE(guess.over());
  }
  TestClient next = come("alice:secret");
  EXPECT_FALSE(hash());
  const auto elsewhere = next.elsewhere();
  ASSERT_TRUE(elsewhere) << "a client that is not wrong keeps its session, and comes again";
  EXPECT_THAT(elsewhere->reason(), HasSubstr("too many password attempts"));
  TestClient neighbour = come("alice:secret", nullptr, "10.0.0.2");
  ASSERT_TRUE(hash());
  EXPECT_TRUE(neighbour.welcomed());
  EXPECT_TRUE(come("alice:secret").elsewhere()) << "a remembered password must not lift the limit for a guesser";
  TestClient bob = come("bob:other");
  ASSERT_TRUE(hash());
  EXPECT_TRUE(bob.welcomed()) << "another user at the same address";
  advance(login::PasswordChecks::kGuessesWithin);
  EXPECT_TRUE(come("alice:secret").welcomed());
}

// Who has one IPv6 address has 2^64 of them.
TEST_F(LoginTest, GuessesOfAnIpv6NetworkCountTogether) {
  begin();
  for (size_t i = 0; i < login::PasswordChecks::kGuessesMax; ++i) {
    TestClient guess = come("alice:" + std::to_string(i), nullptr, fmt::format("2001:db8:1:2::{:x}", i + 1));
    ASSERT_TRUE(hash());
    EXPECT_TRUE(guess.over());
  }
  EXPECT_TRUE(come("alice:secret", nullptr, "2001:db8:1:2:ffff::1").elsewhere());
  TestClient neighbour = come("alice:secret", nullptr, "2001:db8:1:3::1");
  ASSERT_TRUE(hash());
  EXPECT_TRUE(neighbour.welcomed());
}

TEST_F(LoginTest, WhoHangsUpIsNotHashedFor) {
  begin();
  TestClient first = come("alice:1"), second = come("alice:2");
  hang_up(second);
  hang_up(first);
  ASSERT_TRUE(hash()) << "that was under way";
  advance(Duration::seconds(2));
  EXPECT_FALSE(hash());
}

TEST_F(LoginTest, WhoMustProveWhoHeIs) {
  begin({"sasl", "x509"});
  TestClient nobody = connect();
  nobody.hello();
  EXPECT_THAT(nobody.over().value_or(""), HasSubstr("authentication is required"));
  TestClient alice = come("alice:secret");
  ASSERT_TRUE(hash());
  EXPECT_TRUE(alice.welcomed());
}

TEST_F(LoginTest, WhereThereAreNoUsersThatIsSaid) {
  accounts = nullptr;
  begin();
  EXPECT_THAT(come("alice:secret").over().value_or(""), HasSubstr("login.lock_users"));
}

TEST(SessionPassword, IsForOneUserSessionAndCell) {
  const Bytes secret(16, 's'), random = "0123456789abcdef";
  const Bytes password = session_password_of(secret, SessionId(7), "alice:mark", random);
  EXPECT_EQ(password.size(), 16u);
  EXPECT_TRUE(is_session_password_of(secret, SessionId(7), "alice:mark", password));
  EXPECT_FALSE(is_session_password_of(secret, SessionId(7), "alice:mark2", password));
  EXPECT_FALSE(is_session_password_of(secret, SessionId(8), "alice:mark", password));
  EXPECT_FALSE(is_session_password_of(Bytes(16, 't'), SessionId(7), "alice:mark", password));
  EXPECT_FALSE(is_session_password_of(secret, SessionId(7), "alice:mark", random));
  EXPECT_FALSE(is_session_password_of(secret, SessionId(7), "alice:mark", ""));
  EXPECT_EQ(session_password_of("", SessionId(7), "alice:mark", random), random) << "a cell of a time before secrets";
  EXPECT_FALSE(is_session_password_of("", SessionId(7), "alice:mark", random));
}

}  // namespace
}  // namespace conclave::frontend::chubby::login_test
