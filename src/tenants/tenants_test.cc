#include "tenants/tenants.h"

#include <gtest/gtest.h>

#include "tenants/tenancy.h"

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
