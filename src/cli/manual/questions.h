// Hidden arguments with which shells, the build and the tests ask a program about itself.
//
//   conclave __complete LINE     prints how the line may continue (completion.h)
//   conclave __manual DIRECTORY  writes man pages and completion scripts there, as they are laid out below share/
//   conclave __examples          checks that the example of every command parses
#pragma once

#include <string>
#include <string_view>

#include "cli/manual/command_text.h"

namespace conclave::cli {

inline constexpr std::string_view kCompleteWord = "__complete";
inline constexpr std::string_view kManualWord = "__manual";
inline constexpr std::string_view kExamplesWord = "__examples";

// Returns the exit code.
int write_manual(const CommandText& program, const std::string& directory);

}  // namespace conclave::cli
