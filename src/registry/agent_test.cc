// Agents in the virtual world: they find each other, and say what they know with its age.
#include "registry/agent.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <memory>
#include <set>

#include "base/log.h"
#include "base/random.h"
#include "sim/world/world.h"

namespace conclave::registry::agent_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr uint16_t kGossipPort = 7946;
constexpr std::string_view kOldKey = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
constexpr std::string_view kNewKey = "ffeeddccbbaa99887766554433221100ffeeddccbbaa99887766554433221100";

class AgentTest : public testing::Test {
 protected:
  // On host `host`, with the first host to join.
  Agent& start(uint32_t host, std::string_view keys = {}, const std::string& name = {}, gossip::MemberId id = {}) {
    agents_[host].reset();
    const env::World at = world_.host(host).env();
    AgentOptions options{.name = name.empty() ? "m" + std::to_string(host) : name,
                         .id = id,
                         .group = "test",
                         .listen = {.host = "host-" + std::to_string(host), .port = kGossipPort},
                         .advertise = {},
                         .join = {{.host = "host-1", .port = kGossipPort}},
                         .tags = {{"role", host == 1 ? "db" : "web"}},
                         .keys = {},
                         .gossip = {}};
    if (!keys.empty()) options.keys = *wire::gossip::parse_keys(keys);
    auto agent = Agent::start(
        {.clock = at.clock, .executor = at.executor, .network = at.network, .entropy = at.entropy}, options);
    EXPECT_TRUE(agent) << agent.error().message;
    agents_[host] = *std::move(agent);
    return *agents_[host];
  }
  // What agents log from now on: "message: first field".
  std::shared_ptr<std::vector<std::string>> listen() {
    const auto told = std::make_shared<std::vector<std::string>>();
    log::set_sink([told](log::Level, std::string_view, std::string_view message, log::Fields fields) {
      told->push_back(std::string(message) + ": " + fields.begin()->value);
    });
    return told;
  }
  ~AgentTest() override { log::set_sink({}); }

  // By its own clock, as its agent counts.
  Instant now(uint32_t host) { return world_.host(host).env().clock.now(); }
  // What `host` knows: "m1 alive".
  std::vector<std::string> members(uint32_t host) {
    std::vector<std::string> out;
    for (const MemberRow& row : agents_[host]->roster().members(now(host))) {
      out.push_back(row.name + " " + std::string(to_string(row.life)));
    }
    return out;
  }
  std::vector<std::string> services(uint32_t host) {
    std::vector<std::string> out;
    for (const ServiceRow& row : agents_[host]->roster().services(now(host))) {
      out.push_back(row.service.name + " " + row.member + (row.healthy() ? " healthy" : " not"));
    }
    return out;
  }

  sim::World world_{1};
  std::map<uint32_t, std::unique_ptr<Agent>> agents_;
};

TEST_F(AgentTest, FindEachOtherByOneAddress) {
  for (const uint32_t host : {1U, 2U, 3U}) start(host);
  EXPECT_TRUE(agents_[2]->alone());
  world_.run_for(Duration::seconds(5));
  for (const uint32_t host : {1U, 2U, 3U}) {
    EXPECT_THAT(members(host), ElementsAre("m1 alive", "m2 alive", "m3 alive")) << host;
  }
  EXPECT_EQ(agents_[3]->roster().members(now(3), {"role", "web"}).size(), 2U);
  const MemberRow row = agents_[3]->roster().members(now(3)).front();
  EXPECT_EQ(row.address, "host-1:7946");
  EXPECT_THAT(row.tags, ElementsAre(std::pair("role", "db")));
  EXPECT_GT(row.since, Duration::seconds(1));
  EXPECT_LT(row.heard, Duration::seconds(3));
}

TEST_F(AgentTest, SaysThatAnotherMachineHasItsName) {
  const auto told = listen();
  start(1);
  start(2, {}, "m1");
  world_.run_for(Duration::seconds(50));
  EXPECT_THAT(*told, testing::Contains(HasSubstr("has the same name")));
}

TEST_F(AgentTest, SaysThatNobodyAnswers) {
  const auto told = listen();
  start(2);
  world_.run_for(Duration::seconds(5));
  EXPECT_THAT(*told, testing::IsEmpty()) << "the others may be about to begin";
  world_.run_for(Duration::seconds(60));
  EXPECT_THAT(*told, ElementsAre("this agent cannot reach any other member of the registry: host-1:7946"));
  start(1);
  world_.run_for(Duration::seconds(120));
  EXPECT_EQ(told->size(), 1U);
}

TEST_F(AgentTest, HasJoinedOnceItKnowsTheOthersOrExpectsNone) {
  start(2);
  world_.run_for(Duration::seconds(3600));
  EXPECT_FALSE(agents_[2]->joined());
  agents_[2].reset();
  start(1);
  world_.run_for(Duration::seconds(1));
  EXPECT_TRUE(agents_[1]->joined()) << "it was told to join only itself";

  start(1).remember({{.host = "host-2", .port = kGossipPort}});
  world_.run_for(Joining::kFormerMembersTimeout - Duration::seconds(1));
  EXPECT_FALSE(agents_[1]->joined());
  world_.run_for(Duration::seconds(2));
  EXPECT_TRUE(agents_[1]->joined()) << "the former members may be gone for good";
  start(2);
  ASSERT_TRUE(world_.run_until([&] { return agents_[2]->joined(); }, Duration::seconds(5)));
  EXPECT_THAT(members(2), ElementsAre("m1 alive", "m2 alive"));
}

TEST_F(AgentTest, TheFirstAgentIsContactedSoonAfterItsRestart) {
  for (const uint32_t host : {1U, 2U, 3U}) start(host);
  agents_[2]->announce({.name = "web", .passing = true});
  for (int restart = 0; restart < 3; ++restart) {
    world_.run_for(Duration::seconds(7));
    agents_[1]->leave([] {});
    world_.run_for(Duration::seconds(4));
    start(1);
    world_.run_for(Agent::kLookAlone + Duration::seconds(1));
    EXPECT_THAT(services(1), ElementsAre("web m2 healthy")) << restart;
  }
}

TEST_F(AgentTest, TellOfServicesAndTheirHealth) {
  for (const uint32_t host : {1U, 2U, 3U}) start(host);
  world_.run_for(Duration::seconds(5));
  Service web{.name = "web", .port = 80, .tags = {}, .passing = true, .reason = {}};
  EXPECT_TRUE(agents_[2]->announce(web));
  EXPECT_TRUE(agents_[3]->announce(web));
  world_.run_for(Duration::seconds(2));
  EXPECT_THAT(services(1), ElementsAre("web m2 healthy", "web m3 healthy"));
  web.passing = false;
  agents_[2]->announce(web);
  agents_[3]->withdraw("web");
  world_.run_for(Duration::seconds(2));
  EXPECT_THAT(services(1), ElementsAre("web m2 not"));

  const Roster& roster = agents_[1]->roster();
  EXPECT_EQ(roster.events(now(1), 1000).size(), roster.events(now(1)).size()) << "heard before it began again";
  std::vector<std::string> events;
  for (const EventRow& event : agents_[1]->roster().events(now(1), 3)) {
    events.push_back(event.member + " " + event.service.key() + " " + event.what);
  }
  EXPECT_THAT(events,
              testing::UnorderedElementsAre("m2 web passing", "m3 web passing", "m2 web failing", "m3 web withdrawn"));
}

TEST_F(AgentTest, BothSidesOfAPartitionAnswerWithWhatTheyKnow) {
  for (const uint32_t host : {1U, 2U, 3U, 4U, 5U}) start(host);
  world_.run_for(Duration::seconds(5));
  for (const uint32_t host : {2U, 5U}) {
    agents_[host]->announce({.name = "web", .port = 80, .tags = {}, .passing = true, .reason = {}});
  }
  world_.run_for(Duration::seconds(5));
  world_.partition({1, 2}, {3, 4, 5});
  world_.run_for(Duration::seconds(60));
  EXPECT_THAT(members(1), ElementsAre("m1 alive", "m2 alive", "m3 dead", "m4 dead", "m5 dead"));
  EXPECT_THAT(services(1), ElementsAre("web m2 healthy")) << "the smaller side answers, too";
  EXPECT_THAT(services(4), ElementsAre("web m5 healthy"));
  world_.heal_all();
  world_.run_for(Duration::seconds(60));
  for (const uint32_t host : {1U, 4U}) EXPECT_THAT(services(host), ElementsAre("web m2 healthy", "web m5 healthy"));
}

TEST_F(AgentTest, WhoIsCutOffKeepsWhatItLastKnew) {
  for (const uint32_t host : {1U, 2U, 3U}) start(host);
  world_.run_for(Duration::seconds(5));
  for (const uint32_t host : {1U, 2U}) {
    agents_[host]->announce({.name = "web", .port = 80, .tags = {}, .passing = true, .reason = {}});
  }
  world_.run_for(Duration::seconds(5));
  for (int time = 0; time < 3; ++time) {
    world_.partition({1}, {2, 3});
    for (const int64_t seconds : {60, 3600}) {
      world_.run_for(Duration::seconds(seconds));
      EXPECT_THAT(members(1), ElementsAre("m1 alive", "m2 suspected", "m3 suspected"));
      EXPECT_THAT(services(1), ElementsAre("web m1 healthy", "web m2 not"));
      EXPECT_GE(agents_[1]->roster().members(now(1))[1].heard, Duration::seconds(seconds));
      EXPECT_THAT(members(2), ElementsAre("m1 dead", "m2 alive", "m3 alive")) << "who has a witness may be sure";
    }
    world_.heal_all();
    world_.run_for(Duration::seconds(60));
    for (const uint32_t host : {1U, 2U}) {
      EXPECT_THAT(members(host), ElementsAre("m1 alive", "m2 alive", "m3 alive"));
      EXPECT_THAT(services(host), ElementsAre("web m1 healthy", "web m2 healthy"));
    }
  }
}

TEST_F(AgentTest, WhoIsGoneForGoodIsForgotten) {
  for (const uint32_t host : {1U, 2U, 3U, 4U}) start(host);
  world_.run_for(Duration::seconds(5));
  EXPECT_THAT(agents_[1]->forget("m4").error().message, HasSubstr("m4 is still alive"));
  EXPECT_EQ(agents_[1]->forget("m5").error().kind, ErrorKind::not_found);
  agents_.erase(4);
  agents_[3]->leave([] {});
  world_.run_for(Duration::seconds(4));
  agents_.erase(3);
  world_.run_for(Duration::seconds(30));
  EXPECT_THAT(members(2), ElementsAre("m1 alive", "m2 alive", "m3 left", "m4 dead"));
  const gossip::MemberId dead = agents_[1]->roster().members(now(1)).back().id;
  EXPECT_TRUE(agents_[1]->forget("m3"));
  EXPECT_TRUE(agents_[1]->forget(fmt::format("{:016x}", dead.value)));
  world_.run_for(Duration::seconds(5));
  for (const uint32_t host : {1U, 2U}) EXPECT_THAT(members(host), ElementsAre("m1 alive", "m2 alive"));
  EXPECT_EQ(agents_[1]->forget("m4").error().kind, ErrorKind::not_found) << "that is done";
  start(4);
  world_.run_for(Duration::seconds(5));
  EXPECT_THAT(members(2), ElementsAre("m1 alive", "m2 alive", "m4 alive")) << "it may always come back";
}

TEST_F(AgentTest, WhoIsForgottenAndLivesIsListedAgain) {
  for (const uint32_t host : {1U, 2U, 3U}) start(host);
  world_.run_for(Duration::seconds(5));
  world_.partition({1, 2}, {3});
  world_.run_for(Duration::seconds(30));
  EXPECT_TRUE(agents_[1]->forget("m3"));
  world_.run_for(Duration::seconds(30));
  EXPECT_THAT(members(2), ElementsAre("m1 alive", "m2 alive"));
  world_.heal_all();
  world_.run_for(Duration::seconds(60));
  for (const uint32_t host : {1U, 2U, 3U}) {
    EXPECT_THAT(members(host), ElementsAre("m1 alive", "m2 alive", "m3 alive"));
  }
}

// Who is killed and runs again at once is a new member; of its former self nothing is heard after that.
TEST_F(AgentTest, E1_WhoBeginsAgainIsNotDead) {
  for (const uint32_t host : {1U, 2U, 3U}) start(host);
  world_.run_for(Duration::seconds(5));
  const uint64_t before = agents_[1]->roster().events(now(1)).back().number;
  for (int time = 0; time < 3; ++time) {
    start(3);
    world_.run_for(Duration::seconds(5));
    EXPECT_THAT(members(1), ElementsAre("m1 alive", "m2 alive", "m3 alive"));
  }
  world_.run_for(Duration::seconds(60));
  std::vector<std::string> events;
  for (const EventRow& event : agents_[1]->roster().events(now(1), before)) {
    events.push_back(event.member + " " + event.what);
  }
  EXPECT_THAT(events, ElementsAre("m3 dead", "m3 alive", "m3 dead", "m3 alive", "m3 dead", "m3 alive"));
}

// A program that knows of an agent nothing but its events.
class Follower {
 public:
  void follow(const Agent& agent, Instant now) {
    if (std::exchange(run_, agent.run()) != agent.run()) {
      last_ = 0;
      by_id_.clear();
      by_name_.clear();
    }
    for (const EventRow& event : agent.roster().events(now, last_)) {
      last_ = event.number;
      const bool is_gone = event.what == "dead" || event.what == "left" || event.what == "withdrawn";
      const std::string service = event.service.key();
      by_id_.erase({event.member_id, service});
      by_name_.erase({event.member, service});
      if (is_gone) continue;
      by_id_[{event.member_id, service}] = event.what;
      by_name_.insert({event.member, service});
    }
  }
  // What the agent lists.
  void expect(const Agent& agent, Instant now) const {
    decltype(by_id_) by_id;
    decltype(by_name_) by_name;
    for (const MemberRow& row : agent.roster().members(now)) {
      if (row.life > gossip::Life::suspected) continue;
      by_id[{row.id, ""}] = to_string(row.life);
      by_name.insert({row.name, ""});
    }
    for (const ServiceRow& row : agent.roster().services(now)) {
      by_id[{row.member_id, row.service.key()}] = row.service.passing ? "passing" : "failing";
      by_name.insert({row.member, row.service.key()});
    }
    EXPECT_EQ(by_id_, by_id);
    EXPECT_EQ(by_name_, by_name);
  }

 private:
  uint64_t run_ = 0;
  uint64_t last_ = 0;
  std::map<std::pair<gossip::MemberId, std::string>, std::string> by_id_;
  std::set<std::pair<std::string, std::string>> by_name_;
};

TEST_F(AgentTest, E1_WhoFollowsTheEventsKnowsWhoIsThere) {
  constexpr uint32_t kHosts = 5;
  for (uint32_t host = 1; host <= kHosts; ++host) start(host);
  Random random(1);
  Follower follower;
  for (int step = 0; step < 600 && !HasFailure(); ++step) {
    const auto host = static_cast<uint32_t>(random.between(1, kHosts));
    const bool runs = agents_[host] != nullptr;
    switch (random.below(8)) {
      case 0:
        if (host != 1) agents_[host].reset();
        break;
      case 1:
      case 2:  // as a new member or the same, and at times with a name that another machine has
        start(host, {}, random.chance(1, 4) ? "m2" : "", gossip::MemberId(random.chance(1, 3) ? host : 0));
        break;
      case 3:
        if (runs && host != 1) agents_[host]->leave([] {});
        break;
      case 4:
        world_.partition({1, 2}, {3, 4, 5});
        break;
      case 5:
        world_.heal_all();
        break;
      default:
        if (!runs) break;
        agents_[host]->announce({.name = "web",
                                 .id = random.chance(1, 2) ? "2" : "",
                                 .port = 80,
                                 .tags = {},
                                 .passing = random.chance(2, 3),
                                 .reason = {}});
        if (random.chance(1, 3)) agents_[host]->withdraw("web");
    }
    world_.run_for(Duration::millis(static_cast<int64_t>(random.between(50, 8000))));
    follower.follow(*agents_[1], now(1));
    follower.expect(*agents_[1], now(1));
  }
}

TEST_F(AgentTest, E1_AServiceStaysWhenAnotherMachineOfThatNameWithdrawsIts) {
  start(1);
  const Service web{.name = "web", .port = 80, .tags = {}, .passing = true, .reason = {}};
  for (const uint32_t host : {2U, 3U}) start(host, {}, "twin").announce(web);
  world_.run_for(Duration::seconds(5));
  agents_[3]->withdraw("web");
  world_.run_for(Duration::seconds(5));
  ASSERT_THAT(services(1), ElementsAre("web twin healthy"));
  Follower follower;
  follower.follow(*agents_[1], now(1));
  follower.expect(*agents_[1], now(1));
}

TEST_F(AgentTest, WhoLeavesSaysSo) {
  start(1);
  start(2);
  world_.run_for(Duration::seconds(5));
  bool left = false;
  agents_[2]->leave([&] { left = true; });
  EXPECT_TRUE(world_.run_until([&] { return left; }, Duration::seconds(4)));
  agents_.erase(2);
  EXPECT_THAT(members(1), ElementsAre("m1 alive", "m2 left"));
  start(2);
  world_.run_for(Duration::seconds(5));
  EXPECT_THAT(members(1), ElementsAre("m1 alive", "m2 alive")) << "with another id, and the same name";
}

TEST_F(AgentTest, A2_KeysChangeWhileTheyRun) {
  for (const uint32_t host : {1U, 2U, 3U}) start(host, kOldKey);
  start(4, kNewKey);
  world_.run_for(Duration::seconds(5));
  EXPECT_THAT(members(1), ElementsAre("m1 alive", "m2 alive", "m3 alive"));
  EXPECT_GT(agents_[1]->figures().refused, 0U);
  EXPECT_TRUE(agents_[4]->alone());
  const std::string both = std::string(kOldKey) + "\n" + std::string(kNewKey);
  const std::string turned = std::string(kNewKey) + "\n" + std::string(kOldKey);
  for (const std::string& keys : {both, turned, std::string(kNewKey)}) {
    for (const uint32_t host : {1U, 2U, 3U}) {
      agents_[host]->use_keys(*wire::gossip::parse_keys(keys));
      world_.run_for(Duration::seconds(20));
      EXPECT_THAT(members(2), testing::IsSupersetOf({"m1 alive", "m2 alive", "m3 alive"}));
    }
  }
  world_.run_for(Duration::seconds(40));
  EXPECT_THAT(members(4), ElementsAre("m1 alive", "m2 alive", "m3 alive", "m4 alive"));
}

TEST_F(AgentTest, AnAddressMustBeOneThatOthersReach) {
  const env::World at = world_.host(1).env();
  const auto agent =
      Agent::start({.clock = at.clock, .executor = at.executor, .network = at.network, .entropy = at.entropy},
                   {.name = "m",
                    .id = {},
                    .group = {},
                    .listen = {.host = "0.0.0.0", .port = 1},
                    .advertise = {.host = "::", .port = 0},
                    .join = {},
                    .tags = {},
                    .keys = {},
                    .gossip = {}});
  ASSERT_FALSE(agent);
  EXPECT_THAT(agent.error().message, HasSubstr("every address"));
}

}  // namespace
}  // namespace conclave::registry::agent_test
