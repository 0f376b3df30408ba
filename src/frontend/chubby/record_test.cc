// What the lock service tells the audit log.
#include <gmock/gmock.h>

#include "frontend/chubby/testing/world.h"
#include "security/audit/testing/kept_log.h"

namespace conclave::frontend::chubby::record_test {
namespace {

using testing::ElementsAre;

class RecordTest : public ChubbyTest {
 protected:
  RecordTest() {
    Settings settings;
    settings.audit_log = &log;
    start(std::move(settings));
    lead();
  }

  audit::KeptLog log;
};

TEST_F(RecordTest, WhoOpensWhat) {
  TestClient one = client();
  EXPECT_EQ(one.make(1, "/file").code(), wire::OK);
  EXPECT_EQ(one.open(2, "/none").code(), wire::NO_NODE);
  one.get(1);
  ASSERT_EQ(log.records.size(), 2u);
  EXPECT_EQ(log.records[0].session, SessionId(one.session));
  EXPECT_EQ(log.records[0].who, (state::Identities{{"ip", "10.0.0.1"}}));
  EXPECT_THAT(log.take(), ElementsAre("open /file", "open /none: NO_NODE"));
}

TEST_F(RecordTest, WhoIsNotLetIn) {
  TestClient one = connect("10.0.0.7");
  wire::Hello hello;
  wire::Credential& credential = *hello.add_credentials();
  credential.set_scheme("digest");
  credential.set_secret("without-a-colon");
  one.hello(std::move(hello));
  ASSERT_TRUE(one.over());
  ASSERT_EQ(log.records.size(), 1u);
  EXPECT_EQ(log.records[0].who, (state::Identities{{"ip", "10.0.0.7"}}));
  EXPECT_THAT(log.take(), ElementsAre("authenticate: credentials of a scheme that is not known, or malformed"));
}

}  // namespace
}  // namespace conclave::frontend::chubby::record_test
