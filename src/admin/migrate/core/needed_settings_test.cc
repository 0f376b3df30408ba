#include "admin/migrate/core/needed_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::migrate::needed_settings_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::vector<std::string> needed_for(BytesView path, BytesView data, BytesView scheme) {
  ApacheTree tree;
  tree.add(wire::apache::AclList{1, {{31, {scheme, "a"}}, {1, {scheme, "b"}}}});
  tree.add(wire::apache::AclList{2, {{31, {"sasl", "unused"}}}});
  EXPECT_TRUE(tree.add(wire::apache::SnapshotNode{.path = path, .data = data, .acl = 1, .stat = {}}));
  return needed_settings(tree);
}

TEST(NeededSettings, NamesTheRequestLimitOnlyIfANodeExceedsIt) {
  EXPECT_THAT(needed_for("/a", Bytes(1'048'553, 'x'), "world"), IsEmpty());
  EXPECT_THAT(needed_for("/a", Bytes(1'048'554, 'x'), "world"),
              ElementsAre(HasSubstr("1048576 bytes: set clients.frame_bytes_max")));
}

TEST(NeededSettings, NamesWhatEachAclSchemeNeeds) {
  EXPECT_THAT(needed_for("/a", "", "digest"), IsEmpty());
  EXPECT_THAT(needed_for("/a", "", "sasl"), ElementsAre(HasSubstr("by 1 of the nodes: set login.users")));
  EXPECT_THAT(needed_for("/a", "", "x509"), ElementsAre(HasSubstr("tls.authorities")));
  EXPECT_THAT(needed_for("/a", "", "ldap"), ElementsAre(HasSubstr("grant no access")));
}

TEST(NeededSettings, NamesHardQuotas) {
  constexpr BytesView kLimits = "/zookeeper/quota/a/zookeeper_limits";
  EXPECT_THAT(needed_for(kLimits, "count=5,bytes=-1=;byteHardLimit=-1;countHardLimit=-1", "world"), IsEmpty());
  EXPECT_THAT(needed_for(kLimits, "count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=5", "world"),
              ElementsAre(HasSubstr("tree.enforce_quota")));
}

}  // namespace
}  // namespace conclave::migrate::needed_settings_test
