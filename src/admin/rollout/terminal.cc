#include "admin/rollout/terminal.h"

#include <fmt/format.h>

#include "admin/chubby/text.h"
#include "base/printing/json.h"
#include "base/printing/printable.h"

namespace conclave::cli {

void RolloutTerminal::tell(std::string_view event, std::string_view version, std::string_view text) {
  const int64_t now_ms = run_.world().env().clock.wall_ms();
  if (!run_.json()) return run_.print(fmt::format("{}  {}\n", utc(now_ms), printable(text)));
  run_.print(fmt::format(R"({{"time_ms":{},"event":"{}","version":{},"text":{}}})"
                         "\n",
                         now_ms, event, version.empty() ? "null" : json_string(version), json_string(printable(text))));
}

void RolloutTerminal::complain(std::string_view text) {
  run_.complain(printable(text));
}

void RolloutTerminal::finish(rollout::Ending ending) {
  switch (ending) {
    case rollout::Ending::done:
      return run_.finish(kCellDone);
    case rollout::Ending::failed:
      return run_.finish(kCellRefused);
    case rollout::Ending::misused:
      return run_.finish(kCellMisused);
    case rollout::Ending::unreachable:
      return run_.finish(kCellUnreachable);
  }
}

}  // namespace conclave::cli
