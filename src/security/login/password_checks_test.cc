#include "security/login/password_checks.h"

#include <algorithm>
#include <deque>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <optional>
#include <utility>
#include <vector>

#include "env/testing/fakes.h"

namespace conclave::login::password_checks_test {
namespace {

using enum PasswordChecks::Verdict;

// Users u0 to u39, whose passwords are their names.
class PasswordChecksTest : public testing::Test, private env::Worker {
 protected:
  PasswordChecksTest() {
    std::string text;
    for (int i = 0; i < 40; ++i) {
      const auto hash = PasswordHash::make(user(i), Bytes(PasswordHash::kSaltBytes, 's'), {.log_n = 1, .r = 1, .p = 1});
      text = with_account(text, user(i), &*hash);
    }
    accounts = std::make_shared<const Accounts>(Accounts::read(text).value());
  }

  static std::string user(int number) { return fmt::format("u{}", number); }
  // Returns the asker, which is its place in `verdicts`.
  size_t ask(std::string name, Bytes password, std::string address = "10.0.0.1") {
    const size_t asker = verdicts.size();
    verdicts.emplace_back();
    checks.check(asker, {std::move(name), std::move(password), std::move(address)}, accounts,
                 [this, asker](PasswordChecks::Verdict verdict) { verdicts[asker] = verdict; });
    return asker;
  }
  // Returns how many hashes it computed.
  size_t hash(size_t most = SIZE_MAX) {
    size_t count = 0;
    for (executor.advance({}); count < most && !jobs.empty(); ++count) {
      auto [work, done] = std::move(jobs.front());
      jobs.pop_front();
      work();
      done();
      executor.advance({});
    }
    return count;
  }
  std::optional<PasswordChecks::Verdict> log_in(std::string name, Bytes password, std::string address = "10.0.0.1") {
    const size_t asker = ask(std::move(name), std::move(password), std::move(address));
    hash();
    return verdicts[asker];
  }
  size_t count(PasswordChecks::Verdict verdict) const { return std::ranges::count(verdicts, verdict); }

  env::FakeClock clock;
  env::FakeExecutor executor{&clock};
  env::FakeEntropy entropy;
  std::deque<std::pair<Task, Task>> jobs;
  PasswordChecks checks{clock, executor, entropy, this};
  std::shared_ptr<const Accounts> accounts;
  std::vector<std::optional<PasswordChecks::Verdict>> verdicts;

 private:
  void submit(Task work, Task done) override { jobs.emplace_back(std::move(work), std::move(done)); }
};

TEST_F(PasswordChecksTest, CorrectPasswordsThatArriveTogetherAreAllAccepted) {
  for (int i = 0; i < 2'000; ++i) ask(user(i % 40), user(i % 40));
  for (int i = 0; i < 2'000; ++i) ask(user(i % 40), user(i % 40), fmt::format("10.1.{}.{}", i / 250, i % 250));
  EXPECT_EQ(hash(), 40U) << "one hash for each user";
  EXPECT_EQ(count(good), 4'000U);
}

TEST_F(PasswordChecksTest, AVerifiedPasswordDoesNotWaitForTheHashesOfOtherUsers) {
  for (int i = 0; i < 400; ++i) ask(user(i % 40), user(i % 40), fmt::format("10.0.0.{}", i / 200));
  hash(1);
  EXPECT_EQ(count(good), 10U);
  hash(3);
  EXPECT_EQ(count(good), 40U);
}

TEST_F(PasswordChecksTest, ACorrectGuessDoesNotOvertakeTheWrongOnesBeforeIt) {
  ask("u0", "u0", "10.0.0.1");
  for (int i = 0; i < 100; ++i) ask("u0", std::to_string(i), "10.0.0.2");
  const size_t lucky = ask("u0", "u0", "10.0.0.2");
  hash();
  EXPECT_EQ(verdicts[lucky], later);
}

TEST_F(PasswordChecksTest, WrongPasswordsThatArriveTogetherStopAtTheLimit) {
  for (int i = 0; i < 100; ++i) ask("u0", std::to_string(i));
  EXPECT_EQ(hash(), GuessLimit::kPerUserMax);
  EXPECT_EQ(count(wrong), GuessLimit::kPerUserMax);
  EXPECT_EQ(count(later), 100 - GuessLimit::kPerUserMax);
}

TEST_F(PasswordChecksTest, GuessesForOneUserLockOutNeitherOtherUsersNorOtherAddresses) {
  for (int i = 0; i < 100; ++i) log_in("u0", std::to_string(i));
  EXPECT_EQ(log_in("u0", "u0"), later);
  EXPECT_EQ(log_in("u1", "u1"), good);
  EXPECT_EQ(log_in("u0", "u0", "10.0.0.2"), good);
}

TEST_F(PasswordChecksTest, ARepeatedPasswordIsOneGuessAndCostsFewHashes) {
  for (int i = 0; i < 1000; ++i) ask(user(i % 10), "old");
  EXPECT_EQ(hash(), GuessLimit::kPerSubscriberMax);
  EXPECT_EQ(log_in("u0", "u0"), good);
  for (int i = 0; i < 100; ++i) ask("u1", std::to_string(i));
  EXPECT_EQ(hash(), GuessLimit::kPerUserMax - 1);
  EXPECT_EQ(log_in("u1", "u1"), later);
}

TEST_F(PasswordChecksTest, APasswordThatWasTriedTooEarlyWorksOnceItIsSet) {
  for (int i = 0; i < 100; ++i) log_in("u0", "new");
  EXPECT_EQ(count(wrong), GuessLimit::kPerUserMax);
  const auto made = PasswordHash::make("new", Bytes(PasswordHash::kSaltBytes, 't'), {.log_n = 1, .r = 1, .p = 1});
  accounts = std::make_shared<const Accounts>(Accounts::read(with_account("", "u0", &*made)).value());
  EXPECT_EQ(log_in("u0", "new"), good);
}

TEST_F(PasswordChecksTest, GuessesForManyUsersHaveALimitToo) {
  for (int i = 0; i < 100; ++i) log_in(user(i), "guess");
  EXPECT_EQ(count(wrong), GuessLimit::kPerSubscriberMax);
  executor.advance(GuessLimit::kWithin);
  EXPECT_EQ(log_in("u1", "u1"), good);
}

TEST_F(PasswordChecksTest, ARememberedPasswordCannotBeGuessedWithoutALimit) {
  EXPECT_EQ(log_in("u0", "u0", "10.0.0.2"), good);
  ask("u1", "keeps the worker busy", "10.0.0.3");
  // A wrong guess shows by not being answered at once, so it counts even if the client hangs up.
  for (size_t i = 0; i < GuessLimit::kPerUserMax; ++i) checks.forget(ask("u0", std::to_string(i)));
  EXPECT_EQ(log_in("u0", "u0"), later);

  for (int i = 0; i < 100; ++i) log_in("u0", std::to_string(i), "10.0.0.2");
  EXPECT_EQ(log_in("u0", "u0", "10.0.0.2"), good) << "the user has logged in from there before";
  for (int i = 100; i < 110; ++i) log_in("u0", std::to_string(i), "10.0.0.2");
  EXPECT_EQ(log_in("u0", "u0", "10.0.0.2"), later) << "the exemption has a limit too";
  executor.advance(GuessLimit::kWithin);
  EXPECT_EQ(log_in("u0", "u0", "10.0.0.2"), good);
}

TEST_F(PasswordChecksTest, AnAddressThatFloodsTheQueueLeavesRoomAndTurnsForOthers) {
  while (count(later) == 0) ask("u0", Bytes(64 << 10, 'x'));
  EXPECT_LE(verdicts.size() * (64 << 10), PasswordChecks::kWaitingBytesMax);
  const size_t other = ask("u1", "u1", "10.0.0.2");
  hash(2);
  EXPECT_EQ(verdicts[other], good);
}

TEST(GuessLimitTest, RemembersABoundedNumberOfSubscribers) {
  GuessLimit limit;
  const Instant now{0};
  for (size_t i = 0; i < GuessLimit::kSubscribersMax; ++i) limit.note_wrong(std::to_string(i), "ann", 1, now);
  EXPECT_TRUE(limit.allows("0", "ann", 1, now));
  EXPECT_FALSE(limit.allows("another", "ann", 1, now));
  EXPECT_TRUE(limit.allows("another", "ann", 1, now + GuessLimit::kWithin));
}

}  // namespace
}  // namespace conclave::login::password_checks_test
