#include "client/rollout/core/report.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/codec/text.h"
#include "client/rollout/core/target.h"

namespace conclave::rollout {
namespace {

constexpr size_t kReportBytesMax = 4096;
constexpr size_t kMachineBytesMax = 255;

std::string one_line(std::string_view text) {
  size_t size = std::min(text.size(), kErrorBytesMax);
  while (size > 0 && size < text.size() && (text[size] & 0xc0) == 0x80) --size;  // keeps UTF-8 characters whole
  std::string line(text.substr(0, size));
  std::ranges::replace_if(line, [](char c) { return c == '\n' || c == '\r'; }, ' ');
  return line;
}

bool is_word(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c < '\x7f'; });
}

}  // namespace

std::string to_string(const Report& report) {
  return fmt::format("machine {}\nrevision {}\nversion {}\nready {}\nfailing {}\nerror {}\n", report.machine,
                     report.revision, report.version, fmt::join(report.ready, " "), report.failing ? "yes" : "no",
                     one_line(report.error));
}

Result<Report> parse_report(std::string_view text) {
  const auto malformed = [] { return fail(ErrorKind::corrupt, "a machine's status report is malformed"); };
  if (text.size() > kReportBytesMax) return malformed();
  Report report;
  while (!text.empty()) {
    std::string_view value = take_line(&text);
    const std::string_view key = take_until(' ', &value);
    if (key == "machine") report.machine = value;
    if (key == "revision") report.revision = value;
    if (key == "version") report.version = value;
    if (key == "failing") report.failing = value == "yes";
    if (key == "error") report.error = one_line(value);
    while (key == "ready" && !value.empty()) {
      if (!check_version(report.ready.emplace_back(take_until(' ', &value)))) return malformed();
    }
  }
  if (report.machine.empty() || report.machine.size() > kMachineBytesMax || !is_word(report.machine) ||
      !is_word(report.revision) || (!report.version.empty() && !check_version(report.version))) {
    return malformed();
  }
  return report;
}

}  // namespace conclave::rollout
