#include "registry/zone.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "registry/roster.h"

namespace conclave::registry::zone_test {
namespace {

using gossip::Life;
using testing::AllOf;
using testing::HasSubstr;

// A service on each of them.
struct Group {
  std::vector<MemberRow> members;
  std::vector<ServiceRow> services;

  void add(uint16_t number, const std::string& name, const std::string& host, Life life = Life::alive) {
    const gossip::MemberId id(number);
    members.push_back({.id = id, .name = name, .address = host + ":7946", .life = life, .tags = {}});
    services.push_back({.service = {.name = "web", .port = number, .tags = {}, .passing = true, .reason = {}},
                        .member = name,
                        .member_id = id,
                        .host = host,
                        .life = life});
  }
};

std::vector<std::string> read(std::string_view text) {
  std::vector<std::string> out;
  for (const ZoneRecord& one : read_zone(text)) out.push_back(fmt::format("{}|{}", one.name, one.record));
  return out;
}

TEST(Zone, AServiceMayHaveItsOwnAddress) {
  Group group;
  group.add(80, "m1", "10.0.0.1");
  const auto with = [&](const std::string& address) {
    group.services[0].service.address = address;
    return write_zone({}, group.services);
  };
  EXPECT_EQ(with("10.0.0.1"), with(""));
  EXPECT_THAT(with("10.1.1.1"), AllOf(HasSubstr("web A 10.1.1.1\n"), HasSubstr("SRV 0 10 80 ip-10-1-1-1.addr\n"),
                                      HasSubstr("ip-10-1-1-1.addr A 10.1.1.1\n")));
  EXPECT_THAT(with("fd00::A"), AllOf(HasSubstr("web AAAA fd00::A\n"), HasSubstr("ip-fd00--a.addr AAAA fd00::A\n")));
  EXPECT_EQ(with("db.example.com"), "web SRV 0 10 80 db.example.com.\n_web._tcp SRV 0 10 80 db.example.com.\n");
}

TEST(Zone, ReadsWhatItWrote) {
  Group group;
  group.add(80, "m1", "10.0.0.1");
  group.add(81, "m2", "[fd00::2]");
  group.services[1].host = "fd00::2";
  EXPECT_THAT(read(write_zone(group.members, group.services)),
              testing::ElementsAre("web|A 10.0.0.1", "web|SRV 0 10 80 m1.member", "_web._tcp|SRV 0 10 80 m1.member",
                                   "web|AAAA fd00::2", "web|SRV 0 10 81 m2.member", "_web._tcp|SRV 0 10 81 m2.member",
                                   "m1.member|A 10.0.0.1", "m2.member|AAAA fd00::2"));
  EXPECT_THAT(read("web\n\nweb  A 1"), testing::ElementsAre("web|", "|", "web| A 1")) << "what is no record, too";
}

TEST(Zone, ASuspectedMachineCountsWhereNobodyIsHealthy) {
  Group group;
  group.add(0, "b", "10.0.0.2", Life::suspected);
  EXPECT_EQ(write_zone({}, group.services), "web A 10.0.0.2\n");
  group.add(0, "a", "10.0.0.1");
  EXPECT_EQ(write_zone({}, group.services), "web A 10.0.0.1\n");
}

TEST(Zone, APortIsLookedForAtItsOwnMachineAlone) {
  Group group;
  group.add(1, "a", "10.0.0.1");
  group.add(2, "a", "10.0.0.2");
  group.add(3, "b", "10.0.0.3");
  EXPECT_EQ(write_zone(group.members, {}),
            "a.member A 10.0.0.1\n0000000000000001.member A 10.0.0.1\n"
            "a.member A 10.0.0.2\n0000000000000002.member A 10.0.0.2\nb.member A 10.0.0.3\n");
  EXPECT_THAT(write_zone(group.members, group.services),
              AllOf(HasSubstr("\n_web._tcp SRV 0 10 1 0000000000000001.member\n"),
                    HasSubstr("\n_web._tcp SRV 0 10 2 0000000000000002.member\n"),
                    HasSubstr("\n_web._tcp SRV 0 10 3 b.member\n")));
  group.members[0].life = Life::left;
  EXPECT_EQ(write_zone(group.members, {}), "a.member A 10.0.0.2\nb.member A 10.0.0.3\n");
}

// Releases meet here: another sum would make every question one that is answered at once.
TEST(Zone, AQuestionNamesTheTextThatIsKnown) {
  EXPECT_EQ(zone_question("", Duration::seconds(10)), "/v1/zone?known=2d06800538d394c2&wait_ms=10000");
  EXPECT_NE(zone_mark("web A 10.0.0.1\n"), zone_mark("web A 10.0.0.2\n"));
}

}  // namespace
}  // namespace conclave::registry::zone_test
