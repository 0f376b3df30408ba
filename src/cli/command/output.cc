#include "cli/command/output.h"

#include <iostream>

#include "base/codec/text.h"

namespace conclave::cli {

Invocation& invocation() {
  static Invocation current;
  return current;
}

int refuse(std::string_view why, int exit_code) {
  print_error("{}: {}\n", invocation().name, why);
  return exit_code;
}

int refuse(const Error& error, int exit_code) {
  return refuse(error.message, exit_code);
}

int exit_status(const Result<>& done) {
  return done ? 0 : refuse(done.error(), kExitFailed);
}

bool answered_yes() {
  std::string answer;
  std::getline(std::cin, answer);
  answer = lower_case(trimmed(answer));
  return answer == "y" || answer == "yes";
}

void print_json_result(const JsonObject& result) {
  if (invocation().json) print_text(stdout, result.str() + "\n");
}

}  // namespace conclave::cli
