#include "server/cell/followed_write.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <vector>

namespace conclave::server {
namespace {

using ::testing::ElementsAre;

// Replica 2 is the master, its clock at 1 s; that of replica 1 is at 500 s, and its client writes.
FollowedWrite written() {
  const auto at = [](int64_t us) { return Instant{1'000'000 + us}; };
  const auto there = [](int64_t us) { return Instant{500'000'000 + us}; };
  FollowedWrite followed{
      .master = ReplicaId(2),
      .write = {.marks = {.index = Index(7), .got = at(100), .durable = at(500), .committed = at(900)},
                .ballot = "3.2",
                .text = "set /a",
                .origin = ReplicaId(1),
                .number = 4,
                .sent = {{ReplicaId(1), at(110)}, {ReplicaId(3), at(110)}},
                .heard = {{ReplicaId(1), at(910)}},
                .told = {{ReplicaId(1), at(900)}}},
      .submitted = {},
      .replicas = {ReplicaId(1), ReplicaId(2), ReplicaId(3)},
      .voters = 3,
      .followers = {}};
  followed.followers[ReplicaId(1)] = {
      .submitted = there(0),
      .marks = {.index = Index(7), .got = there(300), .durable = there(700), .committed = there(1200)}};
  return followed;
}

// "+210 got" ...: when a place was told of, from the beginning on.
std::vector<std::string> times_of(const std::string& recording, const std::string& member,
                                  const nlohmann::json& value) {
  std::vector<std::string> out;
  std::istringstream lines(recording);
  std::string line;
  std::getline(lines, line);
  const int64_t begin = nlohmann::json::parse(line)["begin"];
  while (std::getline(lines, line)) {
    const auto event = nlohmann::json::parse(line);
    if (event.contains(member) && event[member] == value) {
      out.push_back("+" + std::to_string(event["t"].get<int64_t>() - begin));
    }
  }
  return out;
}

TEST(FollowedWrite, TimesOfAFollowerAreLaidBetweenSendingAndHearing) {
  const std::string recording = recording_of(written());
  // 800 us from sending to hearing, 400 of them at the follower: 200 on either way. So its clock is 498.99999 s ahead,
  // and its client asked at +10 us of the master's second.
  EXPECT_THAT(times_of(recording, "durable", 1), ElementsAre("+490", "+700"));
  EXPECT_THAT(times_of(recording, "type", "Entry"), ElementsAre("+100"));
  EXPECT_THAT(times_of(recording, "mark", "chosen"), ElementsAre("+890"));
  EXPECT_NE(recording.find("Because clocks differ"), std::string::npos);
}

TEST(FollowedWrite, OneThatToldNothingIsThere) {
  const std::string recording = recording_of(written());
  EXPECT_NE(recording.find("Replica 3"), std::string::npos);
  EXPECT_NE(recording.find("no trace data: the replica is unreachable"), std::string::npos);
}

TEST(FollowedWrite, MarksTravelAsJson) {
  const FollowedWrite followed = written();
  EXPECT_EQ(to_json(read_picked(to_json(followed.write))), to_json(followed.write));
  const FollowerMarks& marks = followed.followers.at(ReplicaId(1));
  EXPECT_EQ(to_json(read_marks(to_json(marks))), to_json(marks));
  EXPECT_FALSE(read_marks(nlohmann::json::object()).marks.got);
}

}  // namespace
}  // namespace conclave::server
