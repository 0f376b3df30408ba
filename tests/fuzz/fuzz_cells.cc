// Lists of cells, and markers of spread directories: what is accepted survives being written again, and a marker that
// is accepted places every child in one of its cells.
#include <algorithm>
#include <string>

#include "client/chubby/cells/cell_list.h"
#include "client/chubby/cells/layout.h"
#include "input.h"

namespace conclave::fuzz {
namespace {

using namespace chubby;

void read_list(std::string_view text) {
  const auto cells = parse_cell_list(text);
  if (!cells) return require(!cells.error().message.empty(), "a refusal says why");
  require(is_cell_list(text) && !cells->empty() && cells->size() <= kCellsMax, "a list has cells");
  std::string again;
  for (const ListedCell& cell : *cells) again += cell.name + '=' + cell.servers + ';';
  const auto second = parse_cell_list(again);
  require(second && *second == *cells, "a list survives");
}

void read_marker(Bytes text) {
  text.resize(kMarkerBytes, '\n');
  const auto layout = parse_marker(text);
  if (!layout || !*layout) return;
  require(std::ranges::binary_search((*layout)->cells, (*layout)->cell_of(text)), "a child is in one of the cells");
  require(std::ranges::count((*layout)->part(), '/') == 2, "a part is a child of the directory of parts");
  const auto again = marker_of(**layout);
  if (!again) return;  // the text for people does not fit
  const auto second = parse_marker(*again);
  require(second && *second == *layout, "a marker survives");
}

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  conclave::fuzz::read_list(text);
  conclave::fuzz::read_marker("conclave spread directory " + text);
  conclave::fuzz::read_marker("conclave spread directory 1\nid 0123456789abcdef\ncells " + text);
  return 0;
}
