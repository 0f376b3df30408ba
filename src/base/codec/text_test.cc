#include "base/codec/text.h"

#include <cstdint>
#include <gtest/gtest.h>

namespace conclave {
namespace {

TEST(Text, IsTakenUpToACharacterWhichGoesToo) {
  std::string_view text = "key=a=b";
  EXPECT_EQ(take_until('=', &text), "key");
  EXPECT_EQ(text, "a=b");
  EXPECT_EQ(take_until(';', &text), "a=b");
  EXPECT_EQ(text, "");
  EXPECT_EQ(take_until(';', &text), "");
}

TEST(Text, HasLinesThatEndInEitherWay) {
  std::string_view text = "one\r\n\ntwo\r\r\nlast";
  EXPECT_EQ(take_line(&text), "one");
  EXPECT_EQ(take_line(&text), "");
  EXPECT_EQ(take_line(&text), "two\r") << "one of them belongs to the end";
  EXPECT_EQ(take_line(&text), "last");
  EXPECT_TRUE(text.empty());
}

TEST(Text, IsTrimmedAtBothEnds) {
  EXPECT_EQ(trimmed(" \ta b\r"), "a b");
  EXPECT_EQ(trimmed("a"), "a");
  EXPECT_EQ(trimmed(" \t\r"), "");
  EXPECT_EQ(trimmed(""), "");
  EXPECT_EQ(trimmed(" a\r", " "), "a\r");
}

TEST(Text, IsANumberAsAWholeOrNot) {
  EXPECT_EQ(parse_number<int>("-12"), -12);
  EXPECT_EQ(parse_number<uint16_t>("65535"), 65535);
  for (const std::string_view text : {"", " 1", "1 ", "+1", "-1", "1.", "0x1", "65536"}) {
    EXPECT_EQ(parse_number<uint16_t>(text), std::nullopt) << text;
  }
}

TEST(Text, IsANumberWithinBounds) {
  EXPECT_EQ(parse_number<int>("1", 1, 3), 1);
  EXPECT_EQ(parse_number<int>("3", 1, 3), 3);
  EXPECT_EQ(parse_number<int>("0", 1, 3), std::nullopt);
  EXPECT_EQ(parse_number<int>("4", 1, 3), std::nullopt);
  EXPECT_EQ(parse_number<double>("0.5", 0, 1), 0.5);
  EXPECT_EQ(parse_number<double>("nan"), std::nullopt);
}

TEST(Text, IsAHexadecimalNumber) {
  EXPECT_EQ(parse_hex<uint64_t>("00000000deadBEEF"), 0xdeadbeef);
  for (const std::string_view text : {"", "0x1", "g", "-1", "100"}) {
    EXPECT_EQ(parse_hex<uint8_t>(text), std::nullopt) << text;
  }
}

TEST(TextConversions, HexadecimalBytes) {
  const std::string bytes("\x00\x7f\x80\xfe", 4);
  EXPECT_EQ(to_hex(bytes), "007f80fe");
  EXPECT_EQ(parse_hex_bytes("007F80fe"), bytes);
  for (const char* text : {"0", "007", "0g", "-1", " 1"}) EXPECT_FALSE(parse_hex_bytes(text)) << text;
}

TEST(TextConversions, LowerCaseChangesOnlyAsciiLetters) {
  EXPECT_EQ(lower_case("@AZ[az\xc3\x84"), "@az[az\xc3\x84");
}

}  // namespace
}  // namespace conclave
