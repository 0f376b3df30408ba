// Values written as text: integers, booleans and comma-separated lists. Pure. An error is a reason without the key.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace conclave::settings {

std::string_view trim(std::string_view text);
// Letters and digits alone, in lower case: the same for names that are only written in another way.
std::string letters_of(std::string_view name);
// Quotes or a comment that are part of a value, to be put behind the reason why it is not understood; empty: none.
std::string_view hint_on_decoration(std::string_view text);
// The same for what should be plain ASCII.
std::string_view hint_on_spelling(std::string_view text);

// Decimal, or hexadecimal after "0x" (ZooKeeper's jute.maxbuffer is often written so). The whole text must be used.
Result<int64_t> parse_integer(std::string_view text);
// "true" or "false", in any case, and ZooKeeper's "yes" and "no".
Result<bool> parse_boolean(std::string_view text);
// Items are trimmed; empty ones are dropped.
std::vector<std::string> parse_list(std::string_view text);

}  // namespace conclave::settings
