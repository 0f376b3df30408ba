#include "settings/toml_library.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::settings::toml_library_test {
namespace {

TEST(TomlLibrary, TextInAnyScriptIsKeptWithItsLine) {
  const std::string word = "\u00e9\u0416\u3041\u4e2d\ufb50\U0001F600";
  const auto parsed = parse_toml("# " + word + "\n['" + word + "']\nlist = ['" + word + "']\n\"" + word +
                                 "\" = \"\"\"\\\n  " + word + "\"\"\"\n");
  ASSERT_TRUE(parsed) << parsed.error().description;
  const auto table = (*parsed)[word];
  EXPECT_EQ(table["list"][0].value<std::string>(), word);
  EXPECT_EQ(table[word].value<std::string>(), word);
  ASSERT_TRUE(table[word]);
  EXPECT_EQ(table.node()->source().begin.line, 2U);
  EXPECT_EQ(table[word].node()->source().begin.line, 4U);
}

TEST(TomlLibrary, AnErrorShowsTheCharactersOfTheText) {
  const auto twice = parse_toml("'\u00e9' = 1\n'\u00e8' = 2\n'\u00e9' = 3");
  ASSERT_FALSE(twice);
  EXPECT_EQ(twice.error().line, 3);
  EXPECT_THAT(twice.error().description, testing::HasSubstr("\u00e9"));
  for (const char* text : {"\u00e9 = 1", "a = 1\u3041", "a\ufb50 = 1", "a = '\xc3'", "a = '\xc3"}) {
    EXPECT_FALSE(parse_toml(text)) << text;
  }
  EXPECT_TRUE(parse_toml("\ufeffa = 1")) << "a byte order mark";
}

TEST(TomlLibrary, NoValueIsChangedOrDroppedSilently) {
  for (const char* second : {"a = '\U000D00E9'", R"(a = "\U000D00E9")", R"(a = "\U000d00e9")"}) {
    const auto parsed = parse_toml(std::string("# \u00e9\n") + second);
    ASSERT_FALSE(parsed) << second;
    EXPECT_EQ(parsed.error().line, 2);
  }
  EXPECT_TRUE(parse_toml("a = '\u00e9\U000E0067'")) << "flags use the tag characters of plane 14";
  const auto twice = parse_toml("\"\\u00e9\" = 1\n'\u00e9' = 2");
  ASSERT_FALSE(twice);
  EXPECT_EQ(twice.error().line, 2);
}

}  // namespace
}  // namespace conclave::settings::toml_library_test
