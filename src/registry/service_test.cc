#include "registry/service.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gossip/update.h"

namespace conclave::registry::service_test {
namespace {

using testing::HasSubstr;

TEST(RegistryService, AsAValueAndBack) {
  const Service plain{.name = "web", .port = 0, .tags = {}, .passing = true, .reason = {}};
  const Service whole{.name = "web", .port = 8080, .tags = {"v2", "zone=a"}, .passing = false, .reason = "status 503"};
  for (const Service& service : {plain, whole}) EXPECT_EQ(from_value("web", to_value(service)), service);
}

TEST(RegistryService, SeveralOfOneNameOnAMachine) {
  const Service second{.name = "web", .id = "2", .port = 81, .tags = {}, .passing = true, .reason = {}};
  gossip::Member member{.id = gossip::MemberId(1), .stamp = {}, .address = {}, .values = {}};
  for (const char* name : {"service/web", "service/web/", "service/web/2", "service/web/2/3", "service/web/B"}) {
    member.values.push_back({.name = name, .version = 1, .bytes = to_value(second)});
  }
  const std::vector<Service> services = services_of(member);
  ASSERT_EQ(services.size(), 2U) << "the others are no names";
  EXPECT_EQ(services[0].key(), "web");
  EXPECT_EQ(services[1], second);
  EXPECT_FALSE(check_name("web/2", kServiceNameMax)) << "by which earlier releases pass it over";
}

TEST(RegistryService, TheLongestFitsIntoAValue) {
  const Service longest{.name = std::string(kServiceNameMax, 'n'),
                        .port = 65535,
                        .tags = std::vector<std::string>(kTagsMax, std::string(kTagBytesMax, 't')),
                        .passing = false,
                        .reason = std::string(10'000, 'r')};
  EXPECT_LE(to_value(longest).size(), gossip::kValueBytesMax);
  EXPECT_LE(value_name(longest.name).size(), gossip::kNameBytesMax);
  EXPECT_EQ(value_name(std::string(kServiceKeyMax, 'k')).size(), gossip::kNameBytesMax);
  EXPECT_EQ(from_value(longest.name, to_value(longest)).reason, std::string(kReasonBytesMax, 'r'));
}

TEST(RegistryService, WhatALaterReleaseSaysIsPassedOver) {
  const Service service = from_value("web", "weight=3\nport=80\n\nnonsense\npassing=1\ntags=a,,b c,d\n");
  EXPECT_TRUE(service.passing);
  EXPECT_EQ(service.port, 80);
  EXPECT_EQ(service.tags, (std::vector<std::string>{"a", "d"}));
}

TEST(RegistryService, AReasonStaysOneLineOfText) {
  const Service service{.name = "web", .port = 0, .tags = {}, .passing = false, .reason = "a\npassing=1\x1B[2J\xFF!"};
  const Service read = from_value("web", to_value(service));
  EXPECT_FALSE(read.passing);
  EXPECT_EQ(read.reason, "a passing=1 [2J");
}

TEST(RegistryService, Names) {
  EXPECT_TRUE(check_name("_http-2", kServiceNameMax));
  for (const char* name : {"", "Web", "a.b", "a b", "\xC3\xA4"})
    EXPECT_FALSE(check_name(name, kServiceNameMax)) << name;
  EXPECT_THAT(check_name("a/b", 50).error().message, HasSubstr("\"a/b\" is not a valid name: use 1 to 50"));
  EXPECT_EQ(service_of(value_name("web")), "web");
  EXPECT_EQ(service_of("name"), std::nullopt);
}

}  // namespace
}  // namespace conclave::registry::service_test
