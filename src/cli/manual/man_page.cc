#include "cli/manual/man_page.h"

#include <algorithm>
#include <cctype>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/codec/text.h"
#include "base/printing/layout.h"
#include "cli/manual/help.h"

namespace conclave::cli {
namespace {

constexpr size_t kLiteralWidth = 72;  // of a line that man does not fill: it indents the page by 7

std::string upper(std::string text) {
  std::ranges::transform(text, text.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
  return text;
}

std::string bold(std::string_view text) {
  return fmt::format("\\fB{}\\fR", roff_text(text));
}

std::string italic(std::string_view text) {
  return text.empty() ? "" : fmt::format("\\fI{}\\fR", roff_text(text));
}

std::string item(std::string_view tag, std::string_view text) {
  return fmt::format(".TP\n{}\n{}\n", tag, text.empty() ? "\\&" : roff_text(text));
}

std::string options_text(const std::vector<OptionText>& options) {
  std::string out;
  for (const OptionText& option : options) {
    if (option.help.empty()) continue;  // the description tells of it
    std::vector<std::string> names;
    names.reserve(option.names.size());
    for (const std::string& name : option.names) names.push_back(name.starts_with('-') ? bold(name) : italic(name));
    const std::string value = shown_value(option);
    out += item(fmt::format("{}{}{}", fmt::join(names, ", "), value.empty() ? "" : " ", italic(value)), option.help);
  }
  return out;
}

// Lines that begin with a space are laid out already, and stay so.
std::string paragraphs(std::string_view text) {
  std::string out;
  bool literal = false;
  const std::string lines = wrapped(text, kLiteralWidth);
  for (std::string_view rest = lines; !rest.empty();) {
    const std::string_view line = take_until('\n', &rest);
    if (line.empty()) {
      out += literal ? ".fi\n" : "";
      out += rest.empty() ? "" : ".PP\n";
      literal = false;
      continue;
    }
    if (line.starts_with(' ') != literal) {
      literal = !literal;
      out += !literal ? ".fi\n.PP\n" : out.empty() ? ".nf\n" : ".PP\n.nf\n";
    }
    out += roff_text(line) + "\n";
  }
  return out + (literal ? ".fi\n" : "");
}

std::string synopsis(std::string_view path, const CommandText& command) {
  std::string out = bold(path);
  if (!command.options.empty()) out += " [" + italic("OPTIONS") + "]";
  for (const OptionText& argument : command.arguments) {
    const std::string text = italic(argument.names.front()) + (argument.repeated ? " ..." : "");
    out += argument.required ? " " + text : " [" + text + "]";
  }
  return out + (command.commands.empty() ? "" : " " + italic("COMMAND") + " ...");
}

bool contains(const std::vector<OptionText>& options, const OptionText& wanted) {
  return std::ranges::any_of(options, [&](const OptionText& option) {
    return option.names == wanted.names && option.value == wanted.value && option.help == wanted.help;
  });
}

// Those that all of them have, taken out of each.
std::vector<OptionText> take_common_options(std::vector<CommandText>* commands) {
  std::vector<OptionText> common;
  if (commands->size() < 2) return common;
  for (const OptionText& option : commands->front().options) {
    const auto has_it = [&](const CommandText& command) { return contains(command.options, option); };
    if (std::ranges::all_of(*commands, has_it)) common.push_back(option);
  }
  for (CommandText& command : *commands) {
    std::erase_if(command.options, [&](const OptionText& option) { return contains(common, option); });
  }
  return common;
}

// The variables that the help of options names, and which options it is.
std::string environment(const CommandText& command) {
  static constexpr std::string_view kOurs = "CONCLAVE_";
  std::vector<CommandText> all = command.commands;
  all.push_back(command);
  std::vector<std::string> known;
  std::string out;
  for (const CommandText& one : all) {
    for (const OptionText& option : one.options) {
      const size_t begin = option.help.find(kOurs);
      if (begin == option.help.npos) continue;
      const size_t end = option.help.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_", begin);
      const std::string name = option.help.substr(begin, end - begin);
      if (std::ranges::find(known, name) != known.end()) continue;
      known.push_back(name);
      out += item(bold(name), fmt::format("used if {} is not given", option.names.back()));
    }
  }
  return out;
}

std::string section(std::string_view title, std::string_view text) {
  return text.empty() ? "" : fmt::format(".SH {}\n{}", title, text);
}

// Of a command of the program, or of the program itself, whose commands have pages of their own.
std::string page_text(const std::string& name, const std::string& path, const CommandText& command, bool program,
                      std::string_view version) {
  std::vector<CommandText> parts = command.commands;
  std::vector<OptionText> options = command.options;
  if (!program) {
    for (const OptionText& option : take_common_options(&parts)) {
      if (!contains(options, option)) options.push_back(option);
    }
  }
  std::string commands, group;
  std::vector<std::string> others;
  for (const CommandText& part : parts) {
    if (program) {
      if (std::exchange(group, part.group) != part.group) commands += fmt::format(".SS {}\n", roff_text(part.group));
      commands += item(bold(part.name), part.what);
      others.push_back(fmt::format("{}(1)", bold(name + "-" + part.name)));
    } else {
      commands += fmt::format(".SS {}\n{}\n{}{}", roff_text(part.name), synopsis(path + " " + part.name, part),
                              ".PP\n" + roff_text(part.what) + "\n", options_text(part.arguments));
      commands += options_text(part.options);
    }
  }
  if (others.empty()) others = {bold("conclave") + "(1)"};
  std::string codes;
  for (const auto& [code, meaning] : command.exit_codes) {
    const std::string_view paragraph = codes.empty() ? "" : ".PP\n";
    codes += code.empty() ? fmt::format("{}{}\n", paragraph, roff_text(meaning)) : item(bold(code), meaning);
  }

  // Names of commands and options are not broken (nh), and lines not blown up (ad l).
  return fmt::format(".TH {} 1 \"\" \"conclave {}\"\n.nh\n.ad l\n", roff_text(upper(name)), roff_text(version)) +
         section("NAME", fmt::format("{} \\- {}\n", roff_text(name), roff_text(command.what))) +
         section("SYNOPSIS", synopsis(path, command) + "\n") + section("DESCRIPTION", paragraphs(command.more)) +
         section("COMMANDS", commands) + section("OPTIONS", options_text(command.arguments) + options_text(options)) +
         section("EXIT STATUS", codes) + section("ENVIRONMENT", environment(command)) +
         section("EXAMPLES", program ? "" : paragraphs(examples_text(command, path, kLiteralWidth))) +
         section("SEE ALSO", fmt::format("{}\n", fmt::join(others, ",\n")));
}

}  // namespace

std::string roff_text(std::string_view text) {
  std::string out;
  bool line_begins = true;
  for (const char c : text) {
    // A dot or a quote would begin a request.
    if (line_begins && (c == '.' || c == '\'')) out += "\\&";
    line_begins = c == '\n';
    switch (c) {
      case '\\':
        out += "\\e";
        break;
      case '-':
        out += "\\-";
        break;
      case '\'':
        out += "\\(aq";
        break;
      case '"':
        out += "\\(dq";
        break;
      case '`':
        out += "\\(ga";
        break;
      case '^':
        out += "\\(ha";
        break;
      case '~':
        out += "\\(ti";
        break;
      default:
        out += c;
    }
  }
  return out;
}

std::vector<ManPage> man_pages(const CommandText& program, std::string_view version) {
  std::vector<ManPage> pages;
  if (program.has_page) {
    pages.push_back({program.name, page_text(program.name, program.name, program, /*program=*/true, version)});
  }
  for (const CommandText& command : program.commands) {
    if (!command.has_page) continue;
    const std::string name = program.name + "-" + command.name;
    pages.push_back({name, page_text(name, program.name + " " + command.name, command, /*program=*/false, version)});
  }
  return pages;
}

}  // namespace conclave::cli
