// What the page may ask for, and what becomes of it, without processes: a run here is what the test says.
#include "sim/lab/lab.h"

#include <atomic>
#include <csignal>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <semaphore>
#include <thread>
#include <unistd.h>

#include "base/assert.h"
#include "server/testing/http_client.h"
#include "sim/lab/answers.h"
#include "sim/lab/simulation.h"

namespace conclave::cli::lab::lab_test {
namespace {

using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

TEST(Job, IsAnObjectWithAScriptAndPerhapsASeed) {
  const auto job = parse_job(R"({"script": "cell\ncheck\n", "seed": -7, "engine": "raft", "more": [1]})");
  ASSERT_TRUE(job);
  EXPECT_EQ(job->script, "cell\ncheck\n");
  EXPECT_EQ(job->more_seed, -7);
  EXPECT_EQ(job->engine, consensus::EngineKind::raft);
  EXPECT_EQ(parse_job(R"({"script": "", "seed": null})")->more_seed, 0);
}

TEST(Job, WhatElseComesIsRefusedInWords) {
  const std::string deep(100'000, '[');
  for (const std::string& text : {std::string(), std::string("cell"), std::string("[]"), std::string("null"), deep,
                                  std::string("{\"script\": \"\xff\"}"), std::string(R"({"script": "cell")")}) {
    EXPECT_THAT(parse_job(text).error().message, StartsWith("send an object of JSON")) << text.substr(0, 20);
  }
  EXPECT_THAT(parse_job(R"({"script": "", "engine": "rft"})").error().message, HasSubstr("rft"));
  EXPECT_THAT(parse_job(R"({"script": "", "engine": 1})").error().message, HasSubstr("no name"));
  EXPECT_THAT(parse_job(R"({"seed": 1})").error().message, HasSubstr("no script"));
  EXPECT_THAT(parse_job(R"({"script": ["cell"]})").error().message, HasSubstr("no script"));
  for (const char* seed : {"1.5", "\"1\"", "true", "1e3"}) {
    EXPECT_THAT(parse_job(fmt::format(R"({{"script": "", "seed": {}}})", seed)).error().message,
                HasSubstr("no whole number"))
        << seed;
  }
  const std::string longest(Job::kScriptMax, 'x');
  EXPECT_TRUE(parse_job(R"({"script": ")" + longest + "\"}"));
  EXPECT_THAT(parse_job(R"({"script": ")" + longest + "x\"}").error().message, HasSubstr("65536 are allowed"));
}

TEST(Outcome, TellsTheLineOfAnError) {
  const Outcome wrong = wrong_script("line 12: cells know no command: \"staus\"");
  EXPECT_EQ(wrong.line, 12u);
  EXPECT_EQ(wrong.error, "cells know no command: \"staus\"");
  for (const char* other : {"line x: y", "line 1", "line -1: y", "of a file"}) {
    EXPECT_EQ(wrong_script(other).line, std::nullopt) << other;
    EXPECT_EQ(wrong_script(other).error, other);
  }
}

TEST(Outcome, OfARunThatBrokeOffEndsWithTheReason) {
  EXPECT_EQ(broken_off("{\"recording\":1}\n{\"t\":5,\"got\":1}\n{\"t\":70,\"got\":2}\n", "a \"b\"").recording,
            "{\"recording\":1}\n{\"t\":5,\"got\":1}\n{\"t\":70,\"got\":2}\n{\"t\":70,\"found\":\"a \\\"b\\\"\"}\n");
  EXPECT_EQ(broken_off("{\"recording\":1}\n", "x").recording, "{\"recording\":1}\n{\"t\":0,\"found\":\"x\"}\n");
}

TEST(Simulation, GivesItsRecordingWhenAnInvariantBreaks) {
  const auto break_one = [] {
    recording::Recording recording;
    recording.say(Instant{1}, "before", "");
    show_if_aborted(recording);
    dup2(STDERR_FILENO, STDOUT_FILENO);
    CONCLAVE_ASSERT(recording.begun());
  };
  EXPECT_EXIT(break_one(), testing::KilledBySignal(SIGABRT), "broken invariant: recording(.|\n)*\"say\":\"before\"");
}

TEST(Stories, ComeInTheOrderOfTheIndexAndOthersLast) {
  const std::vector<StoryFile> files{{"a", "cell\n----\nok\n"},
                                     {"b", "title Two outbid each other\n# When does\n# it end?\ncell\n----\nok\n"},
                                     {"c", ""}};
  const auto all = stories("# Comment.\nAgreement\n  c\n  none\nLogs\n  b\n", files);
  ASSERT_EQ(all.size(), 3u);
  EXPECT_EQ(all[0].id + all[0].group, "cAgreement");
  EXPECT_EQ(all[1].id + all[1].group, "bLogs");
  EXPECT_EQ(all[1].title, "Two outbid each other");
  EXPECT_EQ(all[1].question, "When does it end?");
  EXPECT_EQ(all[2].group, "More");
  EXPECT_EQ(all[2].title, "a");
  EXPECT_EQ(all[2].engines, consensus::engine_names());
}

TEST(Welcome, SaysWhatOthersMayDoWhereTheyGetThere) {
  EXPECT_EQ(welcome({"127.0.0.1", 8090}, "#lab/raft", 10),
            "Laboratory: http://127.0.0.1:8090/#lab/raft\nCtrl-C ends it\n");
  EXPECT_THAT(welcome({"::1", 1}, "", 10), StartsWith("Laboratory: http://[::1]:1/\nCtrl-C"));
  for (const auto& [host, ours] : {std::pair("0.0.0.0", "localhost"), {"::", "localhost"}, {"10.0.0.7", "10.0.0.7"}}) {
    EXPECT_THAT(
        welcome({host, 8090}, "", 30),
        AllOf(StartsWith(fmt::format("Laboratory: http://{}:8090/\nWarning: everybody who reaches port 8090 ", ours)),
              HasSubstr("up to 30 s")));
  }
}

class Laboratory : public testing::Test {
 protected:
  Laboratory() {
    auto made = server::HttpServer::listen({"127.0.0.1", 0}, [this](const auto& request) { return answers(request); });
    server = *std::move(made);
  }
  ~Laboratory() override {
    go.release(100);
    server.reset();
  }

  Outcome simulate(const Job& job, const std::stop_token&) {
    ++under_way;
    go.acquire();
    --under_way;
    if (job.script == "wrong") return {.recording = {}, .error = "no \"such\" thing", .line = 3};
    return {.recording = "{\"recording\":1} " + job.script + std::to_string(job.more_seed)};
  }
  std::string get(const std::string& path) const { return server::ask_http(server->address(), "GET " + path); }
  std::string post(const std::string& body) const {
    return server::ask_http(server->address(), "POST /v1/run", "Content-Type: application/json\r\n", body);
  }
  // Asks until it has ended.
  std::string result(int run) const {
    for (;;) {
      const std::string answer = get(fmt::format("/v1/run?run={}", run));
      if (!answer.starts_with("HTTP/1.1 202 ")) return answer;
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }

  std::counting_semaphore<> go{0};
  std::atomic<size_t> under_way = 0;
  Answers answers{[] { return std::vector{Story{.id = "one"}}; },
                  {"box"},
                  "http://127.0.0.1:2481/",
                  [this](const Job& job, const std::stop_token& stop) { return simulate(job, stop); }};
  std::unique_ptr<server::HttpServer> server;
};

TEST_F(Laboratory, BeginsARunAndGivesItsRecordingOnceItIsThere) {
  EXPECT_THAT(post(R"({"script": "x", "seed": 5})"), AllOf(StartsWith("HTTP/1.1 202 "), EndsWith("{\"run\":1}\n")));
  EXPECT_THAT(get("/v1/run?run=1"), StartsWith("HTTP/1.1 202 "));
  go.release();
  const auto is_recording =
      AllOf(StartsWith("HTTP/1.1 200 "), HasSubstr("no-store"), EndsWith("\r\n\r\n{\"recording\":1} x5"));
  EXPECT_THAT(result(1), is_recording);
  EXPECT_THAT(result(1), is_recording) << "it is kept";
}

TEST_F(Laboratory, TellsWhatIsWrongWithAScript) {
  go.release();
  post(R"({"script": "wrong"})");
  EXPECT_THAT(result(1), AllOf(StartsWith("HTTP/1.1 422 "), EndsWith(R"({"error":"no \"such\" thing","line":3})"
                                                                     "\n")));
  EXPECT_THAT(post("{}"), AllOf(StartsWith("HTTP/1.1 400 "), EndsWith("{\"error\":\"there is no script\"}\n")));
  EXPECT_THAT(get("/v1/run?run=2"), StartsWith("HTTP/1.1 404 "));
  EXPECT_THAT(get("/v1/run"), StartsWith("HTTP/1.1 400 "));
}

TEST_F(Laboratory, RunsTwoAtOnceAndTheOthersInTurn) {
  for (size_t i = 0; i < Runs::kAtOnce + 1; ++i) post(R"({"script": ""})");
  while (under_way < Runs::kAtOnce) std::this_thread::yield();
  for (size_t i = 1; i < Runs::kWaitingMax; ++i) post(R"({"script": ""})");
  EXPECT_EQ(under_way, Runs::kAtOnce);
  EXPECT_THAT(post(R"({"script": ""})"), AllOf(StartsWith("HTTP/1.1 503 "), HasSubstr("Too many runs wait")));
  go.release(100);
  const int last = Runs::kAtOnce + Runs::kWaitingMax;
  EXPECT_THAT(result(last), StartsWith("HTTP/1.1 200 "));
  result(1);
  for (size_t i = 1; i <= Runs::kKeptMax; ++i) {
    post(R"({"script": ""})");
    result(last + static_cast<int>(i));
  }
  EXPECT_THAT(result(1), StartsWith("HTTP/1.1 404 ")) << "so many are kept";
}

TEST_F(Laboratory, ServesThePageAndItsOwnRunsToItsOwnPageAlone) {
  EXPECT_THAT(get("/"), HasSubstr("<!doctype html>"));
  EXPECT_THAT(get("/v1/page"), HasSubstr("\"uses\":[\"lab\"]"));
  EXPECT_THAT(get("/v1/runs"), HasSubstr("\"id\":\"one\""));
  EXPECT_THAT(get("/v1/cell"), StartsWith("HTTP/1.1 404 "));
  const auto ask = [&](const std::string& line, const std::string& head) {
    return server::ask_http(server->address(), line, head, line.starts_with("POST") ? R"({"script": ""})" : "");
  };
  EXPECT_THAT(ask("GET /v1/runs", "Host: evil.example\r\n"), StartsWith("HTTP/1.1 403 "));
  EXPECT_THAT(ask("GET /v1/runs", "Host: box:8090\r\n"), StartsWith("HTTP/1.1 200 "));
  const std::string json = "Content-Type: application/json\r\nOrigin: http://";
  EXPECT_THAT(ask("POST /v1/run", json + "evil.example\r\n"), StartsWith("HTTP/1.1 403 "));
  EXPECT_THAT(ask("POST /v1/run", json + "localhost\r\n"),
              AllOf(StartsWith("HTTP/1.1 202 "), testing::Not(HasSubstr("Access-Control"))));
  EXPECT_THAT(server::ask_http(server->address(), "POST /v1/run", {}, R"({"script": ""})"),
              StartsWith("HTTP/1.1 415 "));
}

}  // namespace
}  // namespace conclave::cli::lab::lab_test
