#include "admin/chubby/text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::cli {
namespace {

TEST(ChubbyText, Time) {
  EXPECT_EQ(utc(0), "1970-01-01T00:00:00.000Z");
  EXPECT_EQ(utc(1'709'208'000'007), "2024-02-29T12:00:00.007Z");
}

TEST(ChubbyText, Contents) {
  const chubby::Stat stat{.instance = 31, .content_generation = 32, .length = 2};
  EXPECT_THAT(contents_json("/f", {.contents = "hi", .stat = stat}),
              testing::StartsWith(
                  "{\"name\":\"/f\",\"contents\":\"hi\",\"directory\":false,\"ephemeral\":false,\"length\":2,"));
  EXPECT_THAT(contents_json("/f", {.contents = "\xff", .stat = stat}),
              testing::HasSubstr("\"contents_base64\":\"/w==\","));
  EXPECT_THAT(contents_json("/f", {.contents = "", .stat = stat}), testing::EndsWith("\"acl\":null}\n"));
}

TEST(ChubbyText, Locks) {
  const std::vector<chubby::LockInfo> locks = {
      {.path = "/a",
       .generation = 17,
       .holders = {{.session = SessionId(10), .handle = 1, .lost = true}},
       .waiters = {{.session = SessionId(11), .handle = 2, .mode = chubby::LockMode::shared}}}};
  const std::vector<wire::chubby::WaitCycle> cycles = {
      {{SessionId(1), "/b", SessionId(2)}, {SessionId(2), "/a", SessionId(1)}}};
  const std::vector<chubby::SessionInfo> sessions = {{.id = SessionId(11), .client = "10.0.0.9:4000"},
                                                     {.id = SessionId(1), .client = "10.0.0.1:4000"}};
  EXPECT_EQ(locks_text(locks, cycles, sessions),
            "/a generation 0x11\n"
            "  held by      not connected (session 0xa) exclusive, session lost: the lock is released when its "
            "lock-delay expires\n"
            "  waited for   10.0.0.9:4000 (session 0xb) shared\n"
            "DEADLOCK of 2 sessions\n"
            "  10.0.0.1:4000 (session 0x1)\n"
            "    waits for /b behind session 0x2\n"
            "  not connected (session 0x2)\n"
            "    waits for /a behind session 0x1\n");
  EXPECT_EQ(locks_json(locks, cycles, sessions),
            "{\"locks\":[{\"path\":\"/a\",\"generation\":\"0x11\","
            "\"holders\":[{\"session\":\"0xa\",\"client\":null,\"handle\":1,\"mode\":\"exclusive\",\"lost\":true}],"
            "\"waiters\":[{\"session\":\"0xb\",\"client\":\"10.0.0.9:4000\",\"handle\":2,\"mode\":\"shared\",\"lost\":"
            "false}]}],\n"
            " \"deadlocks\":[[{\"session\":\"0x1\",\"waits_for\":\"/b\",\"behind\":\"0x2\"},"
            "{\"session\":\"0x2\",\"waits_for\":\"/a\",\"behind\":\"0x1\"}]]}\n");
  EXPECT_EQ(locks_json({}, {}, {}), "{\"locks\":[],\n \"deadlocks\":[]}\n");
}

TEST(ChubbyText, Sessions) {
  const std::vector<chubby::SessionInfo> sessions = {{.id = SessionId(-1), .client = "", .handles = 3}};
  EXPECT_EQ(
      sessions_json(sessions),
      "[{\"session\":\"0xffffffffffffffff\",\"client\":null,\"handles\":3,\"cached\":0,\"acknowledged\":false}]\n");
  EXPECT_THAT(sessions_text(sessions), testing::HasSubstr("0xffffffffffffffff  not connected"));
}

TEST(ChubbyText, Events) {
  EXPECT_EQ(event_text("child added", "x", 0), "1970-01-01T00:00:00.000Z child added x\n");
  EXPECT_EQ(event_json("safe", "", 0), "{\"time\":\"1970-01-01T00:00:00.000Z\",\"event\":\"safe\"}\n");
}

}  // namespace
}  // namespace conclave::cli
