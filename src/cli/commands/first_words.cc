#include "cli/commands/first_words.h"

#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <string_view>
#include <vector>

#include "cli/commands/commands.h"
#include "cli/shell/command_line.h"
#include "cli/terminal/print_text.h"
#include "settings/spelling/near.h"

namespace conclave::cli {

void take_plain_words(int argc, char** argv) {
  static char help[] = "--help";
  static char version[] = "--version";
  const std::string_view word = argc > 1 ? argv[1] : "";
  if (word == "version" && argc == 2) argv[1] = version;
  if (word != "help") return;
  std::rotate(argv + 1, argv + 2, argv + argc);
  argv[argc - 1] = help;
}

std::optional<int> refuse_unknown_command(const CLI::App& app, int argc, char** argv) {
  const CLI::App* at = &app;
  std::string above;
  std::string path = app.get_name();
  for (int i = 1;; ++i) {
    const auto commands = at->get_subcommands([](const CLI::App*) { return true; });
    if (commands.empty()) return std::nullopt;
    if (i == argc) {
      fmt::print(stderr, "{}", at->help(above));
      return kExitUsage;
    }
    const std::string_view word = argv[i];
    if (word.starts_with('-')) return std::nullopt;
    const auto found = std::ranges::find(commands, word, &CLI::App::get_name);
    if (found != commands.end()) {
      at = *found;
      above = path;
      path += " " + at->get_name();
      continue;
    }
    std::vector<std::string_view> names;
    names.reserve(commands.size());
    for (const CLI::App* command : commands) names.push_back(command->get_name());
    std::string hint = settings::hint_on_name(word, names);
    if (at == &app && find_command(word) != nullptr) {
      hint = fmt::format(": it is one of the shell, conclave shell {}{}", word, argc > i + 1 ? " ..." : "");
    }
    print_error("{}: there is no command \"{}\"{}\nRun {} --help for those that there are.\n", path, word, hint, path);
    return kExitUsage;
  }
}

}  // namespace conclave::cli
