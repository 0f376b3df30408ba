// The text of --help. Pure.
#pragma once

#include <string>
#include <string_view>

#include "cli/manual/command_text.h"

namespace conclave::cli {

// `path` is the full name of the command, such as "conclave member add".
std::string help_text(const CommandText& command, std::string_view path, size_t width);

// Returns the examples of the command and its subcommands, indented and broken with backslashes to fit `width`.
std::string examples_text(const CommandText& command, std::string_view path, size_t width);

}  // namespace conclave::cli
