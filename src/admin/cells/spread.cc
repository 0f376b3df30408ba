#include "admin/cells/spread.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/printing/json.h"
#include "client/chubby/names.h"

namespace conclave::cli {

void run_spread(CellRun& run, const std::string& name) {
  if (run.options().cells.size() == 1) {
    run.complain(
        "cannot spread a directory over only one cell, as cells cannot be added later. List all cells in --servers, "
        "and quote the list so that the shell does not split it at the semicolons");
    return run.finish(kCellMisused);
  }
  run.cells().spread(name, [&run, name](chubby::Outcome<std::vector<std::string>> made) {
    if (!made) return run.fail(name, made.error());
    if (run.json()) {
      for (std::string& cell : *made) cell = json_string(cell);
      run.print(fmt::format("{{\"name\":{},\"made_in\":[{}]}}\n", json_string(name), fmt::join(*made, ",")));
    } else if (made->size() == run.options().cells.size()) {
      run.print(fmt::format("{} is spread over {}\n", name, fmt::join(*made, ", ")));
    } else if (made->empty()) {
      run.print(name + " is already spread over these cells\n");
    } else {
      run.print(fmt::format("{} is complete now: its missing part was created, empty, in {}\n", name,
                            fmt::join(*made, ", ")));
    }
    run.finish(kCellDone);
  });
}

void run_where(CellRun& run, const std::string& name) {
  run.cells().locate(name, [&run, name](const chubby::Outcome<std::string>& found) {
    if (!found) return run.fail(name, found.error());
    const chubby::Outcome<chubby::Name> place = chubby::parse_name(*found);
    if (!place) return run.fail(name, place.error());
    run.print(run.json() ? fmt::format("{{\"name\":{},\"cell\":{},\"path\":{}}}\n", json_string(name),
                                       json_string(place->cell), json_string(place->path))
                         : *found + '\n');
    run.finish(kCellDone);
  });
}

}  // namespace conclave::cli
