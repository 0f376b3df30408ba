// What commands print of users' text.
#pragma once

#include <cstdio>
#include <fmt/format.h>
#include <string_view>
#include <utility>

namespace conclave::cli {

// Writes `text` as it is, since a pipe may carry data. A terminal and standard error, which ends up in logs, get only
// what is printable of it (base/printing/printable.h).
void print_text(FILE* file, std::string_view text);

// Formats a message for standard error.
template <class... Arguments>
void print_error(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  print_text(stderr, fmt::format(format, std::forward<Arguments>(arguments)...));
}

}  // namespace conclave::cli
