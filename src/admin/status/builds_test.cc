#include "admin/status/builds.h"

#include <gtest/gtest.h>

#include "health/four_letter.h"

namespace conclave::cli {
namespace {

ReplicaReport at(uint16_t port, const std::string& version) {
  return health::read_report({"a", port}, {"zk_version\t" + version + "\nzk_server_state\tfollower\n"});
}

TEST(Builds, AreOneOrNamedWithThoseWhoRunThem) {
  EXPECT_EQ(builds_text({}), "");
  EXPECT_EQ(builds_text({.replicas = {at(1, "3.8.0-conclave-0.1.0-ab"), at(2, "3.8.0-conclave-0.1.0-ab")}}),
            "build 0.1.0-ab\n");
  const CellReport mixed{.replicas = {at(1, "3.8.0-conclave-0.1.0-ab"),  // as the first releases told it
                                      at(2, "3.8.0, built on 2022-02-25 08:49 UTC"),
                                      at(3, "3.8.0-conclave-0.1.0-ab, built on 2026-12-21 03:44 UTC")}};
  EXPECT_EQ(builds_text(mixed), "builds differ:\n  0.1.0-ab at a:1, a:3\n  3.8.0 at a:2\n");
}

}  // namespace
}  // namespace conclave::cli
