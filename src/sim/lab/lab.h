// `conclave lab`: recorded runs of the shipped code in the browser.
#pragma once

#include <string>
#include <string_view>

#include "env/network.h"

namespace conclave::cli::lab {

struct LabOptions {
  env::Address listen{.host = "127.0.0.1", .port = 8'090};  // port 0: any
  int seconds_max = 10;                                     // of a run
  std::string opened;                                       // a script, or the name of a run; empty: the list of runs
  std::string console;  // address of that of a cell, for the page; empty: the usual one
};

// Until SIGINT or SIGTERM. Exit codes: 0 ended by them, 1 cannot listen, 2 `opened` is neither. REQUIRES: the program
// has one thread, and its main() knows kSimulateWord (simulation.h).
int run_lab(const LabOptions& options);

int list_runs();

// What it prints when it listens at `at`: how to get to the run `place`, and, where others get there too, what they may
// do.
std::string welcome(const env::Address& at, std::string_view place, int seconds_max);

}  // namespace conclave::cli::lab
