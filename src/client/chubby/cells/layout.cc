#include "client/chubby/cells/layout.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/checksum.h"
#include "base/codec/text.h"
#include "client/chubby/cells/cell_list.h"

namespace conclave::chubby {
namespace {

constexpr size_t kIdDigits = 16;

}  // namespace

std::string Layout::part() const {
  return fmt::format("{}/{}", kPartsDirectory, id);
}

const std::string& Layout::cell_of(std::string_view child) const {
  return cells[xxh3_64(child) % cells.size()];
}

Outcome<Bytes> marker_of(const Layout& layout) {
  Bytes text = fmt::format("{}1\nid {}\ncells {}\nOnly a client with all of these cells in its list sees the children.",
                           kMarkerTitle, layout.id, fmt::join(layout.cells, " "));
  if (text.size() >= kMarkerBytes)
    return failed(CallCode::too_large,
                  "cannot spread the directory over these cells: the list of their names is too long");
  text.resize(kMarkerBytes - 1, ' ');
  return text + '\n';
}

Outcome<std::optional<Layout>> parse_marker(BytesView contents) {
  if (!is_marker(contents)) return std::nullopt;
  std::string_view rest = contents.substr(kMarkerTitle.size());
  if (take_until('\n', &rest) != "1") {
    return failed(CallCode::not_supported,
                  "the spread (sharded) directory was created by a later release: upgrade this client");
  }
  const auto value_of = [&rest](std::string_view key) {
    std::string_view line = take_until('\n', &rest);
    return take_until(' ', &line) == key ? line : std::string_view();
  };
  Layout layout{.id = std::string(value_of("id")), .cells = {}};
  for (std::string_view names = value_of("cells"); !names.empty();) layout.cells.emplace_back(take_until(' ', &names));
  const bool whole = layout.id.size() == kIdDigits && parse_hex<uint64_t>(layout.id) && !layout.cells.empty() &&
                     std::ranges::all_of(layout.cells, is_cell_name) &&
                     std::ranges::adjacent_find(layout.cells, std::ranges::greater_equal()) == layout.cells.end();
  if (!whole)
    return failed(CallCode::not_supported,
                  "the directory is spread (sharded) over several cells, and its metadata is damaged");
  return layout;
}

}  // namespace conclave::chubby
