#include "cli/manual/describe.h"

#include <algorithm>
#include <cctype>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/codec/text.h"

namespace conclave::cli {
namespace {

std::vector<std::string> split(std::string_view text, char at) {
  std::vector<std::string> parts;
  while (!text.empty()) parts.emplace_back(take_until(at, &text));
  return parts;
}

// "help (default 3; 1 to 99)"
std::string with_notes(std::string help, const std::vector<std::string>& notes) {
  if (notes.empty()) return help;
  const std::string text = fmt::format("{}", fmt::join(notes, "; "));
  if (!help.ends_with(')')) return fmt::format("{}{}({})", help, help.empty() ? "" : " ", text);
  help.pop_back();
  return fmt::format("{}; {})", help, text);
}

std::string default_of(const Option& option) {
  return std::visit(
      []<class Value>(const Value* value) -> std::string {
        if constexpr (std::is_same_v<Value, Duration>) {
          return settings::quantity_text(value->ms(), settings::kMilliseconds);
        } else {
          return fmt::format("{}", *value);
        }
      },
      option.target);
}

std::string help_of(const Option& option) {
  std::vector<std::string> notes;
  if (option.shows_default && !default_of(option).empty()) notes.push_back("default " + default_of(option));
  if (option.bounds) notes.push_back(option.range_text());
  if (option.bare_unit) notes.push_back(fmt::format("unit {} if omitted", option.bare_unit->name));
  if (!option.variable.empty()) notes.push_back("or " + option.variable);
  if (option.is_required && !option.is_positional()) notes.emplace_back("required");
  std::vector<std::string> others;
  for (const Option* other : option.excluded) {
    if (!option.help.contains(other->name())) others.push_back(other->name());
  }
  std::ranges::sort(others);
  if (!others.empty()) notes.push_back(fmt::format("not with {}", fmt::join(others, ", ")));
  if (!option.aliases.empty()) notes.push_back(fmt::format("alias {}", fmt::join(option.aliases, ", ")));
  return with_notes(option.help, notes);
}

std::string value_name_of(const Option& option) {
  if (option.is_flag() || !option.value.empty()) return option.value;
  if (!option.allowed.empty()) return fmt::to_string(fmt::join(option.allowed, "|"));
  if (option.must_exist) return "FILE";
  if (option.bare_unit && option.bare_unit->dimension == settings::Dimension::size) return "SIZE";
  if (option.bare_unit || std::holds_alternative<Duration*>(option.target)) return "DURATION";
  const bool is_text = std::holds_alternative<std::string*>(option.target) ||
                       std::holds_alternative<std::vector<std::string>*>(option.target);
  return is_text ? "TEXT" : "N";
}

OptionText describe_option(const Option& option) {
  const std::string value = value_name_of(option);
  const bool may_be_file = value.starts_with("FILE") || value == "TEXT";
  return {.names = {option.names.rbegin(), option.names.rend()},
          .value = value,
          .choices = option.allowed,
          .kind = may_be_file      ? ValueKind::file
                  : value == "DIR" ? ValueKind::directory
                                   : ValueKind::other,
          .required = option.is_required,
          .repeated = option.is_repeatable(),
          .help = help_of(option),
          .aliases = option.aliases};
}

// Takes "Exit codes: ..." out of a footer.
std::vector<std::pair<std::string, std::string>> take_exit_codes(std::string* footer) {
  static constexpr std::string_view kBegin = "Exit codes: ";
  const size_t begin = footer->find(kBegin);
  if (begin == footer->npos) return {};
  size_t end = begin;
  while (end < footer->size() &&
         ((*footer)[end] != '.' || (end + 1 < footer->size() && !isspace((*footer)[end + 1])))) {
    ++end;
  }
  std::string text = footer->substr(begin + kBegin.size(), end - begin - kBegin.size());
  footer->erase(begin, end + (footer->compare(end, 2, ". ") == 0 ? 2 : 1) - begin);
  std::ranges::replace(text, '\n', ' ');
  std::vector<std::pair<std::string, std::string>> codes;
  for (std::string_view part : split(text, ';')) {
    part.remove_prefix(std::min(part.find_first_not_of(' '), part.size()));
    const size_t digits = std::min(part.find_first_not_of("0123456789"), part.size());
    const size_t words = std::min(part.find_first_not_of(' ', digits), part.size());
    codes.emplace_back(part.substr(0, digits), part.substr(words));
  }
  return codes;
}

}  // namespace

CommandText describe(const CommandLine& command, Audience audience) {
  CommandText text = describe_usage(command.name, command.summary, command.footer);
  if (command.run) text.example = command.example;
  if (command.parses_itself) return text;
  text.options = {{.names = {"-h", "--help"}, .help = "print this help and exit"}};
  for (const Option& option : command.options) {
    if (!option.is_hidden) (option.is_positional() ? text.arguments : text.options).push_back(describe_option(option));
  }
  if (command.rest != nullptr) {  // the footer documents its subcommands, and one argument may precede them
    if (audience == Audience::person) return text;
    text.arguments = {{.names = {"argument"}}};
  }
  for (const CommandLine& below : command.subcommands) text.commands.push_back(describe(below, audience));
  return text;
}

CommandText describe_usage(std::string_view name, std::string_view what, std::string_view usage) {
  CommandText text;
  text.name = name;
  text.what = what;
  std::string more(usage);
  text.exit_codes = take_exit_codes(&more);
  text.more = trimmed(more, " \n");
  for (size_t at = usage.find("--"); at != usage.npos; at = usage.find("--", at)) {
    size_t end = at + 2;
    while (end < usage.size() && (std::islower(usage[end]) != 0 || usage[end] == '-')) ++end;
    const std::string option(usage.substr(at, end - at));
    const auto same = [&](const OptionText& other) { return other.names.front() == option; };
    if (end > at + 2 && std::ranges::none_of(text.options, same)) {
      const size_t word = usage.substr(end, 1) == " " ? end + 1 : end;
      size_t word_end = word;
      while (word_end < usage.size() && std::isupper(usage[word_end]) != 0) ++word_end;
      const std::string value(usage.substr(word, word_end - word));
      const ValueKind kind = value == "FILE"  ? ValueKind::file
                             : value == "DIR" ? ValueKind::directory
                                              : ValueKind::other;
      text.options.push_back({.names = {option}, .value = value, .kind = kind});
    }
    at = end;
  }
  return text;
}

}  // namespace conclave::cli
