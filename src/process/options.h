// What an operator can set for any long-running program.
#pragma once

#include <string>

namespace conclave::process {

struct Options {
  std::string log_level = "info";
  std::string log_file;        // empty: standard error
  bool core_files = false;     // also allows debuggers; both expose keys and passwords
  std::string metrics_listen;  // HOST:PORT; empty: no HTTP port is opened
};

}  // namespace conclave::process
