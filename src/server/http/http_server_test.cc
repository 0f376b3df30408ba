// Over real sockets of this machine.
#include "server/http/http_server.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "server/testing/http_client.h"

namespace conclave::server {
namespace {

using std::chrono::milliseconds;
using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

class HttpServerTest : public testing::Test {
 protected:
  void listen(HttpLimits limits = {}) {
    auto made = HttpServer::listen(
        {"127.0.0.1", 0},
        [](const HttpRequest& request) {
          std::string body = "at " + std::string(request.path);
          if (request.method == "POST") body += " came " + std::string(request.body);
          if (const auto c = request.query("c"); !c.empty()) body += " c=" + std::string(c);
          return HttpAnswer{.body = body + std::string(request.header("x-more")), .headers = {{"X-Out", "y"}}};
        },
        limits);
    ASSERT_TRUE(made) << made.error().message;
    server = *std::move(made);
  }
  os::Fd connect(const std::string& request = {}) const { return connected(server->address(), request); }
  std::string ask(const std::string& line, const std::string& more = {}) const {
    return ask_http(server->address(), line, more);
  }

  std::unique_ptr<HttpServer> server;
};

TEST_F(HttpServerTest, AnswersWithWhatIsAtThePath) {
  listen();
  EXPECT_THAT(ask("GET /a%20b?c=d"), AllOf(StartsWith("HTTP/1.1 200 "), HasSubstr("Content-Type: text/plain"),
                                           HasSubstr("X-Out: y\r\n"), EndsWith("\r\n\r\nat /a b c=d")));
  EXPECT_THAT(ask("GET /a", "X-More: +\r\n"), EndsWith("at /a+"));
  EXPECT_THAT(ask("HEAD /a"), AllOf(StartsWith("HTTP/1.1 200 "), EndsWith("\r\n\r\n")));
  EXPECT_THAT(ask("PUT /a", "Content-Length: 0\r\n"), StartsWith("HTTP/1.1 405 "));
  EXPECT_THAT(ask("TRACE /a"), StartsWith("HTTP/1.1 405 "));
}

TEST_F(HttpServerTest, APostBringsSoMuchAtMost) {
  listen({.body_max = 5});
  const auto post = [&](const std::string& body) {
    return rest_of(connect("POST /a HTTP/1.1\r\nHost: here\r\nConnection: close\r\nContent-Length: " +
                           std::to_string(body.size()) + "\r\n\r\n" + body));
  };
  EXPECT_THAT(post("12345"), EndsWith("at /a came 12345"));
  EXPECT_THAT(post("123456"), StartsWith("HTTP/1.1 413 "));
  EXPECT_THAT(post(std::string(100'000, 'x')), StartsWith("HTTP/1.1 413 "));
}

TEST_F(HttpServerTest, ATakenPortIsAnError) {
  listen();
  const auto second = HttpServer::listen(server->address(), {});
  ASSERT_FALSE(second);
  EXPECT_THAT(second.error().message, HasSubstr("in use"));
}

TEST_F(HttpServerTest, TheLastLineOfAHeaderCountsUnlessItMustBeUnique) {
  listen();
  EXPECT_THAT(ask("GET /a", "X-More: browser\r\nx-more: proxy\r\n"), EndsWith("at /aproxy"));
  EXPECT_THAT(ask("GET /a", "X-More: browser\r\nX-More:\r\n"), EndsWith("at /a"));
  for (const char* name : {"Host", "Origin", "Sec-Fetch-Site", "Authorization", "X-Conclave-Token", "Content-Type"}) {
    EXPECT_THAT(ask("GET /a", fmt::format("{0}: a\r\n{0}: b\r\n", name)), StartsWith("HTTP/1.1 400 ")) << name;
  }
  EXPECT_THAT(ask("GET /a", "Authorization: a\r\nAuthorization: a\r\n"), StartsWith("HTTP/1.1 200 "));
}

TEST_F(HttpServerTest, LargeCookiesAreAccepted) {
  listen();
  EXPECT_THAT(ask("GET /a", "Cookie: sso=" + std::string(32 << 10, 'x') + "\r\n"), EndsWith("at /a"));
}

TEST_F(HttpServerTest, LongHeadsAreRefused) {
  listen();
  const std::string answer = ask("GET /", "X: " + std::string(HttpLimits().connection_bytes_max, 'x') + "\r\n");
  EXPECT_THAT(answer, testing::Not(HasSubstr(" 200 ")));
}

TEST_F(HttpServerTest, WhoIsSlowHoldsUpNobodyAndIsClosed) {
  listen({.idle_max = std::chrono::hours(1), .answer_max = std::chrono::hours(1)});
  const os::Fd slow = connect("GET / HTT");
  EXPECT_THAT(ask("GET /a"), EndsWith("at /a"));
  // The short limit has its own server, because it would also close a request that the scheduler delays.
  listen({.idle_max = std::chrono::hours(1), .answer_max = milliseconds(300)});
  EXPECT_EQ(rest_of(connect("GET / HTT")), "") << "closed after a second or so";
}

TEST_F(HttpServerTest, OneAddressHasSoManyConnections) {
  listen({.connections_per_address_max = 2});
  const os::Fd first = connect(), second = connect();
  EXPECT_EQ(rest_of(connect()), "");
}

TEST_F(HttpServerTest, EndsWithConnectionsOpen) {
  listen();
  const os::Fd idle = connect(), begun = connect("GET /");
  server.reset();
  EXPECT_EQ(rest_of(begun), "");
}

}  // namespace
}  // namespace conclave::server
