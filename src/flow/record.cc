#include "flow/record.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <limits>

#include "base/codec/text.h"
#include "flow/line.h"

namespace conclave::flow {
namespace {

constexpr std::string_view kFirstLine = "conclave flow 1";
constexpr std::array kKeeps = {Keep::log, Keep::line, Keep::own};
constexpr size_t kKeyBytesMax = 64;

bool take_hex(std::string_view text, Bytes* out) {
  const auto bytes = text.size() / 2 > kKeyBytesMax ? std::nullopt : parse_hex_bytes(text);
  if (bytes) *out += *bytes;
  return bytes.has_value();
}

// Reads the fields of a line. After the first one that is none nothing is good.
class Fields {
 public:
  explicit Fields(std::string_view line) : rest_(line) {}

  std::string_view text() {
    const std::string_view field = take_until(' ', &rest_);
    good_ = good_ && !field.empty();
    return field;
  }
  template <class T>
  T number(std::string_view field) {
    return value(parse_number<T>(field, 0));
  }
  template <class T>
  T number() {
    return number<T>(text());
  }
  uint64_t hexadecimal() { return value(parse_hex<uint64_t>(text())); }
  CheckpointId checkpoint() {
    std::string_view field = text();
    const auto era = number<uint32_t>(take_until('.', &field));
    return {.era = era, .number = number<uint32_t>(field)};
  }
  bool done() const { return good_ && rest_.empty(); }

 private:
  template <class T>
  T value(std::optional<T> parsed) {
    good_ = good_ && parsed.has_value();
    return parsed.value_or(T{});
  }

  std::string_view rest_;
  bool good_ = true;
};

bool parse_head(std::string_view key, Fields& fields, Record* record) {
  if (key == "era") return record->era = fields.number<uint32_t>(), fields.done();
  if (key == "key") return take_hex(fields.text(), &record->key) && fields.done();
  if (key != "keep") return false;
  const auto keep = std::ranges::find(kKeeps, fields.text(), [](Keep one) { return to_string(one); });
  if (keep == kKeeps.end()) return false;
  record->keep = *keep;
  return fields.done();
}

bool parse_line(std::string_view line, Record* record) {
  const std::string_view key = take_until(' ', &line);
  Fields fields(line);
  std::vector<Entry>& processes = record->processes;
  if (key == "process") {
    Entry entry{.name = Name(fields.text()), .life = fields.hexadecimal()};
    entry.address = fields.text();
    if (!fields.done()) entry.place = fields.hexadecimal();
    const bool in_order = processes.empty() || processes.back().name < entry.name;
    processes.push_back(std::move(entry));
    return fields.done() && in_order && is_name(processes.back().name) && processes.size() <= kProcessesMax;
  }
  if (processes.empty()) return parse_head(key, fields, record);
  std::vector<Summary>& checkpoints = processes.back().checkpoints;
  if (key == "checkpoint") {
    Summary one{.id = fields.checkpoint(), .round = fields.number<uint64_t>()};
    one.position = Index(fields.number<uint64_t>());
    one.time_ms = fields.number<int64_t>();
    const bool in_order = checkpoints.empty() || checkpoints.back().id < one.id;
    checkpoints.push_back(std::move(one));
    return fields.done() && in_order;
  }
  if (key != "with" || checkpoints.empty()) return false;
  std::vector<Counts>& with = checkpoints.back().with;
  Counts counts{.peer = Name(fields.text()), .received = fields.number<uint64_t>()};
  counts.sent = fields.number<uint64_t>();
  counts.acknowledged = fields.number<uint64_t>();
  const bool in_order = with.empty() || with.back().peer < counts.peer;
  with.push_back(std::move(counts));
  return fields.done() && in_order && is_name(with.back().peer) && with.back().acknowledged <= with.back().sent;
}

}  // namespace

const Entry* Record::find(std::string_view name) const {
  const auto found = std::ranges::find(processes, name, &Entry::name);
  return found == processes.end() ? nullptr : &*found;
}

std::string to_text(const Record& record) {
  std::string text = fmt::format("{}\nkeep {}\nera {}\n", kFirstLine, to_string(record.keep), record.era);
  if (!record.key.empty()) text += fmt::format("key {}\n", to_hex(record.key));
  for (const Entry& process : record.processes) {
    text += fmt::format("process {} {:x} {}", process.name, process.life, process.address);
    text += process.place == 0 ? "\n" : fmt::format(" {:016x}\n", process.place);
    for (const Summary& one : process.checkpoints) {
      text += fmt::format("checkpoint {}.{} {} {} {}\n", one.id.era, one.id.number, one.round, one.position.value,
                          one.time_ms);
      for (const Counts& with : one.with) {
        text += fmt::format("with {} {} {} {}\n", with.peer, with.received, with.sent, with.acknowledged);
      }
    }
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
      return fail(ErrorKind::corrupt, fmt::format("line {} of the flow record is not recognized", number));
    }
    text.remove_prefix(end + 1);
  }
  if (record.processes.empty()) return fail(ErrorKind::corrupt, "the flow record lists no process");
  if (record.keep != Keep::log && !has_line(record))
    return fail(ErrorKind::corrupt,
                "the flow's record in the cell has no consistent set of checkpoints to roll back to");
  return record;
}

std::string_view to_string(Keep keep) {
  constexpr std::string_view kNames[] = {"log", "line", "own"};
  return kNames[static_cast<size_t>(keep)];
}

bool is_name(std::string_view name) {
  const auto is_good = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
  };
  return !name.empty() && name.size() <= kNameBytesMax && std::ranges::all_of(name, is_good);
}

std::string lock_path(std::string_view flow, std::string_view name) {
  return fmt::format("{}.{}", flow, name);
}

}  // namespace conclave::flow
