#include "frontend/dns/message/record_text.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::frontend::dns {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

FileRecords parse(std::string_view text, uint32_t ttl = 0) {
  return parse_records(text, *Name::parse("example.com"), ttl);
}

TEST(RecordText, CH_96_EveryType) {
  const FileRecords got = parse(
      "A 10.0.0.1\n"
      "  aaaa\tfd00::1  # a comment\r\n"
      "\n"
      "; another\n"
      "SRV 0 10 8080 web1;and one more\n"
      "SRV 1 2 3 other.org.\n"
      "TXT \"some words\" more \"quote \\\" \\; \\065\"");
  EXPECT_THAT(got.problems, IsEmpty());
  EXPECT_THAT(
      got.records,
      ElementsAre(FileRecord{.type = Type::a, .rdata = "\x0a" + Bytes("\0\0\1", 3)},
                  FileRecord{.type = Type::aaaa, .rdata = "\xfd" + Bytes(14, '\0') + "\1"},
                  FileRecord{.type = Type::srv,
                             .rdata = Bytes("\0\0\0\x0a\x1f\x90", 6) + Name::parse("web1.example.com")->wire()},
                  FileRecord{.type = Type::srv, .rdata = Bytes("\0\1\0\2\0\3", 6) + Name::parse("other.org")->wire()},
                  FileRecord{.type = Type::txt, .rdata = "\x0asome words\4more\x0bquote \" ; A"}));
}

TEST(RecordText, CH_96_TimesToLive) {
  const FileRecords got = parse("A 10.0.0.1\n300 A 10.0.0.2\n0 IN A 10.0.0.3\nIN A 10.0.0.4", 60);
  EXPECT_THAT(got.problems, IsEmpty());
  std::vector<uint32_t> times;
  for (const FileRecord& record : got.records) times.push_back(record.ttl);
  EXPECT_THAT(times, ElementsAre(60, 300, 0, 60));
}

TEST(RecordText, CH_96_ABadLineIsPassedOverAndSaysWhy) {
  const std::pair<std::string, const char*> bad[] = {
      {"A", "one address"},
      {"A 10.0.0.256", "\"10.0.0.256\" is not an IPv4 address"},
      {"A fd00::1", "not an IPv4"},
      {"A 10.0.0.1 10.0.0.2", "one address"},
      {"AAAA 10.0.0.1", "not an IPv6"},
      {"MX 10 mail", "\"mx\" is not a supported record type"},
      {"300", "the record type is missing"},
      {"10.0.0.1", "write \"A 10.0.0.1\""},
      {"3000000000 A 10.0.0.1", "not a valid TTL"},
      {"3h A 10.0.0.1", "not a valid TTL"},
      {"SRV 0 10 8080", "SRV record needs"},
      {"SRV 0 10 65536 web", "\"65536\" is not a number"},
      {"SRV 0 10 -1 web", "\"-1\" is not a number"},
      {"SRV 0 10 80 a..b", "an empty label"},
      {"TXT", "at least one string"},
      {"TXT " + std::string(256, 'x'), "longer than 255 bytes"},
      {"TXT \"open", "closing quote is missing"},
      {"TXT a\\", "a backslash"},
      {"TXT \\256", "a backslash"},
      {std::string("A 10.0.0.1\0", 11), "not an IPv4"},
      {"\"\"", "is not a supported record type"},
  };
  for (const auto& [line, reason] : bad) {
    const FileRecords got = parse("A 10.0.0.1\n" + line + "\nA 10.0.0.2");
    EXPECT_EQ(got.records.size(), 2u) << line;
    ASSERT_EQ(got.problems.size(), 1u) << line;
    EXPECT_EQ(got.problems[0].line, 2u) << line;
    EXPECT_THAT(got.problems[0].reason, HasSubstr(reason)) << line;
  }
}

TEST(RecordText, CH_96_ARecordThatIsTooLarge) {
  std::string line = "TXT";
  for (int i = 0; i < 257; ++i) line += " " + std::string(255, 'x');
  EXPECT_THAT(parse(line).problems.at(0).reason, HasSubstr("65535"));
}

}  // namespace
}  // namespace conclave::frontend::dns
