#include "group/record.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::group::record_test {
namespace {

using testing::HasSubstr;

constexpr char kText[] =
    "conclave group 1\n"
    "view 7\n"
    "order 1842\n"
    "key a2tra2tra2tra2tra2tra2tra2tra2tra2tra2tra2s=\n"
    "member 9f3c61d20a7be415 10.0.0.7:7400 3 91 web-1\n"
    "member 0000000000000002 [::1]:7400 7 0 the second\n"
    "former 04b1e6f0cc21d9aa 10.0.0.9:7400 1 12 web-3\n";

View view() {
  return {
      .number = 7,
      .members = {{.who = {.id = MemberId(0x9f3c61d20a7be415), .name = "web-1", .address = "10.0.0.7:7400"},
                   .number = 91,
                   .since = 3},
                  {.who = {.id = MemberId(2), .name = "the second", .address = "[::1]:7400"}, .number = 0, .since = 7}},
      .former = {{.who = {.id = MemberId(0x04b1e6f0cc21d9aa), .name = "web-3", .address = "10.0.0.9:7400"},
                  .number = 12,
                  .since = 1}},
      .order = 1842,
      .key = Bytes(kKeyBytes, 'k')};
}

TEST(RecordOfGroup, IsTextForPeople) {
  EXPECT_EQ(to_text(view()), kText);
  EXPECT_EQ(parse_view(kText), view());
}

TEST(RecordOfGroup, NamesAndAddressesMayHoldAnything) {
  std::string every;
  for (int byte = 0; byte < 256; ++byte) every += static_cast<char>(byte);
  for (const std::string& text : {std::string(), std::string(" "), std::string("a\nview 9"), std::string("100% \r"),
                                  every.substr(0, kNameMax), every.substr(256 - kNameMax)}) {
    View some = view();
    some.members[0].who.name = some.members[1].who.address = some.former[0].who.name = text;
    EXPECT_EQ(parse_view(to_text(some)), some) << to_text(some);
  }
}

TEST(RecordOfGroup, ThereIsRoomForAll) {
  View full = view();
  full.members.resize(kMembersMax, full.members[0]);
  full.former.resize(kFormerMax, full.former[0]);
  EXPECT_EQ(parse_view(to_text(full)), full);
  View none = view();
  none.members.clear();
  EXPECT_EQ(parse_view(to_text(none)), none) << "all have left";

  View more = full;
  more.members.push_back(full.members[0]);
  EXPECT_THAT(parse_view(to_text(more)).error().message, HasSubstr("line 21 "));
  more = full;
  more.former.push_back(full.former[0]);
  EXPECT_THAT(parse_view(to_text(more)).error().message, HasSubstr("line 53 "));
}

// What ends with the line of a member is a view with fewer of them.
TEST(RecordOfGroup, EveryOtherCutIsRefused) {
  const std::string_view text = kText;
  size_t lines = 0;
  for (size_t size = 0; size < text.size(); ++size) {
    const auto cut = parse_view(text.substr(0, size));
    if (size > 0 && text[size - 1] == '\n') {
      ++lines;
      EXPECT_EQ(cut.has_value(), lines >= 4) << lines;
      EXPECT_THAT(cut ? "does not contain the member list of a process group" : cut.error().message,
                  HasSubstr("does not contain the member list of a process group"));
    } else {
      ASSERT_FALSE(cut) << size;
      const std::string which =
          size == 0 ? "does not contain the member list of a process group" : "line " + std::to_string(lines + 1) + " ";
      EXPECT_THAT(cut.error().message, HasSubstr(which));
    }
  }
}

TEST(RecordOfGroup, AWrongLineIsRefusedWithItsNumber) {
  struct Edit {
    std::string what;
    std::string instead;
    int line;
  };
  const std::vector<Edit> edits = {
      {"group 1", "group 2", 1},
      {"view 7", "view 0", 2},
      {"view 7", "view", 2},
      {"view 7\n", "", 2},
      {"view 7", "order 7", 2},
      {"1842", "-1", 3},
      {"1842", "18446744073709551616", 3},
      {"order 1842\n", "", 3},
      {"key a2", "key ", 4},
      {"key", "lock", 4},
      {"member 9", "member x", 5},
      {"member 9", "member 99", 5},
      {" 91 ", " ", 5},
      {" 3 91 ", " - 91 ", 5},
      {" 91 ", " 9.1 ", 5},
      {"web-1", "%", 5},
      {"web-1", std::string(kNameMax + 1, 'n'), 5},
      {"10.0.0.7", std::string(kNameMax, '1'), 5},
      {"member 0", "members 0", 6},
      {"member 0", "\nmember 0", 6},
      {"former", "view 8\nformer", 7},
  };
  for (const Edit& edit : edits) {
    std::string text = kText;
    text.replace(text.find(edit.what), edit.what.size(), edit.instead);
    const auto read = parse_view(text);
    ASSERT_FALSE(read) << text;
    EXPECT_EQ(read.error().kind, ErrorKind::corrupt);
    EXPECT_THAT(read.error().message, HasSubstr("line " + std::to_string(edit.line) + " ")) << text;
  }
}

TEST(RecordOfGroup, HasItsPlace) {
  EXPECT_EQ(path_of("prices"), "/groups/prices");
  EXPECT_EQ(path_of("/elsewhere/prices"), "/elsewhere/prices");
  EXPECT_TRUE(is_record("/groups/prices"));
  for (const char* path : {"/groups", "/groups/", "/groups/a/b", "/groupsome/prices", "/", "", "/flows/words"})
    EXPECT_FALSE(is_record(path));
}

}  // namespace
}  // namespace conclave::group::record_test
