// Consul's API on agents in the simulated world.
#include "server/registry/api.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/checksum.h"
#include "server/consul/request.h"
#include "server/registry/saved_services.h"
#include "sim/world/world.h"

namespace conclave::server::api_test {
namespace {

using consul::Json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr char kRegister[] = "agent/service/register";

class RegistryApiTest : public testing::Test {
 protected:
  struct Machine {
    std::unique_ptr<registry::Agent> agent;
    std::unique_ptr<ServiceSaver> saver;
    std::unique_ptr<registry::LocalServices> local;
    std::unique_ptr<RegistryApi> api;
  };

  // Every agent joins the one on host 1.
  Machine& start(uint32_t host, std::vector<registry::ServiceSpec> file = {}) {
    machines_.erase(host);
    Machine& machine = machines_[host];
    const env::World at = world_.host(host).env();
    machine.agent = *registry::Agent::start(
        {.clock = at.clock, .executor = at.executor, .network = at.network, .entropy = at.entropy},
        {.name = fmt::format("m{}", host),
         .id = gossip::MemberId(xxh3_64("", id_seed_ + host)),
         .group = "default",
         .listen = sim::World::address(host, 7946),
         .join = {sim::World::address(1, 7946)},
         .tags = {{"rack", std::to_string(host)}}});
    machine.saver = std::make_unique<ServiceSaver>(at.executor, at.snapshot_worker,
                                                   std::shared_ptr<env::Files>(&at.files, [](env::Files*) {}),
                                                   [&machine] { return machine.local->state(); });
    machine.local = std::make_unique<registry::LocalServices>(
        *machine.agent, registry::Checks::Outside{.clock = at.clock, .executor = at.executor, .network = at.network},
        [&machine] { machine.saver->changed(); });
    const auto saved = read_saved_services(at.files);
    EXPECT_TRUE(machine.local->use_file(std::move(file)));
    EXPECT_TRUE(machine.local->restore(saved.value()));
    machine.api = std::make_unique<RegistryApi>(
        RegistryApi::Parts{.agent = *machine.agent,
                           .clock = at.clock,
                           .local = machine.local.get(),
                           .saver = machine.saver.get(),
                           .writers = {"172.17.0.0/16"},
                           .own_addresses = [] { return std::vector<std::string>{"10.9.0.1"}; }});
    return machine;
  }
  void start_all(uint32_t count) {
    for (uint32_t host = 1; host <= count; ++host) start(host);
    pass(10);
  }
  void pass(int64_t seconds) { world_.run_for(Duration::seconds(seconds)); }

  http::Reply send(uint32_t host, const std::string& method, const std::string& target, const std::string& body = "") {
    http::Request request = **http::read_request(
        http::write_request(method, "localhost", "/v1/" + target, {.fields = {}, .body = body}), body.size());
    request.from = from_;
    return machines_.at(host).api->answer(request);
  }
  // Waits as the HTTP server does.
  http::Response finish(http::Reply reply) {
    auto* const later = std::get_if<http::Later>(&reply);
    if (later == nullptr) return std::get<std::optional<http::Response>>(reply).value();
    for (waited_ = {};; waited_ = waited_ + http::Server::kAskAgain) {
      if (auto response = (*later)(waited_)) return *std::move(response);
      world_.run_for(http::Server::kAskAgain);
    }
  }
  http::Response get(uint32_t host, const std::string& target) { return finish(send(host, "GET", target)); }
  http::Response put(uint32_t host, const std::string& target, const std::string& body = "") {
    return finish(send(host, "PUT", target, body));
  }
  void change(uint32_t host, const std::string& target, const std::string& body = "") {
    const http::Response response = put(host, target, body);
    EXPECT_EQ(response.status, 200U) << target << ": " << response.body;
  }
  // The machines of the instances.
  std::vector<std::string> nodes(uint32_t host, const std::string& query = "web?passing") {
    std::vector<std::string> names;
    for (const Json& entry : Json::parse(get(host, "health/service/" + query).body))
      names.push_back(entry["Node"]["Node"]);
    return names;
  }
  uint64_t index(uint32_t host, const std::string& target) {
    return std::stoull(get(host, target).fields.at("X-Consul-Index"));
  }

  sim::World world_{1};
  std::map<uint32_t, Machine> machines_;
  std::string from_ = "127.0.0.1";
  uint64_t id_seed_ = 0;
  Duration waited_;
};

// Hashes do not compress.
Json with_tags(const std::string& name, uint64_t count, uint64_t seed = 0) {
  Json service{{"Name", name}, {"Tags", Json::array()}};
  for (uint64_t i = 0; i < count; ++i) service["Tags"].push_back(fmt::format("rule=`{:x}`", xxh3_64(name, seed + i)));
  return service;
}

TEST_F(RegistryApiTest, SelectsByHealthTagAndMachine) {
  start_all(3);
  change(1, kRegister, R"({"Name":"Web","Tags":["a","B"]})");
  change(2, kRegister, R"({"name":"web","tags":["a"],"check":{"ttl":"1h","status":"warning"}})");
  pass(5);
  EXPECT_THAT(nodes(3, "WEB"), ElementsAre("m1", "m2"));
  EXPECT_THAT(nodes(3, "web?passing=1"), ElementsAre("m1"));
  EXPECT_THAT(nodes(3, "web?tag=b&tag=a"), ElementsAre("m1"));
  EXPECT_THAT(nodes(3, "web?node-meta=rack:2"), ElementsAre("m2"));
  EXPECT_THAT(nodes(2, "web?near=_agent"), ElementsAre("m2", "m1"));
  for (const char* const list : {"catalog/nodes", "health/checks/web", "health/state/any"}) {
    EXPECT_EQ(Json::parse(get(1, std::string(list) + "?near=m2").body)[0]["Node"], "m2") << list;
  }
  EXPECT_THAT(nodes(2, "web?near=m1"), ElementsAre("m1", "m2"));
  EXPECT_THAT(nodes(3, "other"), IsEmpty());
  EXPECT_EQ(Json::parse(get(3, "catalog/services").body), Json::parse(R"({"Web":["B","a"],"web":["a"]})"));
  EXPECT_EQ(Json::parse(get(3, "agent/self").body)["Config"]["Datacenter"], "dc1");
}

TEST_F(RegistryApiTest, C1_AQueryWakesOnlyForItsOwnResult) {
  start_all(2);
  change(1, kRegister, R"({"Name":"web","Tags":["a"],"Check":{"TTL":"1h","Status":"passing"}})");
  pass(5);
  const uint64_t before = index(2, "health/service/web?tag=a");
  const uint64_t of_checks = index(2, "health/state/any");
  const std::string query = fmt::format("health/service/web?tag=a&index={}&wait=1m30s", before);
  change(1, kRegister, R"({"Name":"db"})");
  change(1, kRegister, R"({"Name":"web","ID":"untagged"})");
  change(1, "agent/check/pass/service:web?note=again");
  EXPECT_EQ(index(2, query), before);
  EXPECT_EQ(waited_, Duration::seconds(90));
  EXPECT_GT(index(2, "health/state/any"), of_checks) << "Traefik must notice an instance without checks";

  http::Reply waiting = send(2, "GET", query);
  change(1, "agent/check/fail/service:web?note=full");
  const http::Response woken = finish(std::move(waiting));
  EXPECT_LT(waited_, Duration::seconds(6));
  EXPECT_THAT(woken.body, HasSubstr(R"("Output":"full")"));
  const uint64_t after = std::stoull(woken.fields.at("X-Consul-Index"));
  EXPECT_GT(after, before);

  start(2);
  EXPECT_GT(index(2, fmt::format("health/service/web?tag=a&index={}", after)), after) << "after a restart";
  EXPECT_TRUE(std::holds_alternative<std::optional<http::Response>>(
      send(2, "GET", "catalog/services?index=9" + std::to_string(after))))
      << "an index from an agent whose clock is ahead must not hide changes";
}

TEST_F(RegistryApiTest, BlockingQueriesAreLimitedAndLeaveRoomForOtherRequests) {
  start_all(1);
  const std::string query = fmt::format("catalog/services?index={}", index(1, "catalog/services"));
  std::vector<http::Reply> waiting;
  while (waiting.size() < consul::Catalog::kWaitingMax) waiting.push_back(send(1, "GET", query));
  EXPECT_TRUE(std::holds_alternative<http::Later>(waiting.back()));
  EXPECT_EQ(get(1, query).status, 429U);
  EXPECT_EQ(get(1, "catalog/services").status, 200U);
  waiting.pop_back();
  EXPECT_TRUE(std::holds_alternative<http::Later>(send(1, "GET", query)));
}

TEST_F(RegistryApiTest, C2_AnAgentThatHasNotJoinedListsNothing) {
  start(2);
  change(2, kRegister, R"({"Name":"web"})");
  pass(3600);
  for (const char* target : {"catalog/services", "health/service/web", "health/state/any", "services/db", "zone"}) {
    EXPECT_EQ(get(2, target).status, 503U) << target;
  }
  for (const char* target : {"agent/self", "agent/services", "services/web", "members"}) {
    EXPECT_EQ(get(2, target).status, 200U) << target;
  }
  start(1);
  EXPECT_THAT(nodes(2), ElementsAre("m2")) << "the request waits for the agent to join";
}

TEST_F(RegistryApiTest, C2_TheFirstAnswerAfterAStartIsComplete) {
  constexpr uint32_t kMachines = 70;  // more than one comparison covers
  start_all(kMachines);
  for (uint32_t host = 1; host <= kMachines; ++host) change(host, kRegister, with_tags("web", 60).dump());
  pass(60);
  start(kMachines + 1);
  ASSERT_TRUE(world_.run_until([&] { return machines_[kMachines + 1].agent->joined(); }, Duration::seconds(60)));
  EXPECT_EQ(nodes(kMachines + 1).size(), kMachines);
}

TEST_F(RegistryApiTest, C3_AnAgentThatIsCutOffKeepsItsInstances) {
  start_all(4);
  for (const uint32_t host : {2U, 3U}) change(host, kRegister, R"({"Name":"web"})");
  for (const uint32_t host : {2U, 4U}) change(host, kRegister, R"({"Name":"db"})");
  pass(5);
  world_.isolate(4);
  pass(5);
  for (int second = 0; second < 60; ++second, pass(1)) {
    EXPECT_THAT(nodes(4), ElementsAre("m2", "m3")) << second;
    EXPECT_THAT(nodes(4, "db?passing"), ElementsAre("m4")) << second;
  }
  EXPECT_EQ(get(4, "catalog/services").fields.at("X-Consul-KnownLeader"), "false");
  EXPECT_EQ(get(4, "health/service/new").status, 503U);
  EXPECT_EQ(get(4, "services/new").status, 503U);
  EXPECT_THAT(get(4, "zone").body, testing::StartsWith("; incomplete\n"));

  EXPECT_THAT(nodes(1, "db?passing"), ElementsAre("m2"));
  EXPECT_THAT(nodes(1, "db"), ElementsAre("m2", "m4")) << "monitoring keeps the target on a dead machine";
  world_.heal_all();
  pass(30);
  EXPECT_EQ(get(4, "health/service/new").body, "[]\n");
  EXPECT_THAT(nodes(1, "db?passing"), ElementsAre("m2", "m4"));
}

TEST_F(RegistryApiTest, AMachineThatHasLeftHasNoServicesUnderAFormerId) {
  start_all(3);
  change(3, kRegister, R"({"Name":"web"})");
  pass(5);
  id_seed_ = 100;
  start(3);
  pass(30);
  EXPECT_THAT(nodes(1, "web"), ElementsAre("m3"));
  machines_[3].agent->leave([] {});
  pass(30);
  EXPECT_THAT(nodes(1, "web"), IsEmpty());
}

TEST_F(RegistryApiTest, AServiceStaysListedWhileItsNewTagsSpread) {
  start_all(3);
  const Json before = with_tags("web", 200);
  const Json after = with_tags("web", 150, 1000);
  change(1, kRegister, before.dump());
  pass(20);
  change(1, kRegister, after.dump());
  Json seen;
  for (int step = 0; step < 400; ++step, world_.run_for(Duration::millis(50))) {
    seen = Json::parse(get(3, "health/service/web").body).at(0)["Service"]["Tags"];
    ASSERT_TRUE(seen == before["Tags"] || seen == after["Tags"]);
  }
  EXPECT_EQ(seen, after["Tags"]);
}

TEST_F(RegistryApiTest, ManyDeploysLeaveOnlyTheLastInstance) {
  start_all(3);
  for (uint64_t i = 0; i < 200; ++i) {
    Json service = with_tags("web", 60, i);
    service["ID"] = fmt::format("Web:{}", i);
    change(1, kRegister, service.dump());
    if (i > 0) change(1, fmt::format("agent/service/deregister/Web:{}", i - 1));
  }
  pass(60);
  EXPECT_THAT(nodes(3), ElementsAre("m1"));
  EXPECT_THAT(get(3, "health/service/web").body, HasSubstr("Web:199"));
}

TEST_F(RegistryApiTest, OnlyLocalCallersAndNamedNetworksMayWrite) {
  start(1, {{.name = "batch", .checks = {{.what = registry::TtlCheck{}}}}});
  const std::string service = R"({"Name":"web","Check":{"TTL":"1h"}})";
  for (const char* from : {"127.0.0.1", "::1", "::ffff:127.0.0.1", "10.9.0.1", "172.17.0.5", "::ffff:172.17.0.5"}) {
    from_ = from;
    change(1, kRegister, service);
    change(1, "services/web/pass");
  }
  from_ = "172.18.0.5";
  for (const char* target : {kRegister, "agent/service/deregister/web", "agent/maintenance?enable=true",
                             "agent/check/fail/service:web", "services/web/fail"}) {
    EXPECT_EQ(put(1, target, service).status, 403U) << target;
  }
  change(1, "services/batch/pass");  // as in earlier releases
  EXPECT_THAT(nodes(1), ElementsAre("m1"));
}

TEST_F(RegistryApiTest, SaysWhatIsNotSupported) {
  start(1, {{.name = "file", .checks = {{.what = registry::TtlCheck{}}}}});
  const std::vector<std::pair<std::string, std::string>> definitions{
      {R"({"Name":"a","Check":{"Args":["true"],"Interval":"1s"}})", "command checks cannot be registered"},
      {R"({"Name":"a","Checks":[{"script":"true","TTL":"1s"}]})", "command checks cannot be registered"},
      {R"({"Name":"a","Check":{"GRPC":"a:1","Interval":"1s"}})", "other kinds are not supported"},
      {R"({"Name":"a","Check":{"HTTP":"https://a","Interval":"1s"}})", "HTTPS is not supported"},
      {R"({"Name":"a","Check":{"HTTP":"http://a","Interval":"1s","Header":{"a":["b"]}}})", "field Header is not"},
      {R"({"Name":"a","Check":{"TTL":"1ms"}})", "at least 100ms"},
      {R"({"Name":"a","Check":{"TTL":"1s","CheckID":"service:file"}})", "already has the check ID"},
      {R"({"Name":"a","Kind":"connect-proxy"})", "field Kind is not supported"},
      {R"({"Name":"a","Weights":{"Passing":5,"Warning":1}})", "Weights other than 1"},
      {R"({"Name":"a.b"})", "is not a valid name"},
      {R"({"Name":"a","Port":65536})", "Port must be"},
      {R"({"Name":"a","Address":"10.0.0.256"})", "not a valid service address"},
      {R"({"Name":"a","Tags":["a\nb"]})", "without control characters"},
      {R"({"Name":"file"})", "defined in the services file"},
      {std::string(100'000, '['), "nested too deeply"}};
  for (const auto& [body, reason] : definitions) {
    const http::Response response = put(1, kRegister, body);
    EXPECT_GE(response.status, 400U);
    EXPECT_THAT(response.body, HasSubstr(reason));
  }
  for (const char* target : {"kv/a", "session/list", "agent/members", "health/connect/a"}) {
    EXPECT_EQ(get(1, target).status, 501U) << target;
  }
  for (const char* query : {"filter=a", "consistent", "dc=other", "wait=5", "index=-1"}) {
    EXPECT_EQ(get(1, std::string("health/service/a?") + query).status, 400U) << query;
  }
  EXPECT_EQ(get(1, "agent/service/deregister/file").status, 405U);
  EXPECT_EQ(put(1, "agent/service/deregister/file").status, 409U);
  EXPECT_EQ(put(1, "agent/check/deregister/service:file").status, 409U);
  EXPECT_EQ(machines_[1].local->list().size(), 1U);

  change(1, kRegister, R"({"Name":"a","Kind":"","Port":65535,"Connect":null,"Proxy":{"Expose":{}},"Meta":null,
      "EnableTagOverride":false,"Weights":{"Passing":1,"Warning":1},"Check":{"TTL":"100ms","Header":{},"Args":[]}})");
  EXPECT_EQ(get(1, "health/service/a?stale&cached&dc=dc1&token=x&filter=&wait=0").status, 200U);
}

TEST_F(RegistryApiTest, AMachineHasRoomForItsLimitOfServicesWithTraefiksRules) {
  start_all(2);
  for (size_t i = 0; i < registry::kServicesMax; ++i) {
    Json service{{"Name", fmt::format("shop-{}", i)}, {"Address", "10.1.1.1"}, {"Check", {{"TTL", "1h"}}}};
    for (const char* route : {"api", "admin"}) {
      const std::string router = fmt::format("traefik.http.routers.shop-{}-{}", i, route);
      service["Tags"].push_back(
          fmt::format("{}.rule=Host(`shop-{}.example.com`) && PathPrefix(`/{}`)", router, i, route));
      service["Tags"].push_back(router + ".entrypoints=websecure");
      service["Tags"].push_back(router + ".tls.certresolver=letsencrypt");
      service["Tags"].push_back(router + ".middlewares=compress@file,secure-headers@file");
    }
    change(1, kRegister, service.dump());
  }
  EXPECT_THAT(put(1, kRegister, R"({"Name":"more"})").body, HasSubstr("at most 32 services"));
  size_t grown = 0;
  while (put(1, kRegister, with_tags(fmt::format("shop-{}", grown), 250).dump()).status == 200) ++grown;
  EXPECT_THAT(put(1, kRegister, with_tags("shop-31", 250).dump()).body, HasSubstr("are too large"));
  change(1, "agent/maintenance?enable=true");
  pass(60);
  EXPECT_EQ(get(2, "catalog/services").body, get(1, "catalog/services").body);
  EXPECT_EQ(Json::parse(get(2, "catalog/services").body).size(), registry::kServicesMax);
  EXPECT_THAT(get(2, "health/service/shop-0").body, HasSubstr("_node_maintenance"));
}

TEST_F(RegistryApiTest, AHeartbeatLastsForItsTtlAcrossARestart) {
  const registry::ServiceSpec file{.name = "batch",
                                   .checks = {{.what = registry::TtlCheck{}, .every = Duration::seconds(60)}}};
  start(1, {file});
  change(1, kRegister, R"({"Name":"web","Check":{"TTL":"60s","Status":"passing"}})");
  change(1, "services/batch/pass");
  pass(40);
  start(1, {file});
  pass(10);
  EXPECT_THAT(nodes(1), ElementsAre("m1"));
  EXPECT_THAT(nodes(1, "batch?passing"), ElementsAre("m1"));
  pass(11);
  EXPECT_THAT(nodes(1), IsEmpty());
  EXPECT_THAT(nodes(1, "batch?passing"), IsEmpty());
  start(1, {file});
  EXPECT_THAT(nodes(1), IsEmpty()) << "the initial status does not apply again";
  EXPECT_THAT(nodes(1, "web"), ElementsAre("m1"));
}

TEST_F(RegistryApiTest, AServiceThatStaysCriticalIsDeregistered) {
  start(1);
  change(1, kRegister, R"({"Name":"web","Check":{"TTL":"10s","DeregisterCriticalServiceAfter":"90s"}})");
  pass(80);
  change(1, "agent/check/pass/service:web");
  pass(95);
  EXPECT_THAT(nodes(1, "web"), ElementsAre("m1"));
  pass(10);
  EXPECT_THAT(nodes(1, "web"), IsEmpty());
  start(1);
  EXPECT_THAT(nodes(1, "web"), IsEmpty());
}

TEST_F(RegistryApiTest, RegisteringAgainRestartsTheTimers) {
  start(1);
  for (int i = 0; i < 5; ++i) {
    change(1, kRegister, R"({"Name":"web","Check":{"TTL":"50s","Status":"passing"}})");
    change(1, kRegister, R"({"Name":"db","Check":{"TTL":"1s","DeregisterCriticalServiceAfter":"1m"}})");
    pass(40);
    EXPECT_THAT(nodes(1), ElementsAre("m1")) << i;
    EXPECT_THAT(nodes(1, "db"), ElementsAre("m1")) << i;
  }
  pass(25);
  EXPECT_THAT(nodes(1), IsEmpty());
  EXPECT_THAT(nodes(1, "db"), IsEmpty());
}

// Spring Cloud Consul reports a service as down if it gets no leader.
TEST_F(RegistryApiTest, AcceptsWhatClientLibrariesSendByDefault) {
  const std::string address = start(2).agent->address();  // It has not joined.
  EXPECT_EQ(Json::parse(get(2, "status/leader").body), address);
  EXPECT_EQ(Json::parse(get(2, "status/peers").body), Json::array({address}));
  change(2, kRegister, R"({"Name":"web","EnableTagOverride":true,"Check":{"TTL":"1h","Notes":"two\nlines"}})");
  EXPECT_EQ(Json::parse(get(2, "agent/checks").body)["service:web"]["Notes"], "two lines");
}

TEST_F(RegistryApiTest, TheFileDisplacesARegistrationWithItsId) {
  Machine& machine = start(1);
  change(1, kRegister, R"({"Name":"web","Port":1})");
  change(1, kRegister, R"({"Name":"db"})");
  EXPECT_TRUE(machine.local->use_file({{.name = "web", .port = 2}}));
  const Json services = Json::parse(get(1, "agent/services").body);
  EXPECT_EQ(services["web"]["Port"], 2);
  EXPECT_TRUE(services.contains("db"));
}

// Holds the writes back, as a hung disk does.
struct HungWorker : env::Worker {
  void submit(Task /*work*/, Task /*done*/) override {}
};

TEST_F(RegistryApiTest, AChangeThatIsNotSavedIsNotConfirmed) {
  Machine& machine = start(1);
  pass(1);
  HungWorker worker;
  const env::World at = world_.host(1).env();
  machine.saver = std::make_unique<ServiceSaver>(at.executor, worker, nullptr, [] { return registry::LocalState(); });
  machine.api = std::make_unique<RegistryApi>(RegistryApi::Parts{
      .agent = *machine.agent, .clock = at.clock, .local = machine.local.get(), .saver = machine.saver.get()});
  EXPECT_EQ(put(1, kRegister, R"({"Name":"web","Check":{"TTL":"1h"}})").status, 500U);
  change(1, "agent/check/pass/service:web");
  EXPECT_THAT(nodes(1), ElementsAre("m1"));
}

TEST(ConsulRequest, Durations) {
  EXPECT_EQ(consul::parse_duration("1h2m0.5s"), Duration::millis(3'720'500));
  EXPECT_EQ(consul::parse_duration("120000ms"), Duration::seconds(120));
  for (const char* text : {"", "5", "s", "-1s", "1d", "1..s", "1 s", "1e9s", "99999999999999999999h"}) {
    EXPECT_EQ(consul::parse_duration(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace conclave::server::api_test
