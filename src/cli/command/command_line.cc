#include "cli/command/command_line.h"

#include <algorithm>

#include "settings/spelling/scalars.h"

namespace conclave::cli {

Option* CommandLine::add_target(std::string_view names, Option::Target target, std::string_view help) {
  return &options.emplace_back(
      Option{.names = settings::parse_list(names), .target = target, .help = std::string(help)});
}

CommandLine* CommandLine::add_subcommand(std::string_view word, std::string_view what) {
  return &subcommands.emplace_back(
      CommandLine{.name = std::string(word), .summary = std::string(what), .footer = footer});
}

Option* CommandLine::find(std::string_view long_name) {
  const auto found = std::ranges::find(options, long_name, &Option::name);
  return found == options.end() ? nullptr : &*found;
}

void add_json_option(CommandLine* command, bool* json) {
  Option* flag = command->add_flag("--json", *json, "print JSON; the same as `--output json`");
  command->add_option("--output", *command->make<std::string>(), "text (default) or json")
      ->choices({"text", "json"})
      ->excludes(flag);
}

}  // namespace conclave::cli
