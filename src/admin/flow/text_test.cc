#include "admin/flow/text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::cli::flow_text_test {
namespace {

using testing::HasSubstr;
using testing::Not;

flow::Summary checkpoint(uint32_t number, uint64_t position, std::vector<flow::Counts> with) {
  return {.id = {.era = 1, .number = number}, .round = number, .position = Index(position), .with = std::move(with)};
}

// The newest checkpoint of `count` knows of a message that `split` had not sent at its newest one.
flow::Record record() {
  return {.keep = flow::Keep::own,
          .era = 1,
          .key = Bytes(32, 'k'),
          .processes = {{.name = "count",
                         .life = 4,
                         .address = "10.0.0.7:7400",
                         .checkpoints = {checkpoint(1, 10, {{.peer = "split", .received = 3}}),
                                         checkpoint(2, 17, {{.peer = "split", .received = 9}})}},
                        {.name = "split",
                         .life = 5,
                         .address = "10.0.0.8:7400",
                         .checkpoints = {checkpoint(1, 4, {{.peer = "count", .sent = 5}})}}}};
}

TEST(FlowText, TheLineSaysWhichMessageForcesIt) {
  const std::string text = line_text("/flows/words", record());
  EXPECT_THAT(text, HasSubstr("count    10.0.0.7:7400  1.1   1970-01-01T00:00:00.000Z  1      7"));
  EXPECT_THAT(text, HasSubstr("count cannot use checkpoint 1.2: the checkpoint includes message 6 from split, which "
                              "split would not have sent"));
  EXPECT_THAT(line_json("/flows/words", record()),
              HasSubstr(R"("ruled_out":[{"process":"count","checkpoint":"1.2","sender":"split","receiver":"count",)"
                        R"("message":6}])"));
}

TEST(FlowText, ByLogNobodyElseGoesBack) {
  flow::Record log = record();
  log.keep = flow::Keep::log;
  for (flow::Entry& one : log.processes) one.checkpoints.clear();
  EXPECT_THAT(line_text("/flows/words", log), HasSubstr("no other process rolls back"));
}

const flow::Command kCommand = {.directory = "/srv", .arguments = {"./count", "it's", "10.0.0.1:2190"}};

flow::History history() {
  flow::History out{.owner = {.flow = "/flows/words", .name = "count", .place = 1}, .checkpoint = {}, .inputs = {}};
  out.inputs.push_back({.position = Index(1), .kind = flow::Input::Kind::begin, .from = "count"});
  for (uint64_t i = 2; i <= 20; ++i) {
    out.inputs.push_back(
        {.position = Index(i), .from = "split", .number = i - 1, .bytes = Blob("w\x1b" + std::to_string(i))});
  }
  return out;
}

TEST(FlowText, AHistoryEndsWithTheCommandThatRepeatsIt) {
  const std::string text = history_text(history(), kCommand, "/var/lib/count", {.until = 12, .shown = 3});
  EXPECT_THAT(text, HasSubstr("12     1970-01-01T00:00:00.000Z  message 11 of split  w\\x1b12"));
  EXPECT_THAT(text, Not(HasSubstr("message 8 ")));
  EXPECT_THAT(text, Not(HasSubstr("message 12 ")));
  EXPECT_THAT(text, HasSubstr("CONCLAVE_FLOW_REPLAY=/var/lib/count:12 gdb -ex run --args ./count 'it'\\''s' 10.0.0.1"));
  EXPECT_THAT(history_text(history(), kCommand, "/var/lib/count", {}),
              HasSubstr("CONCLAVE_FLOW_REPLAY=/var/lib/count: ./count"));
}

}  // namespace
}  // namespace conclave::cli::flow_text_test
