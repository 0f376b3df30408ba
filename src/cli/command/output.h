// Errors and results of the command that this process runs.
#pragma once

#include <fmt/format.h>
#include <string>
#include <string_view>
#include <utility>

#include "base/printing/json_object.h"
#include "base/result.h"
#include "cli/command/print_text.h"

namespace conclave::cli {

inline constexpr int kExitFailed = 1;
inline constexpr int kExitUsage = 2;  // bad arguments or a bad configuration

// The parser fills this in before the command starts.
struct Invocation {
  std::string name = "conclave";  // such as "conclave member add"
  bool json = false;
};
Invocation& invocation();

// Prints "conclave member add: WHY" on standard error, and returns the exit code.
int refuse(std::string_view why, int exit_code = kExitUsage);
int refuse(const Error& error, int exit_code = kExitUsage);
// Returns 0, or prints the error and returns kExitFailed.
int exit_status(const Result<>& done);

// Prints explanations and questions. With --json they go to standard error, so that standard output is only JSON.
template <class... Arguments>
void print_note(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  print_text(invocation().json ? stderr : stdout, fmt::format(format, std::forward<Arguments>(arguments)...));
}
// Reads the answer to a question that ends with "[y/N]" from standard input.
bool answered_yes();
// Prints one line with --json, and nothing otherwise.
void print_json_result(const JsonObject& result);

}  // namespace conclave::cli
