#include "page/recording/recording.h"

#include <gmock/gmock.h>

namespace conclave::recording {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

TEST(Recording, IsAHeadAndALineForEachEvent) {
  Recording it;
  it.set_title("A lock", "Who has it?");
  it.set("engine", "paxos");
  it.add_place({.name = "1", .title = "Replica 1", .may_suffer = "kill"});
  it.add_place({.name = "a", .title = "Program a", .note = "a client"}, 0);
  it.begin(Instant{5});
  const uint64_t first = it.send(Instant{7}, {.from = "a", .to = "1", .type = "acquire", .background = true});
  it.got(Instant{9}, first);
  it.becomes(Instant{9}, "1", {.is = "master", .look = Look::lead, .ballot = "3.1", .why = "votes"});
  it.lock(Instant{9}, "/x", {.holder = "a", .waiting = {"b"}, .generation = "1:2"});
  EXPECT_EQ(
      it.text(),
      R"({"recording":1,"title":"A lock","question":"Who has it?","engine":"paxos","begin":5,"end":9,"left_out":0,"places":[{"name":"a","title":"Program a","note":"a client"},{"name":"1","title":"Replica 1","may_suffer":"kill"}]}
{"t":7,"send":1,"from":"a","to":"1","type":"acquire","background":true}
{"t":9,"got":1}
{"t":9,"at":"1","is":"master","look":"lead","ballot":"3.1","why":"votes"}
{"t":9,"lock":"/x","holder":"a","waiting":["b"],"generation":"1:2"}
)");
}

TEST(Recording, SaysThatAMessageRefuses) {
  Recording it;
  it.send(Instant{1}, {.from = "1", .to = "p", .type = "no", .refusal = true});
  EXPECT_THAT(it.text(),
              EndsWith("{\"t\":1,\"send\":1,\"from\":\"1\",\"to\":\"p\",\"type\":\"no\",\"refusal\":true}\n"));
}

TEST(Recording, TextOfUsersStaysText) {
  Recording it;
  it.say(Instant{1}, "a \"quoted\"\nline", "<img onerror=x>");
  EXPECT_THAT(it.text(), HasSubstr(R"({"t":1,"say":"a \"quoted\"\u000aline","text":"<img onerror=x>"})"));
}

TEST(Recording, DataThatIsNoTextIsWritten) {
  Recording it;
  it.entry(Instant{1}, "1", 2, "", "set /x \x85\xff");
  EXPECT_THAT(it.text(), EndsWith("\"text\":\"set /x \\\\x85\\\\xff\"}\n"));
}

TEST(Recording, HasAnEndAndSaysWhatItLeftOut) {
  Recording it;
  for (size_t n = 0; n < Recording::kEventsMax + 3; ++n) it.applied(Instant{static_cast<int64_t>(n)}, "1", n);
  EXPECT_THAT(it.text(), StartsWith(R"({"recording":1,"title":"","begin":0,"end":200002,"left_out":3,)"));
  EXPECT_THAT(it.text(), EndsWith("{\"t\":199999,\"at\":\"1\",\"applied\":199999}\n"));
}

TEST(Recording, LeavesOutTheBackgroundFirstAndNeverTheStory) {
  Recording it;
  it.send(Instant{1}, {.from = "1", .to = "2", .type = "Heartbeat", .background = true});
  it.got(Instant{2}, 1);
  for (size_t n = 0; n < Recording::kEventsMax; ++n) it.applied(Instant{3}, "1", n);
  it.say(Instant{4}, "The end", "");
  const std::string text = it.text();
  EXPECT_THAT(text, HasSubstr("\"left_out\":2,"));
  EXPECT_THAT(text, Not(HasSubstr("Heartbeat")));
  EXPECT_THAT(text, EndsWith("\"applied\":199999}\n{\"t\":4,\"say\":\"The end\"}\n"));
}

TEST(Recording, MayEndInSilence) {
  Recording it;
  it.applied(Instant{7}, "1", 1);
  it.end(Instant{9});
  it.end(Instant{8});
  EXPECT_THAT(it.text(), HasSubstr("\"end\":9,"));
}

TEST(Recording, AnotherWorldComesAfterTheOneBeforeIt) {
  Recording it;
  it.add_place({.name = "1", .title = "Replica 1"});
  it.begin(Instant{2});
  it.send(Instant{3}, {.from = "1", .to = "2", .type = "Prepare"});
  it.entry(Instant{4}, "1", 7, "");
  it.lock(Instant{4}, "/x", {.holder = "a"});
  it.link(Instant{5}, "1", "2", true);
  it.next_world();
  EXPECT_FALSE(it.begun());
  it.begin(Instant{1});
  EXPECT_EQ(it.begun(), Instant{1});
  it.applied(Instant{3}, "1", 1);
  EXPECT_EQ(it.last(), Instant{3});
  const std::string text = it.text();
  EXPECT_THAT(text, HasSubstr(R"("begin":2,"end":8,)"));
  EXPECT_THAT(text, EndsWith(R"({"t":5,"link":"cut","from":"1","to":"2"}
{"t":5,"lost":1}
{"t":5,"link":"healed","from":"1","to":"2"}
{"t":5,"lock":"/x","waiting":[]}
{"t":5,"at":"1","cut_log":1}
{"t":5,"at":"1","is":"gone","look":"off"}
{"t":8,"at":"1","applied":1}
)"));
}

}  // namespace
}  // namespace conclave::recording
