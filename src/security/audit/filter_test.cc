#include "security/audit/filter.h"

#include <gtest/gtest.h>

namespace conclave::audit {
namespace {

TEST(AuditOperation, HaveNamesThatAreReadBack) {
  for (size_t i = 0; i < kOperations; ++i) {
    const auto operation = static_cast<Operation>(i);
    EXPECT_FALSE(to_string(operation).empty()) << i;
    EXPECT_EQ(parse_operation(to_string(operation)), operation) << to_string(operation);
  }
  EXPECT_EQ(to_string(Operation::set_acl), "setAcl");
  EXPECT_EQ(to_string(Operation::open), "open") << "the last one";
  EXPECT_EQ(parse_operation("SETDATA"), Operation::set_data);
  EXPECT_EQ(parse_operation("setdat"), std::nullopt);
  EXPECT_EQ(parse_operation(""), std::nullopt);
}

TEST(AuditFilter, WithoutWordsAllButReads) {
  const Filter filter({}, {});
  EXPECT_TRUE(filter.wants(Operation::create, "/a"));
  EXPECT_TRUE(filter.wants(Operation::backup, ""));
  EXPECT_FALSE(filter.wants(Operation::exists, "/a"));
  EXPECT_FALSE(filter.wants(Operation::open, "/a"));
}

TEST(AuditFilter, OperationsThatAreNamed) {
  const Filter filter({Operation::get_data, Operation::remove}, {});
  EXPECT_TRUE(filter.wants(Operation::get_data, "/a"));
  EXPECT_TRUE(filter.wants(Operation::remove, "/a"));
  EXPECT_FALSE(filter.wants(Operation::create, "/a"));
}

TEST(AuditFilter, ASubtreeIsItsNodeAndAllBelow) {
  const Filter filter({}, {"/secrets", "/a/b/"});
  for (const char* inside : {"/secrets", "/secrets/key", "/a/b", "/a/b/", "/a/b/c/d", ""}) {
    EXPECT_TRUE(filter.wants(Operation::create, inside)) << inside;
  }
  for (const char* outside : {"/", "/secretsauce", "/a", "/a/bc", "/x/secrets", "secrets"}) {
    EXPECT_FALSE(filter.wants(Operation::create, outside)) << outside;
  }
  EXPECT_TRUE(Filter({}, {"/"}).wants(Operation::create, "/anything"));
  EXPECT_TRUE(Filter({}, {"/"}).wants(Operation::set_acl, "/"));
}

TEST(AuditFilter, SubtreesDoNotHideChangesToTheCell) {
  EXPECT_TRUE(Filter({}, {"/a"}).wants(Operation::reconfig, "/zookeeper/config"));
  EXPECT_FALSE(Filter({Operation::create}, {"/a"}).wants(Operation::reconfig, "/zookeeper/config"));
}

}  // namespace
}  // namespace conclave::audit
