#include "env/link/name_cache.h"

#include <gtest/gtest.h>

#include "env/testing/fakes.h"

namespace conclave::env::name_cache_test {
namespace {

using IfUnknown = NameCache::IfUnknown;

class Names : public testing::Test {
 protected:
  // Returns the first address, the error, or "waiting".
  std::string resolve_within_ms(int64_t ms, IfUnknown if_unknown = IfUnknown::fail) {
    const auto outcome = std::make_shared<std::string>("waiting");
    names.resolve("a", if_unknown, [outcome](const Result<NameCache::Hosts>& hosts) {
      *outcome = hosts ? hosts->front() : hosts.error().message;
    });
    executor.advance(Duration::millis(ms));
    return *outcome;
  }

  FakeClock clock;
  FakeExecutor executor{&clock};
  Duration delay = Duration::millis(1);
  Result<NameCache::Hosts> answer = NameCache::Hosts{"10.0.0.1"};
  int look_ups = 0;
  NameCache names{clock, executor, [this](const std::string& /*name*/, NameCache::Done done) {
                    ++look_ups;
                    executor.schedule(delay, [this, done = std::move(done)]() mutable { done(answer); });
                  }};
};

TEST_F(Names, ANewAddressIsUsedAtOnce) {
  EXPECT_EQ(resolve_within_ms(1), "10.0.0.1");
  answer = NameCache::Hosts{"10.0.0.2"};
  EXPECT_EQ(resolve_within_ms(1), "10.0.0.2");
  EXPECT_EQ(names.trouble_with("a"), "");
}

TEST_F(Names, ALateAnswerServesTheNextAttempt) {
  delay = Duration::seconds(5);
  EXPECT_EQ(resolve_within_ms(2000), "waiting");
  EXPECT_EQ(names.trouble_with("a"), "resolve a: no answer for 2 s");
  EXPECT_EQ(resolve_within_ms(3000), "10.0.0.1");
  EXPECT_EQ(look_ups, 1);
  answer = NameCache::Hosts{"10.0.0.2"};
  EXPECT_EQ(resolve_within_ms(100), "10.0.0.1");
  EXPECT_EQ(resolve_within_ms(0), "10.0.0.1");
  executor.advance(delay);
  EXPECT_EQ(resolve_within_ms(100), "10.0.0.2");
}

TEST_F(Names, TheLastAddressOutlivesAFailingResolver) {
  const auto failure = fail(ErrorKind::unavailable, "no name server");
  answer = failure;
  EXPECT_EQ(resolve_within_ms(1), "no name server");
  answer = NameCache::Hosts{"10.0.0.1"};
  EXPECT_EQ(resolve_within_ms(1), "10.0.0.1");
  answer = failure;
  EXPECT_EQ(resolve_within_ms(1), "10.0.0.1");
  EXPECT_EQ(names.trouble_with("a"), "no name server");
}

TEST_F(Names, TheAddressOfADeletedNameIsOnlyForThoseWhoVerifyIt) {
  EXPECT_EQ(resolve_within_ms(1), "10.0.0.1");
  answer = fail(ErrorKind::not_found, "no such name");
  EXPECT_EQ(resolve_within_ms(1), "no such name");
  EXPECT_EQ(resolve_within_ms(1, IfUnknown::use_remembered), "10.0.0.1");
}

}  // namespace
}  // namespace conclave::env::name_cache_test
