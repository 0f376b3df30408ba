// What `conclave flow` prints, for people and as JSON. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "client/flow/command.h"
#include "client/flow/history.h"
#include "flow/record.h"

namespace conclave::cli {

// To where all processes would go back, and why not less far.
std::string line_text(std::string_view path, const flow::Record& record);
std::string line_json(std::string_view path, const flow::Record& record);

struct ReplayRange {
  uint64_t until = 0;  // the input to stop before; 0: all
  uint64_t shown = 10;
};
// `directory`: as the user gave it, absolute.
std::string history_text(const flow::History& history, const flow::Command& command, std::string_view directory,
                         const ReplayRange& range);
std::string history_json(const flow::History& history, const flow::Command& command, std::string_view directory,
                         const ReplayRange& range);

// As a shell reads it.
std::string shell_word(std::string_view word);

}  // namespace conclave::cli
