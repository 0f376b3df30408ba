#include "admin/group/text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/codec/base64.h"

namespace conclave::cli::group_text_test {
namespace {

using testing::HasSubstr;
using testing::Not;

ListedGroup prices() {
  return {.name = "prices",
          .modified_ms = 1'000,
          .generation = 5,
          .view = {.number = 7,
                   .members = {{.who = {.id = group::MemberId(0xAB), .name = "web-1", .address = "10.0.0.7:7400"},
                                .number = 91,
                                .since = 3},
                               {.who = {.id = group::MemberId(2), .name = "a\nb", .address = ""}, .since = 7}},
                   .former = {},
                   .order = 8,
                   .key = Bytes(32, 'k')}};
}

TEST(GroupText, SaysWhoIsInIt) {
  EXPECT_THAT(groups_text({prices()}), HasSubstr("prices  7     1970-01-01T00:00:01.000Z  2"));
  EXPECT_EQ(group_text(prices()),
            "group   prices\n"
            "view    7\n"
            "since   1970-01-01T00:00:01.000Z\n"
            "member  web-1 at 10.0.0.7:7400, since view 3\n"
            "member  a%0Ab at , since view 7\n");
  ListedGroup none = prices();
  none.view.members.clear();
  EXPECT_THAT(group_text(none), HasSubstr("none: all have left"));
}

TEST(GroupText, SaysTheSameToPrograms) {
  EXPECT_EQ(groups_json({}), "[]\n");
  EXPECT_EQ(group_json(prices()),
            R"({"group":"prices","view":7,"since":"1970-01-01T00:00:01.000Z","members":[)"
            R"({"id":"00000000000000ab","name":"web-1","address":"10.0.0.7:7400","since_view":3},)"
            R"({"id":"0000000000000002","name":"a\u000ab","address":"","since_view":7}]})");
}

TEST(GroupText, NeverTellsTheKey) {
  const std::string all = groups_text({prices()}) + groups_json({prices()}) + group_text(prices());
  EXPECT_THAT(all, Not(HasSubstr("kkkk")));
  EXPECT_THAT(all, Not(HasSubstr(base64_encode(prices().view.key).substr(0, 8))));
}

TEST(GroupText, SaysWhatWasFound) {
  const group::Identity who = prices().view.members[0].who;
  EXPECT_EQ(presence_text({{.who = who, .presence = Presence::ended}, {.who = who, .presence = Presence::lives}}),
            "  web-1 at 10.0.0.7:7400: has ended\n"
            "  web-1 at 10.0.0.7:7400: lives\n");
}

}  // namespace
}  // namespace conclave::cli::group_text_test
