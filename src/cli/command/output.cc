#include "cli/command/output.h"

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

void print_json_result(const JsonObject& result) {
  if (invocation().json) print_text(stdout, result.str() + "\n");
}

}  // namespace conclave::cli
