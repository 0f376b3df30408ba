#include "sim/scenario/script.h"

#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"

namespace conclave::sim::scenario {
namespace {

constexpr std::string_view kRule = "----";

bool is_filling(std::string_view line) {
  return line.empty() || trimmed(line).starts_with('#');
}

std::vector<Line> lines_of(std::string_view text) {
  std::vector<Line> lines;
  for (size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = take_until('\n', &text);
    lines.push_back({.number = number, .text = std::string(line.substr(0, line.find_last_not_of(" \t\r") + 1))});
  }
  return lines;
}

// The lines of both, by a longest common subsequence: outputs are short.
std::vector<std::string> line_difference(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  std::vector<std::vector<size_t>> common(a.size() + 1, std::vector<size_t>(b.size() + 1, 0));
  for (size_t i = a.size(); i-- > 0;) {
    for (size_t j = b.size(); j-- > 0;) {
      common[i][j] = a[i] == b[j] ? common[i + 1][j + 1] + 1 : std::max(common[i + 1][j], common[i][j + 1]);
    }
  }
  std::vector<std::string> out;
  size_t i = 0, j = 0;
  while (i < a.size() || j < b.size()) {
    if (i < a.size() && j < b.size() && a[i] == b[j]) {
      out.push_back("  " + a[i]);
      ++i, ++j;
    } else if (j == b.size() || (i < a.size() && common[i + 1][j] >= common[i][j + 1])) {
      out.push_back("- " + a[i++]);
    } else {
      out.push_back("+ " + b[j++]);
    }
  }
  return out;
}

}  // namespace

std::string Line::words() const {
  std::string out;
  for (const char c : trimmed(text)) {
    const bool is_space = c == ' ' || c == '\t';
    if (!is_space || !out.ends_with(' ')) out.push_back(is_space ? ' ' : c);
  }
  if (out.starts_with('#') || out.starts_with("title ") || out.starts_with("say ")) return out;
  const bool has_data = out.contains(" set ") || out.contains(" create ");  // which may be "#1"
  return out.substr(0, out.find(has_data ? " # " : " #"));
}

Result<Script> parse_script(std::string_view text, Outputs outputs) {
  Script script;
  Step step;
  bool in_output = false;
  for (Line& line : lines_of(text)) {
    if (in_output) {
      if (!line.text.empty()) {
        step.output.push_back(std::move(line.text));
        continue;
      }
      in_output = false;
      script.steps.push_back(std::exchange(step, {}));
      continue;
    }
    if (trimmed(line.text) == kRule) {
      if (step.commands.empty()) {
        return fail(ErrorKind::invalid_argument, fmt::format("line {}: ---- without a command", line.number));
      }
      in_output = true;
      step.output_line = line.number + 1;
    } else if (step.commands.empty() && is_filling(line.text)) {
      // One empty line after an output is enough.
      const bool is_first = step.before.empty() && !script.steps.empty();
      if (!is_first || !line.text.empty()) step.before.push_back(std::move(line.text));
    } else if (line.text.empty() && outputs == Outputs::optional) {
      script.steps.push_back(std::exchange(step, {}));
    } else if (line.text.empty()) {
      return fail(ErrorKind::invalid_argument,
                  fmt::format("line {}: the commands before it have no ----", line.number));
    } else {
      step.commands.push_back(std::move(line));
    }
  }
  if (in_output || (!step.commands.empty() && outputs == Outputs::optional)) {
    script.steps.push_back(std::move(step));
  } else if (!step.commands.empty()) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("line {}: the last commands have no ----", step.commands.back().number));
  } else {
    script.after = std::move(step.before);
  }
  return script;
}

Told told_by(std::span<const Line> lines) {
  const std::string first = lines.front().words();
  std::string_view title = first;
  take_until(' ', &title);
  Told told{.title = std::string(title), .text = {}};
  for (const Line& line : lines.subspan(1)) {
    const std::string comment = line.words();
    if (!comment.starts_with("# ")) break;
    told.text.append(told.text.empty() ? "" : " ").append(comment, 2);
  }
  return told;
}

Told headline(const Script& script) {
  for (const Step& step : script.steps) {
    for (size_t i = 0; i < step.commands.size(); ++i) {
      if (step.commands[i].words().starts_with("title ")) return told_by(std::span(step.commands).subspan(i));
    }
  }
  return {};
}

std::string to_text(const Script& script) {
  std::string text;
  const auto add = [&text](std::string_view line) { text.append(line).push_back('\n'); };
  for (size_t i = 0; i < script.steps.size(); ++i) {
    const Step& step = script.steps[i];
    if (i > 0) add("");
    for (const std::string& line : step.before) add(line);
    for (const Line& line : step.commands) add(line.text);
    add(kRule);
    for (const std::string& line : step.output) add(line);
  }
  if (!script.after.empty()) add("");
  for (const std::string& line : script.after) add(line);
  return text;
}

std::string difference(const std::string& file, const Script& expected, const Script& actual) {
  std::string text;
  for (size_t i = 0; i < expected.steps.size(); ++i) {
    const Step& step = expected.steps[i];
    if (step.output == actual.steps.at(i).output) continue;
    text += fmt::format("{}:{}: {}\n", file, step.output_line, step.commands.back().text);
    for (const std::string& line : line_difference(step.output, actual.steps[i].output)) text += "    " + line + "\n";
  }
  return text;
}

}  // namespace conclave::sim::scenario
