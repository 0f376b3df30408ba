// Requests as browsers send them, over a socket of this machine.
#include "server/page/guards.h"

#include <gmock/gmock.h>
#include <memory>

#include "server/testing/http_client.h"

namespace conclave::server {
namespace {

using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

class GuardsTest : public testing::Test {
 protected:
  GuardsTest() {
    const auto answer = [](const Question& question) {
      return HttpAnswer{.body = "token=" + std::string(question.token)};
    };
    paths = {{"GET", "/v1/nodes", Access::reader, answer},
             {"GET", "/v1/cell", Access::anybody, answer},
             {"POST", "/v1/login", Access::local, answer},
             {"POST", "/v1/change", Access::user, answer}};
    server = *HttpServer::listen({"127.0.0.1", 0}, [this](const HttpRequest& request) {
      HttpRequest seen = request;
      if (!from.empty()) seen.from.host = from;
      if (auto refused = refuse_host(seen, door)) return *std::move(refused);
      return answer_guarded(seen, door, paths, [this](auto token, const auto&) -> std::expected<Viewer, HttpAnswer> {
        if (admits) return Viewer{.user = {}, .who = {}, .is_verified = token == "verified"};
        return std::unexpected(refusal(401, "not admitted"));
      });
    });
  }
  std::string ask(const std::string& line, const std::string& head = {}, const std::string& body = {}) const {
    return ask_http(server->address(), line, head, body);
  }

  PageDoor door{.hosts = {"zoo1.example"}, .address = "", .port = 8080};
  Paths paths;
  bool admits = true;
  std::string from;  // where requests seem to come from; empty: where they do
  std::unique_ptr<HttpServer> server;
};

TEST_F(GuardsTest, OnlyNamesOfThisServer) {
  for (const char* host : {"localhost:8080", "127.0.0.1:8080", "[::1]:8080", "10.0.0.1", "ZOO1.example:8080"}) {
    EXPECT_THAT(ask("GET /v1/nodes", "Host: " + std::string(host) + "\r\n"), StartsWith("HTTP/1.1 200 ")) << host;
  }
  for (const char* host : {"evil.example", "127.0.0.1.evil.example", "localhost.evil.example:8080", ""}) {
    EXPECT_THAT(ask("GET /v1/nodes", "Host: " + std::string(host) + "\r\n"), StartsWith("HTTP/1.1 403 ")) << host;
  }
  EXPECT_THAT(ask("GET /v1/nodes", "Host: zoo2.example:8080\r\n"),
              HasSubstr(R"(the host name \"zoo2.example\" is not allowed)"));
}

TEST_F(GuardsTest, OtherMachinesSeeFiguresAlone) {
  from = "10.0.0.9";
  EXPECT_THAT(ask("GET /v1/cell", "Authorization: Bearer secret\r\n"),
              AllOf(StartsWith("HTTP/1.1 200 "), EndsWith("token=")));
  EXPECT_THAT(ask("GET /v1/nodes", "Host: 10.0.0.1:8080\r\n"),
              AllOf(StartsWith("HTTP/1.1 403 "), HasSubstr("ssh -L 8080:127.0.0.1:8080 10.0.0.1`")));
  EXPECT_THAT(ask("POST /v1/change", "Content-Type: application/json\r\n", "{}"), StartsWith("HTTP/1.1 403 "));
  from = "::ffff:127.0.0.1";
  EXPECT_THAT(ask("GET /v1/nodes"), StartsWith("HTTP/1.1 200 "));
}

TEST_F(GuardsTest, AChangeIsAPostOfJson) {
  const std::string json = "Content-Type: Application/JSON; charset=utf-8\r\n";
  EXPECT_THAT(ask("POST /v1/change", json + "Authorization: Bearer secret\r\n", "{}"), StartsWith("HTTP/1.1 200 "));
  EXPECT_THAT(ask("POST /v1/change", json, "{}"), StartsWith("HTTP/1.1 401 "));
  EXPECT_THAT(ask("POST /v1/change", "", "{}"), StartsWith("HTTP/1.1 415 "));
  EXPECT_THAT(ask("POST /v1/change", "Content-Type: text/plain\r\n", "{}"), StartsWith("HTTP/1.1 415 "));
  EXPECT_THAT(ask("GET /v1/change"), AllOf(StartsWith("HTTP/1.1 405 "), HasSubstr("accepts only POST")));
  EXPECT_THAT(ask("POST /v1/nodes", json, "{}"), StartsWith("HTTP/1.1 405 "));
  EXPECT_THAT(ask("OPTIONS /v1/change", "Origin: http://evil.example\r\n"), StartsWith("HTTP/1.1 405 "));
  EXPECT_THAT(ask("GET /v1/nothing"), StartsWith("HTTP/1.1 404 "));
}

TEST_F(GuardsTest, AUserWhomTheCellDoesNotAdmitGetsOnlyMetricsAndTheLogin) {
  admits = false;
  const std::string head = "Content-Type: application/json\r\nAuthorization: Bearer ended\r\n";
  EXPECT_THAT(ask("GET /v1/cell", head), StartsWith("HTTP/1.1 200 "));
  EXPECT_THAT(ask("POST /v1/login", head, "{}"), StartsWith("HTTP/1.1 200 "));
  EXPECT_THAT(ask("GET /v1/nodes", head), StartsWith("HTTP/1.1 401 "));
  EXPECT_THAT(ask("POST /v1/change", head, "{}"), StartsWith("HTTP/1.1 401 "));
  from = "10.0.0.9";
  EXPECT_THAT(ask("POST /v1/login", head, "{}"), StartsWith("HTTP/1.1 403 "));
}

TEST_F(GuardsTest, ALoginIsShownByItsToken) {
  EXPECT_THAT(ask("GET /v1/nodes", "Authorization: Bearer secret\r\n"), EndsWith("token=secret"));
  EXPECT_THAT(ask("GET /v1/nodes", "Cookie: token=secret\r\n"), EndsWith("token="));
  const std::string of_proxy = "Authorization: Basic YTpi\r\n";
  EXPECT_THAT(ask("GET /v1/nodes", of_proxy), EndsWith("token="));
  EXPECT_THAT(ask("GET /v1/nodes", of_proxy + "X-Conclave-Token: secret\r\n"), EndsWith("token=secret"));
}

TEST_F(GuardsTest, BehindAProxyWithTlsOnlyAVerifiedLoginSeesAnything) {
  const std::string https = "Host: console.example\r\nX-Forwarded-Proto: https\r\nContent-Type: application/json\r\n";
  from = "10.0.0.9";
  door.proxies = {"10.1.0.0/16"};
  EXPECT_THAT(ask("POST /v1/login", https, "{}"), StartsWith("HTTP/1.1 403 ")) << "anybody can send the header";
  from = "10.1.2.3";
  EXPECT_THAT(ask("POST /v1/login", https, "{}"), StartsWith("HTTP/1.1 200 "));
  for (const char* line : {"GET /v1/nodes", "GET /v1/cell"}) {
    EXPECT_THAT(ask(line, https + "X-Conclave-Token: digest\r\n"), StartsWith("HTTP/1.1 401 ")) << line;
    EXPECT_THAT(ask(line, https + "X-Conclave-Token: verified\r\n"), StartsWith("HTTP/1.1 200 ")) << line;
  }
  from = door.proxies.front() = "127.0.0.1";
  EXPECT_THAT(ask("GET /v1/nodes", https + "X-Forwarded-Proto: http\r\n"), StartsWith("HTTP/1.1 403 "));
  EXPECT_THAT(ask("GET /v1/nodes", "X-Forwarded-Proto: https, http\r\n"), StartsWith("HTTP/1.1 403 "));
}

}  // namespace
}  // namespace conclave::server
