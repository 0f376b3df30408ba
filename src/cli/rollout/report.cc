#include "cli/rollout/report.h"

#include <fmt/format.h>

#include "base/printing/json.h"
#include "base/printing/printable.h"
#include "cli/chubby/text.h"

namespace conclave::cli {

void Report::tell(std::string_view event, std::string_view version, std::string_view text) {
  const int64_t now_ms = run_.world().env().clock.wall_ms();
  if (!run_.json()) return run_.print(fmt::format("{}  {}\n", utc(now_ms), printable(text)));
  run_.print(fmt::format(R"({{"time_ms":{},"event":"{}","version":{},"text":{}}})"
                         "\n",
                         now_ms, event, version.empty() ? "null" : json_string(version), json_string(printable(text))));
}

void Report::problem(const std::string& subject, const std::string& text) {
  if (text.empty()) {
    problems_.erase(subject);
  } else if (std::exchange(problems_[subject], text) != text) {
    run_.complain(printable(text));
  }
}

}  // namespace conclave::cli
