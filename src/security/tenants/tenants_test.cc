#include "security/tenants/tenants.h"

#include <deque>
#include <gtest/gtest.h>
#include <map>
#include <set>

#include "security/tenants/tenancy.h"

namespace conclave::tenants {
namespace {

constexpr Instant kStart{5'000'000};
const state::Identities kStranger = {{"ip", "192.0.2.1"}};

TEST(Pace, GivesTurnsAtItsRateAfterOneSavedSecond) {
  for (const uint64_t rate : {3u, 1000u, 3'000'000u}) {
    Pace pace(rate);
    Instant turn;
    for (uint64_t n = 0; n <= rate; ++n) turn = pace.use(1, kStart);
    EXPECT_EQ(turn, kStart) << rate;
    for (uint64_t n = 0; n < 2 * rate; ++n) turn = pace.use(1, kStart);
    EXPECT_EQ(turn, kStart + Duration::seconds(2)) << rate;
  }
}

TEST(Pace, ALargeAmountGoesAtOnceAndIsPaidForAfterwards) {
  Pace pace(100);
  EXPECT_EQ(pace.use(1000, kStart), kStart);
  EXPECT_EQ(pace.use(1, kStart), kStart + Duration::seconds(9));
  const Instant later = kStart + Duration::seconds(3600);
  EXPECT_EQ(pace.use(300, later), later);
  EXPECT_EQ(pace.use(1, later), later + Duration::seconds(2));
}

TEST(Tenants, WaitingRequestsAreReleasedInBatchesThatTheSessionsShareEvenly) {
  for (const size_t count : {1u, 2u, 3u, 6u, 9u, 13u, 21u, 200u}) {
    Tenants all;
    all.define({{.name = "t", .subtrees = {"/"}, .limits = {.operations_per_second = 1000}}});
    const Demand demand{.tenant = all.of_path("/")};
    std::deque<Tenancy> sessions;
    std::multimap<Instant, size_t> turns;
    for (size_t n = 0; n < count; ++n) turns.emplace(sessions.emplace_back(all, false).ask_turn(demand, kStart), n);
    // Each session always has another request. The first second, with its saved turns, is not counted.
    std::vector<double> done(count);
    std::set<Instant> batches;
    while (turns.begin()->first < kStart + Duration::seconds(11)) {
      const auto [now, n] = *turns.begin();
      turns.erase(turns.begin());
      Instant next = now;
      for (; next == now; next = sessions[n].ask_turn(demand, now)) {
        sessions[n].begin(demand);
        if (now < kStart + Duration::seconds(1)) continue;
        ++done[n];
        batches.insert(now);
      }
      turns.emplace(next, n);
    }
    EXPECT_LE(batches.size(), 1000u) << count;
    const double even = 10'000.0 / static_cast<double>(count);
    for (const double one : done) EXPECT_NEAR(one, even, even / 50) << count;
    sessions.clear();
    EXPECT_EQ(demand.tenant->waiting, 0u);
  }
}

TEST(Tenants, ARequestBelongsToItsUserAndElseToItsPath) {
  Tenants all;
  all.define({{.name = "alice", .users = {{"sasl", "alice"}, {"ip", "fd00::1"}}},
              {.name = "net", .users = {{"ip", "10.1.0.0/16"}}, .subtrees = {"/net"}}});
  Tenancy session(all, /*resumed=*/false);
  const auto name = [&](const state::Identities& who, std::string_view path) {
    const Tenant* const tenant = session.tenant_of(who, path);
    return tenant == nullptr ? "none" : tenant->definition.name;
  };
  EXPECT_EQ(name(kStranger, "/other"), "none");
  EXPECT_EQ(name(kStranger, "/net/a"), "net");
  EXPECT_EQ(name({{"ip", "10.1.2.3"}}, "/other"), "net");
  EXPECT_EQ(name({{"ip", "10.1.2.3"}, {"sasl", "alice"}}, "/net"), "alice");
  EXPECT_EQ(name({{"ip", "fd00::1"}}, "/other"), "alice");
  EXPECT_EQ(name({{"digest", "alice:x"}}, "/other"), "none");
  EXPECT_EQ(name({{"sasl", "alice"}, {"super", ""}}, "/net"), "none");
  EXPECT_EQ(name(kStranger, ""), "none");
  EXPECT_TRUE(session.begin({.tenant = all.of_path("/net")}));
  EXPECT_EQ(name(kStranger, ""), "net");
}

TEST(Tenants, SessionsCountAcrossNewDefinitions) {
  Tenants all;
  const Definition one_session{.name = "t", .subtrees = {"/t"}, .limits = {.sessions = 1}};
  all.define({one_session});
  Tenant* const tenant = all.of_path("/t");
  Tenancy first(all, false), second(all, false), moved(all, /*resumed=*/true);
  EXPECT_TRUE(first.begin({.tenant = tenant}));
  EXPECT_TRUE(first.begin({.tenant = tenant}));
  EXPECT_FALSE(second.begin({.tenant = tenant}));
  EXPECT_TRUE(moved.begin({.tenant = tenant}));

  all.define({});
  EXPECT_EQ(first.tenant_of(kStranger, "/t"), nullptr);
  first.leave();
  all.define({{.name = "other", .subtrees = {"/o"}}, one_session});
  ASSERT_EQ(all.of_path("/t"), tenant);
  EXPECT_FALSE(second.begin({.tenant = tenant}));
  moved.leave();
  EXPECT_TRUE(second.begin({.tenant = tenant}));
  EXPECT_EQ(tenant->usage.sessions, 1u);
  EXPECT_EQ(tenant->usage.refused, 2u);
}

}  // namespace
}  // namespace conclave::tenants
