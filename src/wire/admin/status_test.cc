#include "wire/admin/status.h"

#include <gtest/gtest.h>

namespace conclave::wire::admin {
namespace {

TEST(ReplicaStatus, TravelsAsOneLine) {
  const std::string line = encode(ReplicaStatus{
      .id = 7,
      .zone = "a\n\"b\xff",
      .waiting = {Wait::log_gap, "text"},
      .zxid = UINT64_MAX,
      .members = {{.id = 7, .progress = Progress{.ailment = Ailment::disk_full, .has_failed = true, .hears = {1}}}}});
  EXPECT_FALSE(line.contains('\n'));
  const ReplicaStatus status = decode_status(line).value();
  EXPECT_EQ(status.waiting, (Waiting{Wait::log_gap, "text"}));
  EXPECT_EQ(status.zxid, UINT64_MAX);
  EXPECT_TRUE(status.has_failed());
  EXPECT_EQ(encode(status), line);
}

TEST(ReplicaStatus, ALaterReleaseMayAddFieldsAndValues) {
  EXPECT_EQ(decode_status(R"({"version": 1, "new": [], "waiting": {"cause": 300}})").value().waiting.cause,
            Wait::other);
  EXPECT_EQ(decode_status(R"({"version": 2})").error().kind, ErrorKind::unsupported);
}

TEST(ReplicaStatus, WrongTypesAreRefused) {
  for (const std::string field : {R"("id": "1")", R"("role": -1)", R"("members": {})", R"("settings": {"a": 1})",
                                  R"("disk": 1)", R"("members": [{"peer": {"port": 65536}}])", "cut off"}) {
    EXPECT_FALSE(decode_status(R"({"version": 1, )" + field + "}")) << field;
  }
  EXPECT_FALSE(decode_status("{}"));
  EXPECT_FALSE(decode_status(std::string(100'000, '[') + std::string(100'000, ']')));
}

}  // namespace
}  // namespace conclave::wire::admin
