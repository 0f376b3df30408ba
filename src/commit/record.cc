#include "commit/record.h"

#include <array>
#include <cstdint>
#include <fmt/format.h>

#include "base/codec/escape.h"
#include "base/codec/text.h"
#include "commit/names.h"

namespace conclave::commit {
namespace {

constexpr std::string_view kFirstLine = "conclave transaction 1";
constexpr std::string_view kFirstWords = "conclave transaction ";  // of every version
constexpr std::array kDecisions = {Decision::open, Decision::committed, Decision::aborted};
constexpr int64_t kTimeoutMaxMs = int64_t{1} << 40;

bool parse_line(std::string_view line, Record* record) {
  const size_t space = line.find(' ');
  if (space == std::string_view::npos) return false;
  const std::string_view key = line.substr(0, space);
  const std::string_view value = line.substr(space + 1);
  if (key == "state") {
    for (const Decision decision : kDecisions) {
      if (value == to_string(decision)) return record->state = decision, true;
    }
    return false;
  }
  if (key == "timeout_ms") {
    const auto ms = parse_number<int64_t>(value, 0, kTimeoutMaxMs);
    record->timeout = Duration::millis(ms.value_or(0));
    return ms.has_value();
  }
  if ((key != "ended" && key != "waits") || value.empty()) return false;
  auto database = unescape_line(value);  // it may hold line ends
  if (!database || record->members.size() == kBranchesMax) return false;
  record->members.push_back({.database = *std::move(database), .ended = key == "ended"});
  return true;
}

}  // namespace

std::string to_text(const Record& record) {
  std::string text =
      fmt::format("{}\nstate {}\ntimeout_ms {}\n", kFirstLine, to_string(record.state), record.timeout.ms());
  for (const Member& member : record.members) {
    text += fmt::format("{} {}\n", member.ended ? "ended" : "waits", escape_line(member.database));
  }
  return text;
}

Result<Record> parse_record(std::string_view text) {
  Record record;
  for (size_t number = 1; !text.empty(); ++number) {
    const size_t end = text.find('\n');
    const std::string_view line = text.substr(0, end);
    const bool good = end != std::string_view::npos && (number == 1 ? line == kFirstLine : parse_line(line, &record));
    if (!good) {
      return fail(ErrorKind::corrupt, fmt::format("line {} of the transaction record is not recognized", number));
    }
    text.remove_prefix(end + 1);
  }
  if (record.members.empty()) return fail(ErrorKind::corrupt, "the transaction record lists no database");
  return record;
}

bool may_be_record(std::string_view path) {
  return is_transaction_name(path.substr(path.rfind('/') + 1));
}

bool is_record(std::string_view path, std::string_view contents) {
  if (!may_be_record(path)) return false;
  return path.substr(0, path.rfind('/')) == kDirectory || contents.starts_with(kFirstWords);
}

}  // namespace conclave::commit
