#include "admin/dev/claim.h"

#include <filesystem>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>

namespace conclave::cli {
namespace {

using testing::HasSubstr;

// A second cell on the data of a running one would write its configuration anew, with other ports.
TEST(ClaimData, HasOneOwner) {
  char pattern[] = "/tmp/conclave-claim-XXXXXX";
  DevPlan plan;
  plan.directory = mkdtemp(pattern);
  auto owner = claim_data(plan);
  ASSERT_TRUE(owner) << owner.error().message;
  EXPECT_THAT(claim_data(plan).error().message, HasSubstr("in use by another process"));
  owner->reset();

  auto replica = os::Files::open_directory(plan.replica_directory(2)).value();
  ASSERT_TRUE(replica->lock());
  EXPECT_THAT(claim_data(plan).error().message, HasSubstr("replica-2/LOCK"));
  replica.reset();
  EXPECT_TRUE(claim_data(plan));
  std::filesystem::remove_all(plan.directory);
}

}  // namespace
}  // namespace conclave::cli
