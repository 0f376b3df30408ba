// Turns a CommandLine into text.
#pragma once

#include <string_view>

#include "cli/command/command_line.h"
#include "cli/manual/command_text.h"

namespace conclave::cli {

enum class Audience { person, completion };

// With all commands below it. Its footer names exit codes as "Exit codes: 0 done; 1 not.", up to the full stop.
CommandText describe(const CommandLine& command, Audience audience = Audience::person);

// A command that has no more than the text of its help: every --word in it is an option.
CommandText describe_usage(std::string_view name, std::string_view what, std::string_view usage);

}  // namespace conclave::cli
