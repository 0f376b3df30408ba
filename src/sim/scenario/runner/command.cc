#include "sim/scenario/command.h"

#include <fmt/format.h>
#include <string>
#include <vector>

#include "cli/command/command_line.h"
#include "consensus/factory/engine_kind.h"
#include "sim/scenario/runner/files.h"

namespace conclave::cli {
namespace {

struct ScenarioArguments {
  std::vector<std::string> paths;
  bool rewrite = false;
  std::string seeds;   // empty: as in the files
  std::string engine;  // empty: as in the files
  std::string record;  // the file for the recording; empty: there is none
};

int run(const ScenarioArguments& arguments) {
  const auto seeds = sim::scenario::parse_numbers(arguments.seeds.empty() ? "0" : arguments.seeds);
  if (!seeds) return refuse(fmt::format("--seeds: {}", seeds.error().message));
  const auto engine = consensus::parse_engine_kind(arguments.engine.empty() ? to_string(consensus::kDefaultEngine)
                                                                            : std::string_view(arguments.engine));
  if (!engine) return refuse(fmt::format("--engine: {}", engine.error().message));
  if (!arguments.record.empty() && (arguments.paths.size() != 1 || seeds->size() != 1))
    return refuse("--record needs exactly one FILE and one seed");
  const bool as_written = arguments.seeds.empty() && arguments.engine.empty();
  size_t failed = 0, passed = 0, skipped = 0;
  for (const std::string& path : arguments.paths) {
    const auto files = scenario_files(path);
    if (!files) return refuse(files.error());
    if (!arguments.record.empty() && files->size() != 1)
      return refuse(fmt::format("--record: {} has {} scenarios, name one", path, files->size()));
    for (const auto& file : *files) {
      const ScenarioResult result = !arguments.record.empty()
                                        ? record_scenario(file, seeds->front(), *engine, arguments.record)
                                    : as_written ? run_scenario(file, arguments.rewrite)
                                                 : run_under(file, *seeds, *engine);
      ++(result.skipped ? skipped : result.passed ? passed : failed);
      if (result.rewritten) print_note("{}: rewritten\n", file.string());
      print_note("{}", result.message);
    }
  }
  if (skipped > 0) print_note("{} skipped, which specify their own engine\n", skipped);
  print_note("{} passed, {} failed\n", passed, failed);
  print_json_result(JsonObject().number("passed", passed).number("failed", failed).number("skipped", skipped));
  return failed == 0 ? 0 : 1;
}

}  // namespace

void declare_scenario(CommandLine* command) {
  auto* arguments = command->make<ScenarioArguments>();
  command->add_option("paths", arguments->paths, "scenario files, or directories of *.txt files")
      ->required()
      ->value_name("FILE");
  Option* rewrite =
      command->add_flag("--rewrite", arguments->rewrite, "replace the files' expected output with the actual output");
  command
      ->add_option("--engine", arguments->engine,
                   "engine for scenarios that specify none (raft and zab skip the others); report only errors")
      ->choices(consensus::engine_names(), Option::Case::ignored)
      ->excludes(rewrite);
  command->add_option("--seeds", arguments->seeds, "repeat with each of these seed offsets; report only errors")
      ->value_name("1..20")
      ->excludes(rewrite);
  command->add_option("--record", arguments->record, "record one script's run to this file, for the laboratory")
      ->value_name("FILE")
      ->excludes(rewrite);
  add_json_option(command);
  command->footer = "Exit codes: 0 no scenario failed; 1 an output differs or reports an error; 2 bad arguments.";
  command->example = "tests/scenarios";
  command->run = [=] { return run(*arguments); };
}

}  // namespace conclave::cli
