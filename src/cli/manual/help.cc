#include "cli/manual/help.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/printing/layout.h"

namespace conclave::cli {
namespace {

constexpr size_t kOptionColumn = 26, kCommandColumn = 10;

std::string help_row(std::string_view left, std::string_view right, size_t column) {
  if (left.size() <= column) return fmt::format("  {:{}}  {}\n", left, column, right);
  return fmt::format("  {}\n  {:{}}  {}\n", left, "", column, right);
}

std::string option_rows(std::string_view title, const std::vector<OptionText>& options) {
  std::string out = options.empty() ? "" : fmt::format("\n{}:\n", title);
  for (const OptionText& option : options) {
    const std::string value = shown_value(option);
    out += help_row(fmt::format("{}{}{}", fmt::join(option.names, ","), value.empty() ? "" : " ", value), option.help,
                    kOptionColumn);
  }
  return out;
}

std::string command_rows(const std::vector<CommandText>& commands) {
  std::string out;
  std::string_view group;
  for (const CommandText& command : commands) {
    if (out.empty() || command.group != group)
      out += fmt::format("\n{}:\n", command.group.empty() ? "Commands" : command.group);
    group = command.group;
    out += help_row(command.name, command.what, kCommandColumn);
  }
  return out;
}

std::string usage_line(const CommandText& command, std::string_view path) {
  std::string out = fmt::format("Usage: {} [OPTIONS]", path);
  for (const OptionText& argument : command.arguments) {
    const std::string name = argument.names.front() + (argument.repeated ? "..." : "");
    out += argument.required ? " " + name : " [" + name + "]";
  }
  if (!command.commands.empty()) out += command.example ? " [COMMAND]" : " COMMAND";
  return out + "\n";
}

}  // namespace

std::string examples_text(const CommandText& command, std::string_view path, size_t width) {
  std::string out;
  if (command.example) {
    std::string line = fmt::format("  {}{}{}", path, command.example->empty() ? "" : " ", *command.example);
    while (line.size() > width) {
      const size_t option = line.rfind(" --", width - 2);
      if (option == line.npos || option < line.find_first_not_of(' ')) break;
      out += line.substr(0, option) + " \\\n";
      line.replace(0, option, "   ");
    }
    out += line + "\n";
  }
  for (const CommandText& below : command.commands)
    out += examples_text(below, fmt::format("{} {}", path, below.name), width);
  return out;
}

std::string help_text(const CommandText& command, std::string_view path, size_t width) {
  std::string out = command.what + "\n" + usage_line(command, path) + command_rows(command.commands) +
                    option_rows("Arguments", command.arguments) + option_rows("Options", command.options);
  if (!command.more.empty()) out += "\n" + command.more + "\n";
  if (!command.exit_codes.empty()) out += "\nExit codes:\n";
  for (const auto& [code, meaning] : command.exit_codes) out += help_row(code, meaning, 3);
  const std::string examples = examples_text(command, path, width);
  return wrapped(out, width) + (examples.empty() ? "" : "\nExamples:\n" + examples);
}

}  // namespace conclave::cli
