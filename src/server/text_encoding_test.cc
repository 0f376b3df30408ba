#include "settings/spelling/text_encoding.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/testing/zoo_cfg.h"

namespace conclave::server::text_encoding_test {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

// Of text that UTF-16 holds in one unit a character.
std::string wide(std::u16string_view text, size_t width, bool big_endian, bool mark) {
  std::string out;
  const auto put = [&](char16_t c) {
    std::string unit(width, '\0');
    unit[0] = static_cast<char>(c & 0xFF);
    unit[1] = static_cast<char>(c >> 8);
    if (big_endian) std::ranges::reverse(unit);
    out += unit;
  };
  if (mark) put(0xFEFF);
  for (const char16_t c : text) put(c);
  return out;
}

TEST(TextEncoding, EveryOneThatAnEditorOffers) {
  for (const size_t width : {size_t{2}, size_t{4}}) {
    for (const bool big_endian : {false, true}) {
      for (const bool mark : {false, true}) {
        EXPECT_EQ(settings::decode_text(wide(u"a=\u00e9\u20ac\r\nb=2\r\n", width, big_endian, mark)).value(),
                  "a=\xC3\xA9\xE2\x82\xAC\nb=2\n")
            << width << big_endian << mark;
      }
    }
  }
  EXPECT_EQ(settings::decode_text("\xEF\xBB\xBF"
                                  "a=1\rb=2\r\r\nc\r")
                .value(),
            "a=1\nb=2\n\nc\n");
  EXPECT_EQ(settings::decode_text(wide(u"\U0001F511", 2, false, true)).value(), "\xF0\x9F\x94\x91");
  EXPECT_EQ(settings::decode_text("a,\xC2\xA0"
                                  "b\xC3\xA0")
                .value(),
            "a, b\xC3\xA0");
  EXPECT_EQ(settings::decode_text("").value(), "");
  EXPECT_EQ(settings::decode_text("path=\xE9").value(), "path=\xE9");
  EXPECT_EQ(settings::decode_text(std::string("ab\0c", 4)).error().message,
            "is not a text file: it contains a zero byte");
}

TEST(TextEncoding, AZooCfgInAnyOfThemIsRead) {
  const std::u16string text = u"# saved elsewhere\r\ndataDir=/d\r\ndynamicConfigFile=/dyn\r\n";
  const std::u16string servers = u"server.7=a:1:2;2181\rserver.8=b:1:2;2181\rserver.9=c:1:2;2181\r";
  const Loaded loaded = load({{"zoo.cfg", wide(text, 2, false, true)},
                              {"/dyn", wide(servers, 2, true, false)},
                              {"/d/myid", wide(u"8\r\nthe second one", 2, false, true)}});
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_THAT(loaded.warnings, IsEmpty());
  EXPECT_EQ(loaded.configuration.cell.members.size(), 3u);
  EXPECT_EQ(loaded.configuration.replica.id, 8);
}

TEST(TextEncoding, TheLineThatIsWrongKeepsItsNumber) {
  EXPECT_THAT(
      load_text("dataDir=/d\r\rtickTime=\"2000\"\r").errors,
      testing::ElementsAre("zoo.cfg:3: error: tickTime: \"\"2000\"\" is not a whole number: write the value without "
                           "quotes"));
  EXPECT_THAT(load_text("dataDir=/d\ntickTime=2000  # checked\n").errors,
              testing::ElementsAre(HasSubstr("is not a whole number: a comment needs a line of its own")));
}

TEST(TextEncoding, QuotesAndCommentsAreExplainedWhereverTheyStand) {
  EXPECT_THAT(load_text("dataDir=\"/d\"\n").warnings,
              testing::ElementsAre(
                  "zoo.cfg:1: warning: dataDir: \"\"/d\"\" is used literally: write the value without quotes"));
  EXPECT_THAT(load_text("dataDir=/d\nserver.1=a:1:2 # the first\n").errors,
              testing::ElementsAre(testing::EndsWith(": a comment needs a line of its own")));
  EXPECT_THAT(
      load({{"zoo.cfg", "dataDir=/d\ndynamicConfigFile=/dyn\n"}, {"/dyn", "\n"}}).warnings,
      testing::ElementsAre("/dyn: warning: has no server.N line, so this replica runs as a single-replica cell"));
}

TEST(TextEncoding, BytesOfAnotherEncodingAreTakenWithAWarning) {
  const Loaded loaded = load_text("# caf\xE9\ndataDir=/d\ndataLogDir=/caf\xE9\n");
  EXPECT_THAT(
      loaded.warnings,
      testing::ElementsAre(
          "zoo.cfg:3: warning: dataLogDir: the value is not UTF-8 and is used as raw bytes: save the file as UTF-8"));
}

TEST(TextEncoding, NamesInOtherCapitalsAreExplained) {
  EXPECT_THAT(load_text("dataDir=/d\nTICKTIME=2000\nServer.1=a:1:2\n").warnings,
              testing::ElementsAre("zoo.cfg:2: warning: TICKTIME is ignored: no setting of this name is known; the "
                                   "closest known name is tickTime",
                                   "zoo.cfg:3: warning: Server.1 is ignored: no setting of this name is known; the "
                                   "closest known name is server.N"));
}

}  // namespace
}  // namespace conclave::server::text_encoding_test
