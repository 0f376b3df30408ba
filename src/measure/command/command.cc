#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <vector>

#include "cli/command/command_line.h"
#include "measure/bench/bench.h"
#include "measure/bench/options.h"
#include "measure/engines/engines.h"
#include "measure/engines/options.h"
#include "measure/gossip/gossip.h"
#include "measure/roofline/options.h"
#include "measure/roofline/roofline.h"

namespace conclave::cli {
namespace {

constexpr char kExitCodes[] =
    "\nExit codes: 0 valid run; 1 a reply was lost, duplicated, reordered or wrong, or a measurement is invalid; 2 "
    "bad\n"
    "arguments.\n";

constexpr char kExample[] = "--servers 127.0.0.1:2181 --workload read --seconds 10";

std::string whole_usage() {
  return fmt::format("{}\n{}\n{}\n{}{}", measure::bench::usage(), measure::roofline::usage(), measure::engines::usage(),
                     measure::gossip::usage(), kExitCodes);
}

// The load generator; with --roofline at a null log of its own; with --engines the comparison of engines, with --gossip
// the spread of an update.
int run(std::vector<std::string> arguments) {
  if (measure::engines::asked_for(arguments)) return measure::engines::run_engines(arguments);
  if (measure::gossip::asked_for(arguments)) return measure::gossip::run_gossip(arguments);
  if (measure::roofline::asked_for(arguments)) return measure::roofline::run_roofline(arguments);
  const int exit_code = measure::bench::run_bench(arguments);
  const bool help = std::ranges::any_of(arguments, [](const auto& one) { return one == "--help" || one == "-h"; });
  if (exit_code == 0 && help)
    fmt::print("\n{}\n{}\n{}{}\nExamples:\n  conclave bench {}\n", measure::roofline::usage(),
               measure::engines::usage(), measure::gossip::usage(), kExitCodes, kExample);
  return exit_code;
}

}  // namespace

// The load generator is also a program of its own, so it has its own parser.
void declare_bench(CommandLine* command) {
  command->parses_itself = true;
  command->rest = command->make<std::vector<std::string>>();
  command->footer = whole_usage();
  command->example = kExample;
  command->run = [=] { return run(*command->rest); };
}

}  // namespace conclave::cli
