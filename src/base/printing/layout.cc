#include "base/printing/layout.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/printing/printable.h"

namespace conclave {
namespace {

constexpr size_t kIndentMax = 40;  // a column further to the right would leave too little for words

size_t indent_of(std::string_view line) {
  const size_t begin = std::min(line.find_first_not_of(' '), line.size());
  const size_t gap = line.find("  ", begin);
  const size_t second = gap == line.npos ? line.npos : line.find_first_not_of(' ', gap);
  return second <= kIndentMax ? second : begin;
}

std::string wrapped_line(std::string_view line, size_t width) {
  const size_t indent = indent_of(line);
  std::string out;
  size_t column = 0;
  while (!line.empty()) {
    const size_t word = std::min(line.find_first_not_of(' '), line.size());
    const size_t end = std::min(line.find(' ', word), line.size());
    const bool next_line = column > indent && column + end > width && word < end;
    if (next_line) out.append(1, '\n').append(indent, ' ');
    out += line.substr(next_line ? word : 0, next_line ? end - word : end);
    column = next_line ? indent + end - word : column + end;
    line.remove_prefix(end);
  }
  return out;
}

}  // namespace

std::string columns_text(const std::vector<std::vector<std::string>>& cells) {
  std::vector<std::vector<std::string>> rows = cells;
  std::vector<size_t> widths(rows.empty() ? 0 : rows.front().size());
  for (auto& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      row[i] = printable(row[i]);
      widths[i] = std::max(widths[i], row[i].size());
    }
  }
  std::string out;
  for (const auto& row : rows) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) line += fmt::format("{:<{}}", row[i], widths[i] + 2);
    line.erase(line.find_last_not_of(' ') + 1);
    out += line + "\n";
  }
  return out;
}

std::string wrapped(std::string_view text, size_t width) {
  std::string out;
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    out += end <= width ? std::string(text.substr(0, end)) : wrapped_line(text.substr(0, end), width);
    if (end < text.size()) out += '\n';
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

}  // namespace conclave
