#include "registry/checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <optional>

#include "sim/world/world.h"
#include "wire/http/server.h"

namespace conclave::registry::checks_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

const env::Address kServer{.host = "host-2", .port = 80};

class ChecksTest : public testing::Test {
 protected:
  void use(std::vector<CheckSpec> checks) {
    checks_.use({{.name = "web", .port = 80, .tags = {"v1"}, .checks = std::move(checks)}});
  }
  void serve(unsigned status) {
    server_.reset();
    const env::World at = world_.host(2).env();
    server_ = *http::Server::listen(at.executor, at.network, kServer,
                                    [status](const http::Request&) { return http::Response{.status = status}; });
  }
  // What was told since the last call.
  std::vector<std::string> told() { return std::exchange(told_, {}); }

  struct Command : CheckRun {
    explicit Command(int& counter) : running(counter) { ++running; }
    ~Command() override { --running; }
    int& running;
  };

  sim::World world_{1};
  std::unique_ptr<http::Server> server_;
  std::vector<std::string> told_;
  std::string reason_;
  uint16_t port_ = 0;
  std::vector<std::string> arguments_;  // of the last command
  CheckDone command_done_;
  int running_ = 0;
  Checks checks_{{.clock = world_.host(1).env().clock,
                  .executor = world_.host(1).env().executor,
                  .network = world_.host(1).env().network,
                  .run_command =
                      [this](const CommandCheck& check, CheckDone done) {
                        arguments_ = check.arguments;
                        command_done_ = std::move(done);
                        return std::make_unique<Command>(running_);
                      }},
                 [this](const std::string& name, const Service* service) {
                   told_.push_back(name + (service == nullptr ? " gone" : service->passing ? " passes" : " fails"));
                   reason_ = service == nullptr ? "" : service->reason;
                   port_ = service == nullptr ? 0 : service->port;
                 }};
};

TEST_F(ChecksTest, WithoutAnyItPassesAtOnce) {
  use({});
  EXPECT_THAT(told(), ElementsAre("web passes"));
  checks_.use({});
  EXPECT_THAT(told(), ElementsAre("web gone"));
}

TEST_F(ChecksTest, ByHttp) {
  serve(200);
  use({{.what = HttpCheck{.address = kServer, .target = "/health"}}});
  EXPECT_THAT(told(), IsEmpty()) << "nothing is known yet";
  world_.run_for(Duration::seconds(1));
  EXPECT_THAT(told(), ElementsAre("web passes"));
  serve(503);
  world_.run_for(Duration::seconds(10));
  EXPECT_THAT(told(), IsEmpty()) << "once is no failure";
  world_.run_for(Duration::seconds(10));
  EXPECT_THAT(told(), ElementsAre("web fails"));
  EXPECT_EQ(reason_, "status 503");
  serve(500);
  world_.run_for(Duration::seconds(10));
  EXPECT_THAT(told(), ElementsAre("web fails"));
  EXPECT_EQ(reason_, "status 500") << "not that of before";
  serve(204);
  world_.run_for(Duration::seconds(10));
  EXPECT_THAT(told(), ElementsAre("web passes"));
}

// Envoy answers as its source says (conn_manager_impl.cc, codec_impl.cc): HTTP/1.0 by 426 unless it is told to accept
// that, no Host by 400, and what has no length comes in chunks, on a connection that it may keep open.
struct Envoy : env::StreamHandler {
  explicit Envoy(std::unique_ptr<env::Stream> from) : stream(std::move(from)) { stream->set_handler(this); }
  void on_data(BytesView bytes) override {
    received += bytes;
    if (!received.ends_with("\r\n\r\n")) return;
    const std::string rest = "date: Tue, 22 Dec 2026 00:00:00 GMT\r\nserver: envoy\r\n";
    if (received.contains(" HTTP/1.0\r\n")) {
      stream->write("HTTP/1.1 426 Upgrade Required\r\n" + rest + "connection: close\r\ncontent-length: 0\r\n\r\n");
    } else if (!received.contains("\r\nHost: ")) {
      stream->write("HTTP/1.1 400 Bad Request\r\n" + rest + "connection: close\r\ncontent-length: 0\r\n\r\n");
    } else {
      stream->write("HTTP/1.1 200 OK\r\n" + rest + "transfer-encoding: chunked\r\n\r\n4\r\nwell\r\n0\r\n\r\n");
    }
  }
  bool on_data_end() override { return true; }
  void on_closed(const Error& /*reason*/) override {}
  std::unique_ptr<env::Stream> stream;
  std::string received;
};

TEST_F(ChecksTest, ByHttpBehindEnvoy) {
  std::vector<std::unique_ptr<Envoy>> connections;
  const auto listener = world_.host(2).env().network.listen(kServer, [&](std::unique_ptr<env::Stream> stream) {
    connections.push_back(std::make_unique<Envoy>(std::move(stream)));
  });
  ASSERT_TRUE(listener);
  use({{.what = HttpCheck{.address = kServer, .target = "/health"}, .failures = 1}});
  world_.run_for(Duration::seconds(1));
  EXPECT_THAT(told(), ElementsAre("web passes")) << reason_;
}

// "It fails when it has failed twice running" has to hold the tenth time, too.
TEST_F(ChecksTest, K2_SingleFailuresDoNotAddUp) {
  use({{.what = CommandCheck{.arguments = {"/bin/check"}}, .every = Duration::seconds(1), .failures = 2}});
  const auto end = [&](const Result<>& result) {
    world_.run_for(Duration::seconds(1));
    ASSERT_TRUE(command_done_);
    std::exchange(command_done_, nullptr)(result);
  };
  const Result<> bad = fail(ErrorKind::unavailable, "exit code 1");
  end({});
  EXPECT_THAT(told(), ElementsAre("web passes"));
  for (int i = 0; i < 10; ++i) {
    end(bad);
    end({});
  }
  EXPECT_THAT(told(), IsEmpty()) << "it has never failed twice running";
  for (int i = 0; i < 3; ++i) {
    end(bad);
    EXPECT_THAT(told(), IsEmpty()) << "once is no failure, the third time either";
    end(bad);
    EXPECT_THAT(told(), ElementsAre("web fails"));
    end({});
    EXPECT_THAT(told(), ElementsAre("web passes"));
  }
}

TEST_F(ChecksTest, ByTcp) {
  serve(200);
  use({{.what = TcpCheck{.address = kServer}, .failures = 1}});
  world_.run_for(Duration::seconds(1));
  EXPECT_THAT(told(), ElementsAre("web passes"));
  server_.reset();
  world_.run_for(Duration::seconds(10));
  EXPECT_THAT(told(), ElementsAre("web fails"));
  EXPECT_NE(reason_, "");
}

TEST_F(ChecksTest, K1_ByACommandThatEndsInTime) {
  use({{.what = CommandCheck{.arguments = {"/bin/check", "a b; c"}}, .failures = 1}});
  world_.run_for(Duration::seconds(1));
  EXPECT_THAT(arguments_, ElementsAre("/bin/check", "a b; c"));
  EXPECT_EQ(running_, 1);
  std::exchange(command_done_, nullptr)({});
  EXPECT_THAT(told(), ElementsAre("web passes"));
  EXPECT_EQ(running_, 0);
  world_.run_for(Duration::seconds(13));
  EXPECT_EQ(running_, 1);
  world_.run_for(Duration::seconds(3));
  EXPECT_EQ(running_, 0) << "it took too long";
  EXPECT_THAT(told(), ElementsAre("web fails"));
  EXPECT_THAT(reason_, HasSubstr("5000 ms"));
}

TEST_F(ChecksTest, ByATimeToLive) {
  use({{.what = TtlCheck{}}});
  world_.run_for(Duration::seconds(9));
  EXPECT_THAT(told(), IsEmpty());
  EXPECT_TRUE(checks_.renew("web", {}));
  EXPECT_THAT(told(), ElementsAre("web passes"));
  world_.run_for(Duration::seconds(9));
  EXPECT_TRUE(checks_.renew("web", {}));
  world_.run_for(Duration::seconds(9));
  EXPECT_THAT(told(), IsEmpty());
  world_.run_for(Duration::seconds(2));
  EXPECT_THAT(told(), ElementsAre("web fails"));
  EXPECT_TRUE(checks_.renew("web", fail(ErrorKind::unavailable, "full")));
  EXPECT_FALSE(checks_.renew("other", {}));
}

TEST_F(ChecksTest, AllOfThemHaveToPass) {
  serve(200);
  use({{.what = TtlCheck{}}, {.what = HttpCheck{.address = kServer}}});
  world_.run_for(Duration::seconds(1));
  EXPECT_THAT(told(), IsEmpty()) << "K2";
  checks_.renew("web", fail(ErrorKind::unavailable, "full"));
  EXPECT_THAT(told(), ElementsAre("web fails"));
  EXPECT_EQ(reason_, "full");
  checks_.renew("web", {});
  EXPECT_THAT(told(), ElementsAre("web passes"));
}

TEST_F(ChecksTest, K2_AFailureAfterAReloadDoesNotWaitForTheOtherChecks) {
  use({});
  serve(503);
  use({{.what = TtlCheck{}}, {.what = HttpCheck{.address = kServer}, .failures = 1}});
  world_.run_for(Duration::seconds(1));
  EXPECT_THAT(told(), ElementsAre("web passes", "web fails"));
}

TEST_F(ChecksTest, K3_ANewPortIsAnnouncedAtOnce) {
  const auto define = [&](uint16_t port, const CheckSpec& check) {
    checks_.use({{.name = "web", .port = port, .tags = {}, .checks = {check}}});
  };
  define(80, {.what = TtlCheck{}});
  checks_.renew("web", {});
  told();
  define(81, {.what = TtlCheck{}});
  EXPECT_THAT(told(), ElementsAre("web passes")) << "the unchanged check keeps its result";
  EXPECT_EQ(port_, 81);
  serve(200);
  define(80, {.what = TcpCheck{.address = kServer}});
  EXPECT_THAT(told(), ElementsAre("web fails")) << "the new check has no result yet";
  EXPECT_EQ(port_, 80);
  world_.run_for(Duration::seconds(1));
  EXPECT_THAT(told(), ElementsAre("web passes"));
}

TEST_F(ChecksTest, K3_NewTagsDoNotTakeAServiceOutOfUse) {
  use({});
  told();
  checks_.use({{.name = "web", .port = 80, .tags = {"v2"}, .checks = {{.what = TtlCheck{}}}}});
  EXPECT_THAT(told(), ElementsAre("web passes"));
}

TEST_F(ChecksTest, WhatIsTheSameGoesOnAsItIs) {
  use({{.what = TtlCheck{}}});
  checks_.renew("web", {});
  told();
  use({{.what = TtlCheck{}}});
  EXPECT_THAT(told(), IsEmpty());
  use({{.what = TtlCheck{}, .every = Duration::seconds(3)}});
  EXPECT_THAT(told(), IsEmpty()) << "nobody hears of it before it has a result";
  world_.run_for(Duration::seconds(4));
  EXPECT_THAT(told(), ElementsAre("web fails"));
}

}  // namespace
}  // namespace conclave::registry::checks_test
