#include "client/chubby/cells/cell_list.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/codec/text.h"

namespace conclave::chubby {

bool is_cell_list(std::string_view text) {
  return text.find_first_of("=;") != std::string_view::npos;
}

bool is_cell_name(std::string_view name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  return !name.empty() && name != "local" && name.find_first_not_of(kAllowed) == std::string_view::npos;
}

Result<std::vector<ListedCell>> parse_cell_list(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  const auto wrong = [](const std::string& why) {
    return fail(ErrorKind::invalid_argument, "invalid list of cells: " + why);
  };
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  std::vector<ListedCell> cells;
  while (!text.empty()) {
    const std::string_view entry = trimmed(take_until(';', &text), kBlanks);
    if (entry.empty()) continue;
    const size_t equals = entry.find('=');
    if (equals == std::string_view::npos) {
      return wrong(fmt::format("\"{}\" lacks the name of its cell: write NAME=HOST:PORT,HOST:PORT;NAME=...", entry));
    }
    const std::string_view name = trimmed(entry.substr(0, equals), kBlanks);
    const std::string_view servers = trimmed(entry.substr(equals + 1), kBlanks);
    if (servers.contains('=')) return wrong(fmt::format("\"{}\": separate cells by semicolons", entry));
    if (!is_cell_name(name)) {
      return wrong(fmt::format(
          "\"{}\" is not a valid cell name: use letters, digits, '.', '_' and '-'; the name local is reserved", name));
    }
    if (servers.empty()) return wrong(fmt::format("cell {} has no server address in the list of cells", name));
    if (std::ranges::find(cells, name, &ListedCell::name) != cells.end()) {
      return wrong(fmt::format("cell {} is named twice in the list of cells", name));
    }
    if (cells.size() == kCellsMax) return wrong(fmt::format("more than {} cells are listed", kCellsMax));
    cells.push_back({.name = std::string(name), .servers = std::string(servers)});
  }
  if (cells.empty()) return wrong("no cell is listed");
  return cells;
}

}  // namespace conclave::chubby
