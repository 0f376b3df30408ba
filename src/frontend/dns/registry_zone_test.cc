#include "frontend/dns/registry_zone.h"

#include <set>

#include "client/chubby/fake.h"
#include "frontend/dns/testing/server.h"
#include "registry/zone.h"
#include "wire/http/server.h"

namespace conclave::frontend::dns::registry_zone_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr uint32_t kAgentHost = 3;
constexpr uint16_t kPort = 7980;

// A name server with a zone of the registry alone; what the agent says is in `records`.
class RegistryZoneTest : public NameServerTest {
 protected:
  RegistryZoneTest() {
    const env::World at = world.host(kAgentHost).env();
    agent = *http::Server::listen(at.executor, at.network, sim::World::address(kAgentHost, kPort),
                                  [this](const http::Request& request) { return answer(request); });
    options.responder.zones.clear();
    options.responder.registries = {
        {.apex = *Name::parse("reg.example"), .agent = sim::World::address(kAgentHost, kPort)}};
    serve(service);
    world.run_for(Duration::millis(500));
  }
  ~RegistryZoneTest() override { server.reset(); }

  std::optional<http::Response> answer(const http::Request& request) {
    EXPECT_EQ(request.path, "/v1/zone");
    const auto known = request.query.find("known");
    const bool is_known = known != request.query.end() && known->second == registry::zone_mark(records);
    if (can_wait && is_known && request.waited < RegistryZone::kWait) return std::nullopt;
    ++answered;
    return http::Response{.status = status, .type = type, .body = records};
  }

  std::string records =
      "web A 10.0.0.1\nweb SRV 0 10 80 m1.member\n_web._tcp SRV 0 10 80 m1.member\nm1.member A 10.0.0.1\n";
  unsigned status = 200;
  std::string type = "text/dns";
  bool can_wait = false;  // for a change; agents of earlier releases answer at once
  size_t answered = 0;
  std::unique_ptr<http::Server> agent;
  conclave::chubby::FakeCell cell;
  conclave::chubby::Fake service{cell, world.host(1).env().executor};
};

TEST_F(RegistryZoneTest, NamesWhoIsHealthy) {
  EXPECT_THAT(answers("Web.reg.example"), ElementsAre("Web.reg.example. 0 A 0a000001"));
  const auto answer = ask({.name = "_web._tcp.reg.example", .type = Type::srv});
  EXPECT_THAT(answer->answers, ElementsAre("_web._tcp.reg.example. 0 SRV 0 10 80 m1.member.reg.example."));
  EXPECT_THAT(answer->additional, ElementsAre("m1.member.reg.example. 0 A 0a000001"));
  EXPECT_EQ(ask({.name = "none.reg.example"})->rcode(), 3);
  EXPECT_EQ(ask({.name = "member.reg.example"})->rcode(), 0) << "there are names below it";
  EXPECT_EQ(ask({.name = "reg.example", .type = Type::soa})->rcode(), 0);
}

TEST_F(RegistryZoneTest, ADotInsideOfALabelIsNoneBetweenTwo) {
  Bytes query = bytes_of({.name = "m1-member.reg.example"});
  query[query.find('-')] = '.';
  send(query);
  ASSERT_TRUE(world.run_until([&] { return !heard.empty(); }, Duration::seconds(10)));
  EXPECT_EQ(heard.front().rcode(), 3);
}

TEST_F(RegistryZoneTest, FollowsTheAgent) {
  records = "web A 10.0.0.2\n";
  world.run_for(Duration::seconds(2));
  EXPECT_THAT(answers("web.reg.example"), ElementsAre("web.reg.example. 0 A 0a000002"));
}

TEST_F(RegistryZoneTest, HearsOfAChangeAtOnce) {
  can_wait = true;
  world.run_for(Duration::seconds(5));
  for (const char* host : {"2", "3", "4"}) {
    records = fmt::format("web A 10.0.0.{}\n", host);
    world.run_for(http::Server::kAskAgain + RegistryZone::kAfterChange);
    EXPECT_THAT(answers("web.reg.example"), ElementsAre(fmt::format("web.reg.example. 0 A 0a00000{}", host)));
  }
}

TEST_F(RegistryZoneTest, AsksSeldomAnAgentThatCanWaitAndOthersEachSecond) {
  answered = 0;
  world.run_for(Duration::seconds(60));
  EXPECT_THAT(answered, testing::AllOf(testing::Ge(59U), testing::Le(61U)));
  can_wait = true;
  answered = 0;
  world.run_for(Duration::seconds(60));
  EXPECT_THAT(answered, testing::AllOf(testing::Ge(5U), testing::Le(7U)));
}

// It would wait for a change otherwise, and say nothing although it is there.
TEST_F(RegistryZoneTest, R1_AnAgentThatIsBackIsBelievedAtOnce) {
  can_wait = true;
  status = 500;
  world.run_for(Duration::seconds(60));
  EXPECT_THAT(answers("web.reg.example"), ElementsAre("rcode 2"));
  status = 200;
  world.run_for(Duration::seconds(2));
  EXPECT_THAT(answers("web.reg.example"), ElementsAre("web.reg.example. 0 A 0a000001"));
}

TEST_F(RegistryZoneTest, R2_AnAgentThatHasNotJoinedDeniesNothing) {
  status = registry::kZoneNotJoined;
  records = std::string(registry::kZoneIncomplete) + "own A 10.0.0.2\n";
  world.run_for(Duration::seconds(20));
  EXPECT_THAT(answers("web.reg.example"), ElementsAre("web.reg.example. 0 A 0a000001")) << "from before its restart";
  world.run_for(Duration::seconds(15));
  EXPECT_THAT(answers("web.reg.example"), ElementsAre("rcode 2"));
  EXPECT_THAT(answers("own.reg.example"), ElementsAre("own.reg.example. 0 A 0a000002"));
  EXPECT_EQ(ask({.name = "reg.example", .type = Type::soa})->rcode(), 0);
}

TEST_F(RegistryZoneTest, R2_AnAgentThatIsCutOffDeniesNothing) {
  records = std::string(registry::kZoneIncomplete) + records;
  world.run_for(Duration::seconds(2));
  EXPECT_THAT(answers("web.reg.example"), ElementsAre("web.reg.example. 0 A 0a000001"));
  EXPECT_THAT(answers("new.reg.example"), ElementsAre("rcode 2"));
}

TEST_F(RegistryZoneTest, AServiceThatHasOnlyHostNamesIsAnAliasForOneOfThem) {
  records += "db SRV 0 10 1 a.test.\ndb SRV 0 10 1 b.test.\n_db._tcp SRV 0 10 1 a.test.\nweb SRV 0 10 1 a.test.\n";
  world.run_for(Duration::seconds(2));
  std::multiset<std::string> found;
  for (int i = 0; i < 20; ++i) found.insert_range(answers("db.reg.example"));
  EXPECT_EQ(found.size(), 20U);
  EXPECT_THAT(std::set(found.begin(), found.end()),
              ElementsAre("db.reg.example. 0 CNAME a.test.", "db.reg.example. 0 CNAME b.test."));
  EXPECT_THAT(answers("web.reg.example"), ElementsAre("web.reg.example. 0 A 0a000001"));
  EXPECT_TRUE(ask({.name = "web.reg.example", .type = Type::aaaa})->answers.empty());
  records += "near SRV 0 10 1 m1.member.reg.example.\n";
  world.run_for(Duration::seconds(2));
  constexpr char kAlias[] = "near.reg.example. 0 CNAME m1.member.reg.example.";
  EXPECT_THAT(ask({.name = "near.reg.example"})->answers, ElementsAre(kAlias, "m1.member.reg.example. 0 A 0a000001"));
  EXPECT_THAT(ask({.name = "near.reg.example", .type = Type::cname})->answers, ElementsAre(kAlias));
  EXPECT_TRUE(ask({.name = "_db._tcp.reg.example"})->answers.empty());
}

TEST_F(RegistryZoneTest, WhatAnotherServerAnswersIsNoZone) {
  type = "text/html";
  records = "<html>\n";
  world.run_for(Duration::seconds(5));
  EXPECT_THAT(answers("web.reg.example"), ElementsAre("web.reg.example. 0 A 0a000001")) << "that of before";
  world.run_for(Duration::seconds(30));
  EXPECT_THAT(answers("web.reg.example"), ElementsAre("rcode 2"));
}

TEST_F(RegistryZoneTest, R1_WithoutTheAgentItGoesOnForAWhile) {
  status = 500;
  world.run_for(Duration::seconds(20));
  EXPECT_THAT(answers("web.reg.example"), ElementsAre("web.reg.example. 0 A 0a000001"));
  agent.reset();
  world.run_for(Duration::seconds(15));
  EXPECT_THAT(answers("web.reg.example"), ElementsAre("rcode 2"));
}

TEST_F(RegistryZoneTest, R1_WhatNeverChangesDoesNotGrowOld) {
  for (int hour = 0; hour < 3; ++hour) {
    world.run_for(Duration::seconds(3600));
    EXPECT_THAT(answers("web.reg.example"), ElementsAre("web.reg.example. 0 A 0a000001")) << hour;
  }
}

TEST_F(RegistryZoneTest, R1_EachTimeTheAgentIsAwayItGoesOnForAWhile) {
  for (int time = 0; time < 3; ++time) {
    status = 500;
    world.run_for(Duration::seconds(25));
    EXPECT_THAT(answers("web.reg.example"), ElementsAre("web.reg.example. 0 A 0a000001")) << time;
    world.run_for(Duration::seconds(10));
    EXPECT_THAT(answers("web.reg.example"), ElementsAre("rcode 2")) << time;
    status = 200;
    world.run_for(Duration::seconds(2));
    EXPECT_THAT(answers("web.reg.example"), ElementsAre("web.reg.example. 0 A 0a000001")) << time;
  }
}

TEST(RegistryZone, AZoneAndItsAgent) {
  EXPECT_EQ(parse_registry("reg.example", kPort)->agent, (env::Address{.host = "127.0.0.1", .port = kPort}));
  EXPECT_EQ(parse_registry("a=host", kPort)->agent, (env::Address{.host = "host", .port = kPort}));
  EXPECT_EQ(parse_registry("a=[::1]:80", kPort)->agent, (env::Address{.host = "::1", .port = 80}));
  EXPECT_EQ(parse_registry("a=[::1]", kPort)->agent, (env::Address{.host = "::1", .port = kPort}));
  for (const char* text : {"a..b", "a=", "a=:80", "a=::1", "a=host:x", "a=host:0", "a=host:99999"}) {
    ASSERT_FALSE(parse_registry(text, kPort)) << text;
    EXPECT_THAT(parse_registry(text, kPort).error().message, HasSubstr("is not a valid registry zone"));
  }
}

}  // namespace
}  // namespace conclave::frontend::dns::registry_zone_test
