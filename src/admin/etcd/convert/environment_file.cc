// Environment files, such as /etc/default/etcd.
#include <algorithm>
#include <cctype>
#include <utility>

#include "admin/etcd/convert/sources.h"
#include "base/codec/text.h"

namespace conclave::cli::etcd_convert {
namespace {

struct VariableValue {
  std::string text;
  char open_quote = 0;
  bool has_substitution = false;
  bool has_second_assignment = false;
};

// Takes the value and the rest of its last line. Quotes and backslashes may continue it over several lines.
VariableValue take_value(std::string_view* rest) {
  VariableValue value;
  char& quote = value.open_quote;
  std::string blanks;  // Outside quotes, they count only between other characters.
  const auto next = [rest] { return std::exchange(*rest, rest->substr(1)).front(); };
  while (!rest->empty()) {
    if (quote == 0 && (rest->front() == '\n' || (rest->front() == '#' && !blanks.empty()))) break;
    const char c = next();
    if (quote == 0 && (c == ' ' || c == '\t' || c == ';') && rest->starts_with("ETCD_"))
      value.has_second_assignment = true;
    if (quote == 0 && (c == ' ' || c == '\t')) {
      blanks += c;
      continue;
    }
    if (!value.text.empty()) value.text += blanks;
    blanks.clear();
    if (c == '\\' && quote != '\'' && !rest->empty()) {
      const char escaped = next();
      if (quote != 0 && !std::string_view("\"\\$`\n").contains(escaped)) value.text += c;
      if (escaped != '\n') value.text += escaped;
    } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else {
      if (quote != '\'' && (c == '$' || c == '`')) value.has_substitution = true;
      value.text += c;
    }
  }
  take_line(rest);
  return value;
}

// Returns an empty name if the line is not an assignment.
std::string variable_name(std::string_view line) {
  if (!line.contains('=')) return {};
  std::string_view name = trimmed(take_until('=', &line));
  if (name.starts_with("export ") || name.starts_with("export\t")) name = trimmed(name.substr(sizeof "export"));
  const bool is_name = std::ranges::all_of(name, [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; });
  return std::string(is_name ? name : "");
}

}  // namespace

std::vector<Given> read_environment_file(const std::string& path, std::string_view text, settings::Problems* problems) {
  std::vector<Given> variables;
  for (settings::SourceLine where{path, 1}; !text.empty();) {
    const std::string_view before = text, line = trimmed(text.substr(0, text.find('\n')));
    if (line.empty() || line.starts_with('#') || line.starts_with(';') ||
        (line.starts_with('[') && line.ends_with(']'))) {
      take_line(&text);
    } else if (const std::string name = variable_name(line); name.empty()) {
      problems->error(where, "expected NAME=VALUE; a YAML file needs --config-file");
      break;
    } else {
      take_until('=', &text);
      VariableValue value = take_value(&text);
      if (value.open_quote != 0) problems->error(where, name + ": the closing quote is missing");
      if (value.has_second_assignment) problems->error(where, name + ": write one variable on each line");
      if (value.has_substitution && name.starts_with("ETCD_")) {
        problems->error(where, name +
                                   ": a shell would expand this value, but systemd would not: write out the value, or "
                                   "put it in single quotes");
      }
      variables.push_back({.value = std::move(value.text), .spelling = name, .where = where});
    }
    where.line += static_cast<int>(std::ranges::count(before.substr(0, before.size() - text.size()), '\n'));
  }
  return variables;
}

}  // namespace conclave::cli::etcd_convert
