#include "base/printing/printable.h"

#include <gtest/gtest.h>

#include "base/printing/json.h"
#include "base/printing/layout.h"

namespace conclave {
namespace {

TEST(Printable, KeepsTextAndEscapesTheRest) {
  EXPECT_EQ(printable_lines("a\tb\n\xC3\xA9\xE2\x82\xAC\xF0\x9F\x94\x91"),
            "a\tb\n\xC3\xA9\xE2\x82\xAC\xF0\x9F\x94\x91");
  EXPECT_EQ(printable(std::string_view("\0\x1b[2J\xff\xC3", 7)), "\\x00\\x1b[2J\\xff\\xc3");
  EXPECT_EQ(printable("a\x7f\xC2\x9B"
                      "2J\xC2\xA0"),
            "a\\x7f\\xc2\\x9b"
            "2J\xC2\xA0")
      << "a terminal takes U+009B for ESC [";
}

TEST(Printable, ANameStaysOnItsLine) {
  EXPECT_EQ(printable("a\nb\r\t\u2028\u00e9"), "a\\x0ab\\x0d\\x09\\xe2\\x80\\xa8\u00e9");
  EXPECT_EQ(printable_lines("a\n\x1b[2J\r"), "a\n\\x1b[2J\\x0d");
  EXPECT_EQ(columns_text({{"NAME", "STATE"}, {"a\nb", "up"}}), "NAME    STATE\na\\x0ab  up\n");
}

TEST(Json, Strings) {
  EXPECT_EQ(json_string("a\"b\\c\n\x7f\xc3\xa4\xC2\x9B"), "\"a\\\"b\\\\c\\u000a\\u007f\xc3\xa4\\u009b\"");
  EXPECT_EQ(json_data("data", "hi"), "\"data\":\"hi\"");
  EXPECT_EQ(json_data("data", "\xff"), "\"data_base64\":\"/w==\"");
}

}  // namespace
}  // namespace conclave
