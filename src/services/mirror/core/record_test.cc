#include "services/mirror/core/record.h"

#include <gmock/gmock.h>

#include "services/mirror/core/options.h"

namespace conclave::mirror::record_test {
namespace {

using testing::HasSubstr;

TEST(MirrorRecord, HasTheFormatOfTheManual) {
  const Record record{.source = "a:2181,b:2181",
                      .origins = {{"/with space", Zxid(0x10000000A), 1'700'000'000'000}, {"/up", Zxid(3), 4}},
                      .cell = CellId(0xFFFF'FFFF'FFFF'FFFF),
                      .zxid = Zxid(0x200000001),
                      .written_ms = 5,
                      .partial = true,
                      .trouble = Trouble::held("why")};
  const std::string text =
      "conclave mirror 1\nsource a:2181,b:2181\norigin 10000000a 1700000000000 /with space\norigin 3 4 /up\n"
      "cell ffffffffffffffff\nzxid 200000001\nwritten 5\npartial\nheld why\n";
  EXPECT_EQ(to_text(record), text);
  EXPECT_EQ(parse_record(text).value(), record);
  EXPECT_EQ(parse_record(text + "of a later release\n").value(), record);
}

TEST(MirrorRecord, DoesNotGrowWhenItReportsAFullTarget) {
  for (const Trouble& trouble : {Trouble(), Trouble::waiting("short"), Trouble::held(std::string(100, 'x'))}) {
    Record record{.source = "a:2181", .trouble = trouble};
    const std::string before = padded_text(record);
    EXPECT_EQ(parse_record(before).value(), record);
    record.trouble = Trouble::waiting(kTargetIsFull);
    EXPECT_LE(padded_text(record).size(), before.size());
  }
}

TEST(MirrorRecord, OtherTextsAreRefused) {
  EXPECT_EQ(parse_record("").error().kind, ErrorKind::corrupt);
  EXPECT_EQ(parse_record("conclave mirror 2\n").error().kind, ErrorKind::unsupported);
  EXPECT_THAT(parse_record("conclave mirror 1\nzxid x\n").error().message, HasSubstr("line 2"));
  EXPECT_THAT(parse_record("conclave mirror 1\nzxid 1\norigin 1 2 a\n").error().message, HasSubstr("line 3"));
}

TEST(MirrorRecord, AReasonIsOneLineOfWholeCharacters) {
  EXPECT_EQ(Trouble::waiting("a\nzxid 0").reason, "a zxid 0");
  const std::string almost(Trouble::kReasonBytesMax - 1, 'x');
  EXPECT_EQ(Trouble::waiting(almost + "ä").reason, almost);
}

TEST(MirrorRecord, EachCopyHasANameOfItsOwn) {
  EXPECT_EQ(record_path("/global"), "/mirrors/global");
  EXPECT_EQ(name_of("/a/b"), "a%2Fb");
  for (const std::string into : {"/a/b", "/a%2Fb", "/%25/%"}) EXPECT_EQ(into_of(name_of(into)), into);
}

TEST(MirrorOptions, PathsThatCannotBeMirrored) {
  EXPECT_TRUE(check_paths({.path = "/mirrors", .into = "/a", .left_out = {"/mirrors/b"}}));
  EXPECT_FALSE(check_paths({.path = "/", .into = "/a"}));
  EXPECT_FALSE(check_paths({.path = "/a", .into = "/"}));
  EXPECT_FALSE(check_paths({.path = "/a", .into = "/mirrors/a"}));
  EXPECT_FALSE(check_paths({.path = "/a", .into = "/zookeeper"}));
  EXPECT_FALSE(check_paths({.path = "/a", .into = "/b", .left_out = {"/b/c"}}));
  EXPECT_FALSE(check_paths({.path = "/a", .into = "/b", .left_out = {"/a"}}));
}

}  // namespace
}  // namespace conclave::mirror::record_test
