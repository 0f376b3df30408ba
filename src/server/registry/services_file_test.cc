#include "server/registry/services_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::server::services_file_test {
namespace {

using registry::CheckSpec;
using registry::ServiceSpec;

std::string problem(const std::string& text) {
  settings::Problems problems;
  parse_services(text, "services.toml", &problems);
  return problems.has_errors() ? to_string(problems.sorted().front()) : "none";
}

TEST(ServicesFile, HasServicesAndTheirChecks) {
  settings::Problems problems;
  const auto services = parse_services(R"(
[[service]]
name = "web"
port = 8080
tags = ["v2"]
[[service.check]]
http = "http://localhost:8080/health?deep=1#x"
every_ms = 2000
timeout_ms = 500
failures = 3
[[service.check]]
command = ["/usr/bin/test", "-e", "/a b"]

[[service]]
name = "db"
check = [{ tcp = "[::1]:5432" }, { ttl_ms = 30000 }, { http = "http://10.0.0.1" }]
)",
                                       "services.toml", &problems);
  ASSERT_FALSE(problems.has_errors()) << to_string(problems.sorted().front());
  const ServiceSpec web{
      .name = "web",
      .port = 8080,
      .tags = {"v2"},
      .checks = {CheckSpec{.what = registry::HttpCheck{.address = {.host = "localhost", .port = 8080},
                                                       .target = "/health?deep=1"},
                           .every = Duration::seconds(2),
                           .patience = Duration::millis(500),
                           .failures = 3},
                 CheckSpec{.what = registry::CommandCheck{.arguments = {"/usr/bin/test", "-e", "/a b"}}}}};
  const ServiceSpec db{
      .name = "db",
      .port = 0,
      .tags = {},
      .checks = {CheckSpec{.what = registry::TcpCheck{.address = {.host = "::1", .port = 5432}}},
                 CheckSpec{.what = registry::TtlCheck{}, .every = Duration::seconds(30)},
                 CheckSpec{.what = registry::HttpCheck{.address = {.host = "10.0.0.1", .port = 80}, .target = "/"}}}};
  EXPECT_EQ(services, (std::vector<ServiceSpec>{web, db}));
  EXPECT_EQ(problem(""), "none");
}

TEST(ServicesFile, AddressMetadataAndLongTags) {
  settings::Problems problems;
  const std::string rule = "traefik.http.routers.web.rule=Host(`example.com`) && PathPrefix(`/a`)";
  const auto services = parse_services(
      "[[service]]\nname = 'web'\naddress = '10.1.1.1'\nmeta = { Team = 'a b' }\ntags = ['" + rule + "']\n",
      "services.toml", &problems);
  ASSERT_FALSE(problems.has_errors()) << to_string(problems.sorted().front());
  EXPECT_EQ(
      services,
      (std::vector<ServiceSpec>{{.name = "web", .tags = {rule}, .address = "10.1.1.1", .meta = {{"Team", "a b"}}}}));
}

TEST(ServicesFile, SeveralOfOneName) {
  settings::Problems problems;
  const auto services = parse_services("[[service]]\nname = 'web'\n[[service]]\nname = 'web'\nid = '2'\nport = 81\n",
                                       "services.toml", &problems);
  ASSERT_FALSE(problems.has_errors()) << to_string(problems.sorted().front());
  EXPECT_EQ(services, (std::vector<ServiceSpec>{{.name = "web"}, {.name = "web", .id = "2", .port = 81}}));
}

TEST(ServicesFile, SaysWhatIsWrongAndWhere) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"[[service]\n", "services.toml:1: error: invalid TOML"},
      {"[service]\nname = 'a'\n", "services.toml:1: error: service must be a list of tables: write [[service]]"},
      {"[[services]]\nname = 'a'\n", "unknown key services: did you mean service?"},
      {"[[service]]\nport = 1\n", "the name of the service is missing"},
      {"[[service]]\nname = 'A'\n", "services.toml:2: error: \"A\" is not a valid name"},
      {"[[service]]\nname = 'a'\n[[service]]\nname = 'a'\n", "two services are named a: give each a unique id"},
      {"[[service]]\nname = 'a'\nid = '1'\n[[service]]\nname = 'a'\nid = '1'\n", "two services are named a/1"},
      {"[[service]]\nname = 'a'\nid = 'B'\n", "services.toml:3: error: \"B\" is not a valid name"},
      {"[[service]]\nname = '" + std::string(50, 'a') + "'\nid = '123456'\n", "longer than 55 characters together"},
      {"[[service]]\nname = 'a'\naddress = '10.0.0.1:80'\n", "is not a valid service address"},
      {"[[service]]\nname = 'a'\nmeta = { 'a.b' = 'c' }\n", "is not a valid metadata key"},
      {"[[service]]\nname = 'a'\nmeta = { a = 1 }\n", "a must be a string"},
      {"[[service]]\nname = 'a'\nport = '80'\n", "from 1 to 65535, without quotes"},
      {"[[service]]\nname = 'a'\nprot = 80\n", "unknown service key prot: did you mean port?"},
      {"[[service]]\nname = 'a'\ncheck = [{}]\n", "a health check needs exactly one of tcp, http, command and ttl_ms"},
      {"[[service]]\nname = 'a'\ncheck = [{tcp = 'a:1', ttl_ms = 1000}]\n", "a health check needs exactly one of"},
      {"[[service]]\nname = 'a'\ncheck = [{tcp = 'a'}]\n", "tcp: "},
      {"[[service]]\nname = 'a'\ncheck = [{http = 'https://a'}]\n", "HTTPS is not supported"},
      {"[[service]]\nname = 'a'\ncheck = [{http = 'http://a/b c'}]\n", "%XX"},
      {"[[service]]\nname = 'a'\ncheck = [{command = 'test -e /x'}]\n", "command must be a list of strings"},
      {"[[service]]\nname = 'a'\ncheck = [{command = []}]\n", "no program is specified"},
      {"[[service]]\nname = 'a'\ncheck = [{ttl_ms = 1}]\n", "from 100 to"},
  };
  for (const auto& [text, reason] : cases) EXPECT_THAT(problem(text), testing::HasSubstr(reason)) << text;
}

}  // namespace
}  // namespace conclave::server::services_file_test
