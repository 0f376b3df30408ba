#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <memory>
#include <optional>

#include "base/random.h"
#include "sim/world/world.h"
#include "wire/http/call.h"
#include "wire/http/message.h"
#include "wire/http/server.h"

namespace conclave::http::http_test {
namespace {

using testing::HasSubstr;

constexpr size_t kBodyMax = 100;

// ---------------------------------------------------------------- bytes

TEST(HttpMessage, ReadsARequest) {
  const auto request = read_request(
      "PUT /v1/services/web?format=text&after=12&flag HTTP/1.1\r\nhOsT:  localhost:80 \r\nOrigin: http://a\r\n\r\n",
      kBodyMax);
  ASSERT_TRUE(request && *request);
  EXPECT_EQ((*request)->method, "PUT");
  EXPECT_EQ((*request)->path, "/v1/services/web");
  EXPECT_EQ((*request)->query, (std::map<std::string, std::string>{{"after", "12"}, {"flag", ""}, {"format", "text"}}));
  EXPECT_EQ((*request)->host, "localhost:80");
  EXPECT_TRUE((*request)->has_origin);
}

TEST(HttpMessage, WritesFieldsAndTheBodyOfARequest) {
  EXPECT_THAT(write_request("PATCH", "a", "/b", {.fields = {{"Authorization", "Bearer c"}}, .body = "{}"}),
              testing::EndsWith("\r\nAuthorization: Bearer c\r\nContent-Length: 2\r\n\r\n{}"));
  EXPECT_THAT(write_request("GET", "a", "/b"), testing::EndsWith("\r\nConnection: close\r\n\r\n"));
}

TEST(HttpMessage, ReadsARequestAsOthersMayWriteIt) {
  const auto request =
      read_request("GET http://LocalHost:80/a%2fb%zz?why=disk+full%21&%61=%2B HTTP/1.1\nHost: other\n\n", kBodyMax);
  ASSERT_TRUE(request && *request) << "lines end with LF alone";
  EXPECT_EQ((*request)->path, "/a/b%zz");
  EXPECT_EQ((*request)->query, (std::map<std::string, std::string>{{"a", "+"}, {"why", "disk full!"}}));
  EXPECT_EQ((*request)->host, "localhost:80");
  const char asks[] = "PUT / HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 9\r\n\r\n";
  EXPECT_TRUE((*read_request(asks, kBodyMax))->awaits_continue) << "its body would never come";
}

TEST(HttpMessage, ReadsBodiesAndRepeatedParameters) {
  const std::string head = "PUT /?a=1&a=2 HTTP/1.1\r\nHost: a\r\n";
  const std::string chunked = head + "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n";
  for (const std::string& text : {head + "Content-Length: 2\r\n\r\nab", chunked + "1\r\nb\r\n0\r\n\r\n"}) {
    const Request request = **read_request(text, kBodyMax);
    EXPECT_EQ(request.body, "ab");
    EXPECT_EQ(request.parameters, (std::vector<std::pair<std::string, std::string>>{{"a", "1"}, {"a", "2"}}));
  }
  EXPECT_FALSE(*read_request(chunked, kBodyMax));
  EXPECT_EQ(read_request(chunked + "ffffff\r\n" + std::string(kBodyMax, 'x'), kBodyMax).error().kind, ErrorKind::limit);
  EXPECT_FALSE(read_request(head + "Content-Length: 0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", kBodyMax));
  EXPECT_FALSE(read_request(head + "Transfer-Encoding: gzip\r\n\r\n", kBodyMax));
}

TEST(HttpMessage, WaitsForTheWholeRequest) {
  const std::string text = "POST / HTTP/1.0\r\nContent-Length: 3\r\n\r\nabc";
  for (size_t size = 0; size < text.size(); ++size) {
    const auto request = read_request(text.substr(0, size), kBodyMax);
    EXPECT_TRUE(request && !*request) << size;
  }
  EXPECT_TRUE(*read_request(text, kBodyMax));
}

TEST(HttpMessage, RefusesWhatIsNoRequestOrTooLong) {
  for (const char* text :
       {"\r\n\r\n", "GET\r\n\r\n", "GET x HTTP/1.1\r\n\r\n", "GET / FTP\r\n\r\n", "GET / HTTP/1.1\r\nnonsense\r\n\r\n",
        "GET / HTTP/1.1\r\nContent-Length: x\r\n\r\n", "GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n",
        "GET / HTTP/1.1\r\nHost : a\r\n\r\n", "GET / HTTP/1.1\r\nA: b\r\n c: d\r\n\r\n",
        "GET / HTTP/1.1\r\n: a\r\n\r\n", "GET / HTTP/1.1\r\nAccept: a\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: localhost\r\nhost: a\r\n\r\n",
        "GET / HTTP/1.1\r\nContent-Length: 0\r\nContent-Length: 1\r\n\r\n"}) {
    const auto request = read_request(text, kBodyMax);
    ASSERT_FALSE(request) << text;
    EXPECT_EQ(request.error().kind, ErrorKind::invalid_argument);
  }
  EXPECT_EQ(read_request(std::string(kHeadBytesMax + 1, 'x'), kBodyMax).error().kind, ErrorKind::limit);
  EXPECT_EQ(read_request("GET / HTTP/1.1\r\nContent-Length: 101\r\n\r\n", kBodyMax).error().kind, ErrorKind::limit);
}

TEST(HttpMessage, ReadsAnAnswer) {
  const std::string text = write_response({.status = 404, .type = "text/x", .body = "none"}, true);
  for (size_t size = 0; size < text.size(); ++size) {
    EXPECT_FALSE(*read_response(text.substr(0, size), false)) << size;
    EXPECT_FALSE(read_response(text.substr(0, size), true)) << size << ": it was cut short";
  }
  const auto response = read_response(text, false);
  ASSERT_TRUE(response && *response);
  EXPECT_EQ((*response)->status, 404U);
  EXPECT_EQ((*response)->type, "text/x");
  EXPECT_EQ((*response)->body, "none");
  const auto endless = read_response("HTTP/1.0 200 OK\r\n\r\nall of it", true);
  EXPECT_EQ((*endless)->body, "all of it");
  EXPECT_THAT(read_response("", true).error().message, HasSubstr("without an answer"));
  EXPECT_FALSE(read_response("SSH-2.0-OpenSSH\r\n\r\n", false));
  // A line that goes on with the one before, and ends without CR.
  EXPECT_EQ((*read_response("HTTP/1.0 200 OK\nSet-Cookie: a;\n b\n\nwell", true))->body, "well");
  const auto head = read_response("HTTP/1.1 503 Busy\r\nContent-Length: 1000000\r\n\r\nall of", false, false);
  ASSERT_TRUE(head && *head) << "of which the body does not matter";
  EXPECT_EQ(**head, (Response{.status = 503, .type = "", .body = ""}));
}

// What HTTP/1.1 demands of who asks.
TEST(HttpMessage, ReadsAnAnswerInChunks) {
  const std::string head = "HTTP/1.1 200 OK\r\nTransfer-Encoding: Chunked\r\n\r\n";
  const std::string text = head + "3\r\none\r\n00C;of=two\r\n, two\r\nthree\r\n0\r\nA-Trailer: x\r\n\r\n";
  const size_t end = text.find("A-Trailer");
  for (size_t size = 0; size < end; ++size) {
    EXPECT_FALSE(*read_response(text.substr(0, size), false)) << size;
    EXPECT_FALSE(read_response(text.substr(0, size), true)) << size << ": it was cut short";
  }
  EXPECT_EQ((*read_response(text.substr(0, end), false))->body, "one, two\r\nthree");
  EXPECT_EQ((*read_response(text, true))->body, "one, two\r\nthree");
  for (const char* wrong : {"\r\n", "x\r\n", "-1\r\n", "2\r\nabc\r\n", "fffffffffffffffff\r\n"}) {
    EXPECT_FALSE(read_response(head + wrong, false)) << wrong;
  }
  EXPECT_FALSE(read_response("HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n", false));
}

TEST(HttpMessage, AnAnswerMayBeAnnounced) {
  const std::string announced = "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n";
  for (const bool with_body : {true, false}) {
    EXPECT_FALSE(*read_response(announced, false, with_body));
    EXPECT_FALSE(read_response(announced, true, with_body));
    EXPECT_EQ((*read_response(announced + "HTTP/1.1 204 No Content\r\n\r\n", false, with_body))->status, 204U);
  }
  std::string endless;
  for (int i = 0; i < 100; ++i) endless += announced;
  EXPECT_FALSE(read_response(endless, false, false));
}

TEST(HttpMessage, RandomBytesAreRefusedOrMeanSomething) {
  Random random(1);
  const std::string good = "GET /a?b=c HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nab";
  for (int i = 0; i < 20'000; ++i) {
    std::string text = good;
    for (uint64_t edits = random.between(1, 4); edits > 0; --edits) {
      text[random.below(text.size())] = static_cast<char>(random.u64());
    }
    const auto request = read_request(text, kBodyMax);
    EXPECT_TRUE(!request || !*request || (*request)->path.starts_with('/'));
    const auto response = read_response(text, true);
    EXPECT_TRUE(!response || *response);
  }
}

// ---------------------------------------------------------------- a server and who asks it

class HttpTest : public testing::Test {
 protected:
  HttpTest() { serve("host-1"); }

  void serve(const std::string& host) {
    server_.reset();
    const env::World at = world_.host(1).env();
    auto server = Server::listen(at.executor, at.network, {.host = host, .port = 80}, [](const Request& request) {
      return Response{.body = request.method + " " + request.path};
    });
    ASSERT_TRUE(server) << server.error().message;
    server_ = *std::move(server);
  }
  Result<Response> ask(const std::string& method, const std::string& target) {
    const env::World at = world_.client(1).env();
    std::optional<Result<Response>> out;
    Call call(at.executor, at.network, {.server = {.host = "host-1", .port = 80}, .method = method, .target = target},
              [&](Result<Response> result) { out = std::move(result); });
    world_.run_until([&] { return out.has_value(); }, Duration::seconds(20));
    return out.value_or(fail(ErrorKind::timed_out, "never"));
  }
  // What comes back for these bytes.
  std::string send(const std::string& bytes) {
    struct Reader : env::StreamHandler {
      void on_data(BytesView bytes) override { received += bytes; }
      void on_closed(const Error& /*reason*/) override { closed = true; }
      std::string received;
      bool closed = false;
    } reader;
    std::unique_ptr<env::Stream> stream;
    world_.client(1).env().network.connect({.host = "host-1", .port = 80}, Duration::seconds(1),
                                           [&](Result<std::unique_ptr<env::Stream>> connected) {
                                             stream = *std::move(connected);
                                             stream->set_handler(&reader);
                                             stream->write(bytes);
                                           });
    EXPECT_TRUE(world_.run_until([&] { return reader.closed; }, Duration::seconds(20)));
    return reader.received;
  }

  sim::World world_{1};
  std::unique_ptr<Server> server_;
};

TEST_F(HttpTest, AsksAndAnswers) {
  const auto response = ask("GET", "/path?x=1");
  ASSERT_TRUE(response) << response.error().message;
  EXPECT_EQ(response->status, 200U);
  EXPECT_EQ(response->body, "GET /path");
  world_.run_for(Duration::seconds(1));
  EXPECT_EQ(server_->connections(), 0U);
}

TEST_F(HttpTest, ARequestSaysWhereItCameFrom) {
  server_.reset();
  const env::World at = world_.host(1).env();
  server_ = *Server::listen(at.executor, at.network, {.host = "host-1", .port = 80},
                            [](const Request& request) { return Response{.body = request.from}; });
  EXPECT_EQ(ask("GET", "/")->body, "host-1001");  // client 1
}

TEST_F(HttpTest, SaysWhyThereIsNoAnswer) {
  world_.partition({1}, {sim::World::kFirstClient + 1});
  EXPECT_EQ(ask("GET", "/").error().kind, ErrorKind::timed_out);
  world_.heal_all();
  server_.reset();
  EXPECT_FALSE(ask("GET", "/"));
}

TEST_F(HttpTest, NamesTheHostAsBrowsersDo) {
  std::vector<std::string> hosts;
  const env::World at = world_.host(1).env();
  server_.reset();
  for (const uint16_t port : {uint16_t{80}, uint16_t{8080}}) {
    server_ = *Server::listen(at.executor, at.network, {.host = "host-1", .port = port}, [&](const Request& request) {
      hosts.push_back(request.host);
      return Response{};
    });
    std::optional<Result<Response>> out;
    const Call call(at.executor, at.network, {.server = {.host = "host-1", .port = port}},
                    [&](Result<Response> result) { out = std::move(result); });
    EXPECT_TRUE(world_.run_until([&] { return out.has_value(); }, Duration::seconds(5)));
  }
  EXPECT_THAT(hosts, testing::ElementsAre("host-1", "host-1:8080"));
}

// There are servers that do not close, whatever they are asked.
TEST_F(HttpTest, AnAnswerIsThereWhenItIsWhole) {
  struct Answering : env::StreamHandler {
    void on_data(BytesView /*bytes*/) override { stream->write("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nab"); }
    bool on_data_end() override { return true; }
    void on_closed(const Error& /*reason*/) override {}
    std::unique_ptr<env::Stream> stream;
  } answering;
  server_.reset();
  const auto listener = world_.host(1).env().network.listen({.host = "host-1", .port = 80}, [&](auto stream) {
    answering.stream = std::move(stream);
    answering.stream->set_handler(&answering);
  });
  ASSERT_TRUE(listener);
  const Instant began = world_.now();
  const auto response = ask("GET", "/");
  ASSERT_TRUE(response) << response.error().message;
  EXPECT_EQ(response->body, "ab");
  EXPECT_LT(world_.now() - began, Duration::seconds(1));
}

TEST_F(HttpTest, CallsShareAnIdleConnectionUntilTheServerClosesIt) {
  struct Answering : env::StreamHandler {
    void on_data(BytesView /*bytes*/) override { stream->write("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nab"); }
    void on_closed(const Error& /*reason*/) override {}
    std::unique_ptr<env::Stream> stream;
  } answering;
  int accepted = 0;
  server_.reset();
  const auto listener = world_.host(1).env().network.listen({.host = "host-1", .port = 80}, [&](auto stream) {
    ++accepted;
    answering.stream = std::move(stream);
    answering.stream->set_handler(&answering);
  });
  IdleConnections idle;
  const auto ask_again = [&] {
    const env::World at = world_.client(1).env();
    std::string body;
    const Call call(at.executor, at.network, {.server = {.host = "host-1", .port = 80}, .idle = &idle},
                    [&](const Result<Response>& response) { body = response ? response->body : "failed"; });
    world_.run_until([&] { return !body.empty(); }, Duration::seconds(5));
    return body;
  };
  EXPECT_EQ(ask_again() + ask_again(), "abab");
  EXPECT_EQ(accepted, 1);
  answering.stream.reset();
  world_.run_for(Duration::seconds(1));
  EXPECT_EQ(ask_again(), "ab");
  EXPECT_EQ(accepted, 2);
}

TEST_F(HttpTest, WhatIsNoHttpIsAnsweredSo) {
  EXPECT_THAT(send("hello\r\n\r\n"), HasSubstr("HTTP/1.1 400 "));
  EXPECT_THAT(send(std::string(kHeadBytesMax + 5, 'x')), HasSubstr("HTTP/1.1 413 "));
  for (const char* version : {"1.0", "1.1"}) {  // which must name a host
    EXPECT_THAT(send(std::string("HEAD / HTTP/") + version + "\r\n\r\n"), testing::EndsWith("\r\n\r\n")) << "no body";
  }
}

TEST_F(HttpTest, AnAnswerMayComeLater) {
  server_.reset();
  const env::World at = world_.host(1).env();
  server_ = *Server::listen(at.executor, at.network, {.host = "host-1", .port = 80},
                            [](const Request& request) -> std::optional<Response> {
                              if (request.waited < Duration::seconds(15)) return std::nullopt;
                              return Response{.body = "late"};
                            });
  EXPECT_THAT(send("GET / HTTP/1.0\r\n\r\n"), testing::EndsWith("late"));
  EXPECT_EQ(ask("GET", "/").error().kind, ErrorKind::timed_out);
  world_.run_for(Duration::seconds(1));
  EXPECT_EQ(server_->connections(), 0U) << "who has gone is not waited for";
}

TEST_F(HttpTest, H1_WhoSaysNothingIsClosed) {
  const Instant began = world_.now();
  EXPECT_EQ(send("GET / HT"), "");
  EXPECT_LT(world_.now() - began, Duration::seconds(12));
}

TEST_F(HttpTest, H1_WhoHasGoneMakesRoom) {
  server_.reset();
  const env::World at = world_.host(1).env();
  server_ = *Server::listen(at.executor, at.network, {.host = "host-1", .port = 80},
                            [](const Request&) { return Response{}; }, {.connections_max = 2});
  for (int time = 0; time < 10; ++time) EXPECT_THAT(send("GET / HTTP/1.0\r\n\r\n"), HasSubstr(" 200 ")) << time;
}

TEST_F(HttpTest, H2_APageOfTheWebLearnsNothingFromALoopbackAddress) {
  serve("127.0.0.1");
  EXPECT_THAT(send("GET / HTTP/1.1\r\nHost: page.example:80\r\n\r\n"), HasSubstr("HTTP/1.1 403 "));
  EXPECT_THAT(send("GET / HTTP/1.1\r\nHost: [page.example:80]\r\n\r\n"), HasSubstr("HTTP/1.1 403 "));
  EXPECT_THAT(send("PUT / HTTP/1.1\r\nHost: localhost\r\nOrigin: http://page.example\r\n\r\n"), HasSubstr(" 403 "));
  EXPECT_THAT(send("GET http://page.example/ HTTP/1.1\r\nHost: localhost\r\n\r\n"), HasSubstr(" 403 "));
  for (const char* host : {"localhost", "LocalHost:80", "127.0.0.1:80", "[::1]:80", ""}) {
    EXPECT_THAT(send(std::string("GET / HTTP/1.1\r\nHost: ") + host + "\r\n\r\n"), HasSubstr(" 200 ")) << host;
  }
}

}  // namespace
}  // namespace conclave::http::http_test
