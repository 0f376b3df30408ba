#include "registry/details.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <ranges>

#include "base/checksum.h"
#include "base/random.h"

namespace conclave::registry::details_test {
namespace {

using testing::HasSubstr;

// Hashes do not compress.
Service large_service(size_t tags) {
  Service service{
      .name = "web",
      .id = "2",
      .port = 80,
      .tags = {"v2"},
      .passing = true,
      .reason = {},
      .address = "fd00::1",
      .meta = {{"Team", "a, b = \"ä\""}},
      .checks = {{.kind = CheckKind::http, .id = "c", .name = "n", .notes = "o", .status = Status::warning}},
      .given_name = "Web",
      .given_id = "Web 2"};
  for (uint64_t i = 0; i < tags; ++i) service.tags.push_back(fmt::format("rule=Host(`{:x}`)", xxh3_64("", i)));
  return service;
}

gossip::Member member_with(const Service& service, const std::vector<Bytes>& values) {
  gossip::Member member;
  for (size_t part = 0; part < values.size(); ++part) {
    member.values.push_back({.name = part_name(service.key(), part), .version = 1, .bytes = values[part]});
  }
  std::ranges::sort(member.values, {}, &gossip::Value::name);
  return member;
}

std::optional<Service> read(const gossip::Member& member) {
  return with_details(services_of(member).at(0), member);
}

TEST(ServiceDetails, AnySizeFitsIntoValuesAndComesBack) {
  for (size_t tags = 0; tags < kServiceTagsMax; tags += 5) {
    Service service = large_service(tags);
    const std::vector<Bytes> passing = to_values(service, "10.0.0.1", false);
    EXPECT_EQ(read(member_with(service, passing)), service);
    service.passing = false;
    service.maintenance = true;
    service.reason = std::string(kReasonBytesMax, 'r');
    const std::vector<Bytes> failing = to_values(service, "10.0.0.1", false);
    EXPECT_EQ(read(member_with(service, failing)), service);
    EXPECT_TRUE(std::ranges::equal(passing | std::views::drop(1), failing | std::views::drop(1)));
    for (const Bytes& value : failing) EXPECT_LE(value.size(), gossip::kValueBytesMax);
  }
}

TEST(ServiceDetails, TheLargestServiceOfEarlierReleasesNeedsOneValue) {
  const Service service{.name = std::string(kServiceNameMax, 'n'),
                        .port = 65535,
                        .tags = std::vector<std::string>(kTagsMax, std::string(kTagBytesMax, 't')),
                        .checks = std::vector<CheckState>(kChecksMax)};
  EXPECT_EQ(to_values(service, "10.0.0.1", false).size(), 1U);
}

TEST(ServiceDetails, ValuesOfTwoVersionsAreNeverMixed) {
  const Service service = large_service(100);
  std::vector<Bytes> values = to_values(service, "10.0.0.1", false);
  ASSERT_GT(values.size(), 2U);
  values[1] = to_values(large_service(101), "10.0.0.1", false)[1];
  EXPECT_EQ(read(member_with(service, values)), std::nullopt);
  values.resize(1);
  EXPECT_EQ(read(member_with(service, values)), std::nullopt);
}

TEST(ServiceDetails, EarlierReleasesNeverSendClientsToTheWrongPlace) {
  const Service service = large_service(1);
  const auto seen = [&](std::string_view host, bool maintenance) {
    return from_value(service.key(), to_values(service, host, maintenance)[0]);
  };
  EXPECT_TRUE(seen("fd00::1", false).passing);
  EXPECT_THAT(seen("fd00::1", false).tags, testing::ElementsAre("v2"));
  EXPECT_FALSE(seen("fd00::1", true).passing);
  EXPECT_FALSE(seen("10.0.0.1", false).passing);
  EXPECT_THAT(seen("10.0.0.1", false).reason, HasSubstr("upgrade this agent"));
}

TEST(ServiceDetails, TextThatCouldForgeARecordIsNotAcceptedFromOthers) {
  for (const char* address : {"10.0.0.1\nweb A 10.6.6.6", "a b", "a..b", "host:80", "[::1]"}) {
    Service service = large_service(0);
    service.address = address;
    EXPECT_FALSE(check_details(service)) << address;
    EXPECT_EQ(read(member_with(service, to_values(service, "10.0.0.1", false))), std::nullopt) << address;
  }
}

TEST(ServiceDetails, DamagedValuesGiveNothingOrAValidService) {
  Random random(1);
  const Service service = large_service(60);
  for (int i = 0; i < 2000; ++i) {
    std::vector<Bytes> values = to_values(service, "10.0.0.1", false);
    Bytes& value = values[random.below(values.size())];
    value[random.below(value.size())] = static_cast<char>(random.below(256));
    const auto found = read(member_with(service, values));
    EXPECT_TRUE(!found || check_service(*found));
  }
}

}  // namespace
}  // namespace conclave::registry::details_test
