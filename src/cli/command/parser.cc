#include "cli/command/parser.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>
#include <type_traits>

#include "settings/spelling/near.h"

namespace conclave::cli {
namespace {

using Words = std::vector<std::string>;

// Checks a value with a unit or a range, and rewrites it as the plain number that its target takes. Returns the error.
std::string convert_number(const Option& option, std::string& text) {
  const bool is_duration = std::holds_alternative<Duration*>(option.target);
  const bool is_real = std::holds_alternative<double*>(option.target);
  if (double real = 0; is_real && CLI::detail::lexical_cast(text, real)) return {};

  const settings::Unit bare = option.bare_unit.value_or(settings::kMilliseconds);
  const settings::Unit step = is_duration || is_real ? settings::kMilliseconds : bare;
  const int64_t scale = bare.factor / step.factor;
  int64_t steps = 0;
  if ((option.bare_unit || !is_duration) && CLI::detail::lexical_cast(text, steps)) {
    if (__builtin_mul_overflow(steps, scale, &steps)) return text + " is too large";
  } else if (option.bare_unit || is_duration) {
    const auto quantity = settings::parse_quantity(text, step);
    if (!quantity) return quantity.error().message;
    steps = *quantity;
  } else {
    return fmt::format("\"{}\" is not a whole number", text);
  }
  if (option.bounds && (steps < option.bounds->first * scale || steps > option.bounds->second * scale)) {
    return fmt::format("{} is not in the range {}", text, option.range_text());
  }
  text = is_real ? fmt::to_string(static_cast<double>(steps) / static_cast<double>(scale)) : fmt::to_string(steps);
  return {};
}

CLI::Option* bind_target(CLI::App& app, const Option& option) {
  std::string names = fmt::to_string(fmt::join(option.names, ","));
  for (const std::string& alias : option.aliases) names += "," + alias;
  return std::visit(
      [&]<class Value>(Value* target) {
        if constexpr (std::is_same_v<Value, bool>) {
          return app.add_flag(names, *target);
        } else if constexpr (std::is_same_v<Value, Duration>) {
          return app.add_option_function<int64_t>(names, [target](int64_t ms) { *target = Duration::millis(ms); });
        } else {
          return app.add_option(names, *target);
        }
      },
      option.target);
}

CLI::Option* bind_option(CLI::App& app, const Option& option) {
  CLI::Option* bound = bind_target(app, option)->required(option.is_required)->envname(option.variable);
  if (option.bounds || option.bare_unit || std::holds_alternative<Duration*>(option.target)) {
    bound->transform(CLI::Validator([&option](std::string& text) { return convert_number(option, text); }, ""));
  }
  if (!option.allowed.empty()) {
    bound->transform(option.letter_case == Option::Case::ignored ? CLI::IsMember(option.allowed, CLI::ignore_case)
                                                                 : CLI::IsMember(option.allowed));
  }
  if (option.validator != nullptr) bound->check(std::function(option.validator));
  if (option.must_exist) bound->check(CLI::ExistingFile);
  if (option.splits_at_commas) bound->delimiter(',');
  if (option.is_repeatable() && !option.is_positional()) bound->allow_extra_args(option.takes_several_values);
  return bound;
}

void bind_command(CLI::App& app, const CommandLine& command) {
  app.require_subcommand(0, 1);
  app.prefix_command(command.rest != nullptr);
  std::map<const Option*, CLI::Option*> bound;
  for (const Option& option : command.options) bound[&option] = bind_option(app, option);
  for (const Option& option : command.options) {
    for (const Option* other : option.needed) bound[&option]->needs(bound.at(other));
    for (const Option* other : option.excluded) bound[&option]->excludes(bound.at(other));
  }
  if (command.rest != nullptr) return;  // its subcommands only serve completion
  for (const CommandLine& below : command.subcommands) bind_command(*app.add_subcommand(below.name), below);
}

bool enter(std::string_view word, Parsed* parsed) {
  auto& below = parsed->command->subcommands;
  const auto found = std::ranges::find(below, word, &CommandLine::name);
  if (found == below.end()) return false;
  parsed->command = &*found;
  parsed->path += " " + found->name;
  return true;
}

// Removes the names of commands from the front of `words`, and any --json among them. Returns whether there was one.
bool take_command_names(Words* words, Parsed* parsed) {
  bool json = false;
  while (!words->empty() && !parsed->command->subcommands.empty() && parsed->command->rest == nullptr) {
    if (const size_t count = json_words(*words); count > 0) {
      json = true;
      words->erase(words->begin(), words->begin() + static_cast<ptrdiff_t>(count));
    } else if (enter(words->front(), parsed)) {
      words->erase(words->begin());
    } else {
      break;
    }
  }
  return json;
}

std::string unknown_command(const CommandLine& above, const std::string& word) {
  if (word.starts_with('-')) return word + " must come after the name of the command";
  std::vector<std::string_view> names;
  names.reserve(above.subcommands.size());
  for (const CommandLine& command : above.subcommands) names.push_back(command.name);
  return fmt::format("there is no command \"{}\"{}", word, settings::hint_on_name(word, names));
}

// Returns ": did you mean --servers?" for the first unknown option.
std::string hint_on_options(const CommandLine& command, const Words& unknown) {
  const auto mistyped = std::ranges::find_if(unknown, [](const std::string& word) { return word.starts_with("--"); });
  if (mistyped == unknown.end()) return {};
  std::vector<std::string_view> names = {"--help"};
  for (const Option& option : command.options) {
    if (option.name() == *mistyped) return ": this option must come after the name of the command";
    if (!option.is_positional()) names.push_back(option.name());
  }
  return settings::hint_on_name(*mistyped, names);
}

// Makes an error name each option as the user has spelled it.
void use_typed_aliases(const CommandLine& command, const Words& words, std::string* error) {
  for (const Option& option : command.options) {
    for (const std::string& alias : option.aliases) {
      const auto is_alias = [&](const std::string& word) { return word == alias || word.starts_with(alias + "="); };
      const size_t at = error->find(option.name());
      if (at != error->npos && std::ranges::any_of(words, is_alias)) error->replace(at, option.name().size(), alias);
    }
  }
}

void parse_options(const Words& words, Parsed* parsed) {
  CLI::App app;
  bind_command(app, *parsed->command);
  Words reversed(words.rbegin(), words.rend());  // CLI11 takes them from the back
  try {
    app.parse(reversed);
  } catch (const CLI::CallForHelp&) {
    parsed->wants_help = true;
  } catch (const CLI::ParseError& error) {
    parsed->error = error.what();
  }
  // A command with both options and subcommands may be called as `mirror --servers X status`.
  for (const CLI::App* at = &app;;) {
    for (Option& option : parsed->command->options) option.given = at->count(option.name()) > 0;
    if (at->get_subcommands().empty()) break;
    at = at->get_subcommands().front();
    enter(at->get_name(), parsed);
  }
  if (parsed->command->rest != nullptr) *parsed->command->rest = app.remaining();
  use_typed_aliases(*parsed->command, words, &parsed->error);
  if (!parsed->error.empty()) parsed->error += hint_on_options(*parsed->command, app.remaining(/*recurse=*/true));
}

// Applies --output json, and a --json that came before the name of the command.
void choose_format(bool json_first, Parsed* parsed) {
  const Option* json = parsed->command->find("--json");
  if (json == nullptr || !json->is_flag()) {
    if (json_first) parsed->error = "this command does not print JSON";
    return;
  }
  const Option* output = parsed->command->find("--output");
  if (json_first || (output != nullptr && *std::get<std::string*>(output->target) == "json"))
    *std::get<bool*>(json->target) = true;
}

}  // namespace

size_t json_words(std::span<const std::string> words) {
  if (!words.empty() && (words[0] == "--json" || words[0] == "--output=json")) return 1;
  return words.size() > 1 && words[0] == "--output" && words[1] == "json" ? 2 : 0;
}

Parsed parse(CommandLine& program, std::vector<std::string> words) {
  Parsed parsed{.command = &program, .path = program.name};
  const bool json_first = take_command_names(&words, &parsed);
  CommandLine& command = *parsed.command;
  if (!command.run && !command.subcommands.empty()) {
    parsed.wants_help = words.empty() || words.front() == "--help" || words.front() == "-h";
    if (words.empty()) parsed.error = "a command is required";
    if (!parsed.wants_help) parsed.error = unknown_command(command, words.front());
    return parsed;
  }
  if (command.parses_itself) {
    if (json_first) words.emplace_back("--json");
    *command.rest = std::move(words);
    return parsed;
  }
  if (const auto dashes = std::ranges::find(words, "--"); command.after_dashes != nullptr && dashes != words.end()) {
    command.after_dashes->assign(dashes + 1, words.end());
    words.erase(dashes, words.end());
  }
  parse_options(words, &parsed);
  if (parsed.error.empty() && !parsed.wants_help) choose_format(json_first, &parsed);
  return parsed;
}

}  // namespace conclave::cli
