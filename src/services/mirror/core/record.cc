#include "services/mirror/core/record.h"

#include <fmt/format.h>
#include <optional>

#include "base/codec/text.h"
#include "state/tree/path.h"

namespace conclave::mirror {
namespace {

constexpr std::string_view kTitle = "conclave mirror ";
constexpr std::string_view kFormat = "1";

std::string one_line(std::string_view text) {
  const auto continues = [](char byte) { return (static_cast<uint8_t>(byte) & 0xC0) == 0x80; };
  size_t size = std::min(text.size(), Trouble::kReasonBytesMax);
  while (size > 0 && size < text.size() && continues(text[size])) --size;
  std::string line(text.substr(0, size));
  std::ranges::replace_if(line, [](char byte) { return static_cast<uint8_t>(byte) < ' '; }, ' ');
  return line;
}

template <class Id>
bool take_hex(std::string_view text, Id* id) {
  const auto value = parse_hex<uint64_t>(text);
  *id = Id(value.value_or(0));
  return value.has_value();
}

bool take_time(std::string_view text, int64_t* ms) {
  const auto value = parse_number<int64_t>(text);
  *ms = value.value_or(0);
  return value.has_value();
}

bool take_field(std::string_view key, std::string_view value, Record* record) {
  if (key == "source") record->source = value;
  if (key == "partial") record->partial = true;
  if (key == "waiting") record->trouble = Trouble::waiting(value);
  if (key == "held") record->trouble = Trouble::held(value);
  if (key == "cell") return take_hex(value, &record->cell);
  if (key == "identity") return take_hex(value, &record->cell_uid);
  if (key == "zxid") return take_hex(value, &record->zxid);
  if (key == "written") return take_time(value, &record->written_ms);
  if (key != "origin") return true;
  Origin& origin = record->origins.emplace_back();
  const bool has_numbers =
      take_hex(take_until(' ', &value), &origin.created) && take_time(take_until(' ', &value), &origin.created_ms);
  origin.path = value;
  return has_numbers && state::valid_path(value);
}

}  // namespace

Trouble Trouble::waiting(std::string_view reason) {
  return {.kind = Kind::waiting, .reason = one_line(reason)};
}

Trouble Trouble::held(std::string_view reason) {
  return {.kind = Kind::held, .reason = one_line(reason)};
}

std::string to_text(const Record& record) {
  std::string text = fmt::format("{}{}\nsource {}\n", kTitle, kFormat, record.source);
  const auto out = std::back_inserter(text);
  for (const Origin& origin : record.origins) {
    fmt::format_to(out, "origin {:x} {} {}\n", origin.created.value, origin.created_ms, origin.path);
  }
  fmt::format_to(out, "cell {:x}\nzxid {:x}\nwritten {}\n", record.cell.value, record.zxid.value, record.written_ms);
  if (record.cell_uid != CellUid()) fmt::format_to(out, "identity {:x}\n", record.cell_uid.value);
  if (record.partial) text += "partial\n";
  if (record.trouble.kind != Trouble::Kind::none) {
    fmt::format_to(out, "{} {}\n", record.trouble.kind == Trouble::Kind::held ? "held" : "waiting",
                   record.trouble.reason);
  }
  return text;
}

std::string padded_text(const Record& record) {
  Record longest = record;
  longest.trouble = Trouble::waiting(kTargetIsFull);
  const size_t size = to_text(longest).size();
  std::string text = to_text(record);
  if (text.size() < size) text.append(size - text.size() - 1, ' ').push_back('\n');
  return text;
}

Result<Record> parse_record(std::string_view text) {
  const std::string_view title = take_line(&text);
  if (!title.starts_with(kTitle))
    return fail(ErrorKind::corrupt, "the node that stores the mirror's state has invalid contents");
  if (title.substr(kTitle.size()) != kFormat) {
    return fail(ErrorKind::unsupported, "the mirror's saved state was written by a later release of Conclave");
  }
  Record record;
  for (int number = 2; !text.empty(); ++number) {
    std::string_view line = trimmed(take_line(&text), "\r");
    const std::string_view key = take_until(' ', &line);
    if (!take_field(key, line, &record)) return fail(ErrorKind::corrupt, fmt::format("line {} is malformed", number));
  }
  return record;
}

std::string name_of(std::string_view into) {
  std::string name;
  for (const char& byte : into.substr(1))
    name += byte == '/' ? "%2F" : byte == '%' ? "%25" : std::string_view(&byte, 1);
  return name;
}

std::string into_of(std::string_view name) {
  std::string into = "/";
  while (!name.empty()) {
    const bool is_slash = name.starts_with("%2F");
    into += is_slash ? '/' : name.front();
    name.remove_prefix(is_slash || name.starts_with("%25") ? 3 : 1);
  }
  return into;
}

std::string record_path(std::string_view into) {
  return fmt::format("{}/{}", kDirectory, name_of(into));
}

std::string writer_path(std::string_view into) {
  return record_path(into) + "/writer";
}

std::string accepted_path(std::string_view into) {
  return record_path(into) + "/accepted";
}

bool overlap(std::string_view one, std::string_view other) {
  return state::within(one, other) || state::within(other, one);
}

}  // namespace conclave::mirror
