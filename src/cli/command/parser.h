// Parses arguments by a CommandLine. parser.cc is the only source that includes CLI11, which is slow to compile.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "cli/command/command_line.h"

namespace conclave::cli {

struct Parsed {
  CommandLine* command = nullptr;  // the subcommand that the arguments name, as far as they were understood
  std::string path;                // its full name, such as "conclave member add"
  bool wants_help = false;
  std::string error;  // empty if the arguments are valid
};

// Stores the values in the targets of the options. `words` does not include the name of the program.
Parsed parse(CommandLine& program, std::vector<std::string> words);

// Returns how many words at the front ask for JSON: 1 for "--json", 2 for "--output json", or 0.
size_t json_words(std::span<const std::string> words);

}  // namespace conclave::cli
