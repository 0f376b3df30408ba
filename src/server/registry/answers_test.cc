#include "server/registry/answers.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "registry/zone.h"
#include "sim/world/world.h"

namespace conclave::server::answers_test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class AnswersTest : public testing::Test {
 protected:
  AnswersTest() {
    const env::World at = world_.host(1).env();
    agent_ = *registry::Agent::start(
        {.clock = at.clock, .executor = at.executor, .network = at.network, .entropy = at.entropy},
        {.name = "m1",
         .id = gossip::MemberId(0xAB),
         .group = "test",
         .listen = {.host = "host-1", .port = 7946},
         .advertise = {.host = "10.0.0.1", .port = 0},
         .join = {},
         .tags = {{"role", "d\"b"}},
         .keys = {},
         .gossip = {}});
    agent_->announce({.name = "web", .port = 80, .tags = {"v1"}, .passing = true, .reason = {}});
    agent_->announce({.name = "batch", .port = 0, .tags = {}, .passing = false, .reason = "exit code 2"});
    world_.run_for(Duration::seconds(3));
  }
  // Status 0: not yet.
  http::Response ask(const http::Request& request) {
    return answer({.agent = *agent_,
                   .clock = world_.host(1).env().clock,
                   .renew =
                       [this](const std::string& service, const Result<>& health) {
                         renewed_ = service + (health ? " passes" : ": " + health.error().message);
                         return service == "web";
                       }},
                  request)
        .value_or(http::Response{.status = 0});
  }
  http::Response ask(const std::string& path, std::map<std::string, std::string> query = {},
                     const std::string& method = "GET") {
    return ask(http::Request{.method = method, .path = path, .query = std::move(query), .host = {}});
  }

  sim::World world_{1};
  std::unique_ptr<registry::Agent> agent_;
  std::string renewed_;
};

TEST_F(AnswersTest, MembersWithTheirAges) {
  const http::Response response = ask("/v1/members");
  EXPECT_EQ(response.type, "application/json");
  EXPECT_THAT(response.body,
              AllOf(HasSubstr(R"("agent":"m1","silence_ms":3000,"members":[{"name":"m1","id":"00000000000000ab",)"),
                    HasSubstr(R"("address":"10.0.0.1:7946","state":"alive","tags":{"role":"d\"b"},"since_ms":)"),
                    HasSubstr(R"("heard_ms":0}]})")));
  EXPECT_THAT(ask("/v1/members", {{"text", ""}}).body,
              AllOf(HasSubstr("MEMBER  STATE  ADDRESS"), HasSubstr("m1      alive  10.0.0.1:7946  3 s"),
                    HasSubstr("m1 is not in contact with any other member")));
}

TEST_F(AnswersTest, Services) {
  EXPECT_THAT(ask("/v1/services").body, AllOf(HasSubstr(R"("service":"batch")"), HasSubstr(R"("service":"web")")));
  EXPECT_THAT(ask("/v1/services/web").body,
              AllOf(HasSubstr(R"("port":80,"tags":["v1"],"healthy":true)"), Not(HasSubstr("batch"))));
  EXPECT_THAT(ask("/v1/services", {{"text", ""}}).body,
              AllOf(HasSubstr(" 10.0.0.1:80 "), HasSubstr(" 10.0.0.1 "), HasSubstr("failing")));
  EXPECT_THAT(ask("/v1/services/none").body, HasSubstr(R"("services":[])"));
  EXPECT_EQ(ask("/v1/services/web/pass").status, 404U) << "nothing is done by GET";
  EXPECT_THAT(ask("/v1/services/Web").body, HasSubstr("lowercase letters"));
}

TEST_F(AnswersTest, Events) {
  EXPECT_THAT(ask("/v1/events").body,
              AllOf(HasSubstr(R"("number":1,"member":"m1","service":null,"what":"alive")"), HasSubstr("failing")));
  EXPECT_THAT(ask("/v1/events", {{"after", "1"}}).body, Not(HasSubstr(R"("number":1,)")));
  EXPECT_EQ(ask("/v1/events", {{"after", "x"}}).status, 400U);
  EXPECT_THAT(ask("/v1/events").body, HasSubstr(R"("service_id":null,"member_id":"00000000000000ab"})"));
}

// Programs of before name no run, and go by `after` alone.
TEST_F(AnswersTest, EventsOfAnotherRunAreAllNew) {
  const std::string run = fmt::format("{:016x}", agent_->run());
  const std::string named = fmt::format(R"("run":"{}")", run);
  for (const char* path : {"/v1/events", "/v1/members", "/v1/services", "/v1/agent"}) {
    EXPECT_THAT(ask(path).body, HasSubstr(named)) << path;
  }
  EXPECT_THAT(ask("/v1/events", {{"after", "1"}, {"run", run}}).body, Not(HasSubstr(R"("number":1,)")));
  const std::map<std::string, std::string> of_before{{"after", "2"}, {"run", "0123456789abcdef"}, {"wait_ms", "1000"}};
  EXPECT_THAT(ask("/v1/events", of_before).body, HasSubstr(R"("number":1,)"));
}

TEST_F(AnswersTest, ForgetsWhoIsGone) {
  EXPECT_EQ(ask("/v1/members/m1/forget", {}, "PUT").status, 409U) << "it is there";
  EXPECT_EQ(ask("/v1/members/m2/forget", {}, "PUT").status, 404U);
  EXPECT_EQ(ask("/v1/members/m2/forget").status, 404U) << "nothing is done by GET";
}

TEST_F(AnswersTest, WhoHasHeardOfAllEventsMayWait) {
  const uint64_t last = agent_->roster().events(world_.host(1).env().clock.now()).back().number;
  http::Request request{.path = "/v1/events", .query = {{"after", std::to_string(last)}}, .host = {}};
  EXPECT_THAT(ask(request).body, HasSubstr(R"("events":[])"));
  request.query["wait_ms"] = "2000";
  EXPECT_EQ(ask(request).status, 0U);
  request.waited = Duration::seconds(2);
  EXPECT_THAT(ask(request).body, HasSubstr(R"("events":[])"));
  request.waited = {};
  agent_->withdraw("web");
  world_.run_for(Duration::seconds(1));
  EXPECT_THAT(ask(request).body, HasSubstr("withdrawn"));
  request.query["wait_ms"] = "2s";
  EXPECT_EQ(ask(request).status, 400U);
}

TEST_F(AnswersTest, AServiceSaysThatItIsWell) {
  EXPECT_EQ(ask("/v1/services/web/pass", {}, "PUT").status, 200U);
  EXPECT_EQ(renewed_, "web passes");
  EXPECT_EQ(ask("/v1/services/web/fail", {}, "PUT").status, 200U);
  EXPECT_EQ(renewed_, "web: the service reported a failure");
  ask("/v1/services/web/fail", {{"reason", "disk full"}}, "PUT");
  EXPECT_EQ(renewed_, "web: disk full");
  EXPECT_EQ(ask("/v1/services/other/pass", {}, "PUT").status, 404U);
  ask("/v1/services/web/2/pass", {}, "PUT");
  EXPECT_EQ(renewed_, "web/2 passes");
  for (const char* path : {"/", "/v1/services", "/v1/services/pass", "/v1/servicesweb/pass", "/v1/members//forget",
                           "/v1/services/web", "/pass"}) {
    EXPECT_EQ(ask(path, {}, "PUT").status, 404U) << path;
  }
  EXPECT_EQ(ask("/v1/services/web/pass", {}, "POST").status, 405U);
  EXPECT_THAT(http::write_response(ask("/v1/members", {}, "POST"), true), HasSubstr("\r\nAllow: GET, HEAD, PUT\r\n"));
  EXPECT_EQ(ask("/v2").status, 404U);
}

TEST_F(AnswersTest, RecordsOfTheHealthy) {
  EXPECT_EQ(ask("/v1/zone").type, "text/dns");
  EXPECT_EQ(ask("/v1/zone").body,
            "web A 10.0.0.1\nweb SRV 0 10 80 m1.member\n_web._tcp SRV 0 10 80 m1.member\nm1.member A 10.0.0.1\n");
}

TEST_F(AnswersTest, AClientThatHasTheZoneMayWaitForAnotherOne) {
  http::Request request{.path = "/v1/zone",
                        .query = {{"known", registry::zone_mark(ask("/v1/zone").body)}, {"wait_ms", "2000"}},
                        .host = {}};
  EXPECT_EQ(ask(request).status, 0U);
  request.waited = Duration::seconds(2);
  EXPECT_EQ(ask(request).body, ask("/v1/zone").body);
  request.waited = {};
  agent_->announce({.name = "web", .port = 81, .tags = {"v1"}, .passing = true, .reason = {}});
  world_.run_for(Duration::millis(50));
  EXPECT_THAT(ask(request).body, HasSubstr("web SRV 0 10 81 ")) << "another port is no event, but another zone";
  request.query["known"] = "";
  EXPECT_EQ(ask(request).status, 200U);
}

TEST(AgentAnswers, Ages) {
  EXPECT_EQ(age_text(Duration::millis(340)), "340 ms");
  EXPECT_EQ(age_text(Duration::seconds(119)), "119 s");
  EXPECT_EQ(age_text(Duration::seconds(7'199)), "119 min");
  EXPECT_EQ(age_text(Duration::seconds(100'000)), "27 h");
  EXPECT_EQ(age_text(Duration::seconds(1'000'000)), "11 d");
}

}  // namespace
}  // namespace conclave::server::answers_test
