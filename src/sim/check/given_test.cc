// A history may begin with a log that was there before it: that of a cell which was restored.
#include <gtest/gtest.h>

#include "sim/check/check_all.h"
#include "sim/check/testing/history.h"

namespace conclave::sim::check::given_test {
namespace {

using namespace testing;  // NOLINT(google-build-using-namespace): words of the stories

struct Given : ::testing::Test {
  Given() {
    const ClientId former = story.client();
    story.write(former, create("/r"));
    story.write(former, create("/r/k", "first"));
    story.write(former, set("/r/k", "second"));
    story.close(former);
    story.history.given = story.history.log.size();
    story.history.operations.clear();
    story.history.session_events.clear();
    story.history.signs_of_life.clear();
    client = story.client();
    written = story.write(client, set("/r/k", "third"));
    story.sync(client);
    story.read(client, get("/r/k"));
  }
  std::string found() const { return text_of(check_all(story.history).violations); }

  Story story;
  ClientId client = 0;
  size_t written = 0;
};

TEST_F(Given, NobodyIsAskedWhoWantedIt) {
  EXPECT_EQ(found(), "");
  story.history.given = 0;
  EXPECT_NE(found(), "");
}

TEST_F(Given, AWriteGoesOnFromWhatWasThere) {
  story.op(written).answer.stat->version = 1;
  EXPECT_NE(found().find("linearizable: "), std::string::npos) << found();
}

TEST_F(Given, EverybodyHasToKnowIt) {
  story.op(written + 1).zxid = Zxid(story.history.log[story.history.given - 1].zxid.value - 1);
  EXPECT_NE(found().find("linear: "), std::string::npos) << found();
}

}  // namespace
}  // namespace conclave::sim::check::given_test
