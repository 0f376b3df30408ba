#include "admin/backup/history.h"

#include <cstdio>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <vector>

#include "admin/backup/contents.h"
#include "admin/backup/source/source.h"
#include "base/crypto/cell_uid.h"
#include "base/printing/json.h"
#include "os/log/log_line.h"

namespace conclave::cli {
namespace {

std::string span_text(const backup::Span& span) {
  std::vector<std::string> times;
  times.reserve(span.times.size());
  for (const backup::TimeRange& range : span.times) {
    times.push_back(fmt::format("from {} to {}", os::format_utc(range.first_ms), os::format_utc(range.last_ms)));
  }
  if (times.empty()) times.emplace_back("no times");
  return fmt::format(
      "  transactions {:#x} to {:#x}, {}{}", span.first.value, span.last.value, fmt::join(times, " and "),
      span.times.size() == 1
          ? ""
          : " (the clock was set back, so a time outside these ranges does not identify a single transaction)");
}

std::string span_json(const backup::Span& span) {
  std::vector<std::string> times;
  times.reserve(span.times.size());
  for (const backup::TimeRange& range : span.times) {
    times.push_back(
        fmt::format(R"({{"from":"{}","to":"{}"}})", os::format_utc(range.first_ms), os::format_utc(range.last_ms)));
  }
  return fmt::format(R"({{"first_transaction":"{:#x}","last_transaction":"{:#x}","times":[{}]}})", span.first.value,
                     span.last.value, fmt::join(times, ","));
}

void print_history_json(const std::string& directory, const backup::History& history,
                        const std::vector<std::string>& problems, CellUid cell) {
  std::vector<std::string> spans, quoted;
  spans.reserve(history.spans.size());
  quoted.reserve(problems.size());
  for (const backup::Span& span : history.spans) spans.push_back(span_json(span));
  for (const std::string& problem : problems) quoted.push_back(json_string(problem));
  fmt::print("{{\"archive\":{},\"restorable\":[{}],\"problems\":[{}],\"cell_identity\":\"{}\"}}\n",
             json_string(directory), fmt::join(spans, ","), fmt::join(quoted, ","), uid_text(cell));
}

}  // namespace

std::string spans_text(const backup::History& history) {
  std::vector<std::string> lines;
  lines.reserve(history.spans.size());
  for (const backup::Span& span : history.spans) lines.push_back(span_text(span));
  return lines.empty() ? "  nothing" : fmt::format("{}", fmt::join(lines, "\n  (gap)\n"));
}

Result<> verify_history(const std::string& directory, bool json) {
  auto source = Source::open(directory, "");
  if (!source) return std::unexpected(source.error());
  source->unlock();
  source->yield_to_replica();
  const auto history = source->history(backup::CheckSnapshots::all);
  if (!history) return std::unexpected(history.error());
  std::vector<std::string> problems = history->damage;
  if (!history->complete) problems.emplace_back("the log has a gap, and the entries after it cannot be restored");
  if (history->spans.empty()) problems.emplace_back("there is no transaction that can be restored");
  std::string contents;
  const CellUid cell = problems.empty() ? cell_uid(history->cell, history->cell_secret) : CellUid();
  if (problems.empty() && backup::has_small_state(source->data(), source->journal())) {
    const auto newest = source->read_at({.zxid_max = history->spans.back().last});
    if (!newest) return std::unexpected(newest.error());
    contents = fmt::format(", with {} at its end", contents_text(*newest->service));
  }
  if (json) {
    print_history_json(directory, *history, problems, cell);
  } else if (problems.empty()) {
    fmt::print("{} is whole{} (cell identity: {}). It can restore:\n{}\n", directory, contents, uid_text(cell),
               spans_text(*history));
  } else {
    fmt::print("{} is damaged or incomplete. It can restore:\n{}\n", directory, spans_text(*history));
  }
  std::fflush(stdout);
  if (problems.empty()) return {};
  return fail(ErrorKind::corrupt, fmt::format("{}: {}", directory, fmt::join(problems, "\n  ")));
}

}  // namespace conclave::cli
