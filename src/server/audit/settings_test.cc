// Settings of the audit log, in zoo.cfg and in TOML.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/testing/zoo_cfg.h"

namespace conclave::server::audit_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST(AuditSettings, ZooKeepersKeySwitchesItOn) {
  const Loaded on = load_text("dataDir=/d\naudit.enable=true\n");
  EXPECT_TRUE(on.configuration.audit.enabled);
  EXPECT_THAT(on.errors, IsEmpty());
  EXPECT_THAT(on.warnings, IsEmpty());
  EXPECT_FALSE(load_text("dataDir=/d\n").configuration.audit.enabled);
  EXPECT_FALSE(load_text("dataDir=/d\nzookeeper.audit.enable=false\n").configuration.audit.enabled);
  EXPECT_THAT(load_text("dataDir=/d\naudit.enable=yes\n").warnings,
              ElementsAre(HasSubstr("\"yes\" is treated as false, like every value other than true")));
  EXPECT_THAT(load_text("dataDir=/d\naudit.enable=true\naudit.impl.class=a.B\n").warnings,
              ElementsAre(HasSubstr(
                  "audit.impl.class has no meaning here and is ignored: Java audit loggers are not supported")));
}

TEST(AuditSettings, WhatIsToBeRecordedIsSpelledRight) {
  const std::string on = "dataDir=/d\naudit.enable=true\n";
  const Loaded good = load_text(on + "conclave.audit.operations=create,DELETE\nconclave.audit.subtrees=/a,/b/\n");
  EXPECT_THAT(good.errors, IsEmpty());
  EXPECT_THAT(good.configuration.audit.operations, ElementsAre("create", "DELETE"));
  EXPECT_THAT(load_text(on + "conclave.audit.operations=*\n").errors, IsEmpty());
  EXPECT_THAT(load_text(on + "conclave.audit.operations=write\n").errors,
              ElementsAre(HasSubstr(
                  "conclave.audit.operations: the operation \"write\" is not one of serverStart, serverStop, create")));
  EXPECT_THAT(load_text(on + "conclave.audit.subtrees=a\n").errors, ElementsAre(HasSubstr("does not begin with /")));
}

TEST(AuditSettings, OnePlaceOnly) {
  EXPECT_THAT(load_text("dataDir=/d\naudit.enable=true\nconclave.audit.file=/a\nconclave.audit.journal=true\n").errors,
              ElementsAre(HasSubstr(
                  "conclave.audit.file: the audit log can go to the systemd journal or to a file, but not to both")));
  EXPECT_THAT(load_text("dataDir=/d\nconclave.audit.file=/a\n").warnings,
              ElementsAre(HasSubstr("conclave.audit.file: this setting has no effect unless audit.enable is true")));
}

}  // namespace
}  // namespace conclave::server::audit_test
