// Text of users stays text, whatever is in it: nothing that a command prints on a terminal moves its cursor.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace conclave {

struct ControlCharacter {
  uint32_t code = 0;
  size_t bytes = 0;  // of it in UTF-8
};
// The one that `text`, which is not empty, begins with: below a space, DEL, or one of the second set (U+0080 to
// U+009F).
std::optional<ControlCharacter> control_character(std::string_view text);

// For a name, a key or anything else that is printed within a line: bytes that a terminal would not show as they are
// become \xHH, and so do tabs and line ends, including Unicode's. Other text in UTF-8 stays.
std::string printable(std::string_view data);
// The same for a text of several lines: its newlines and tabs stay. Names in it must have passed printable().
std::string printable_lines(std::string_view data);

}  // namespace conclave
