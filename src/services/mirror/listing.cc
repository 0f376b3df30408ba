#include "services/mirror/listing.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/printing/json.h"
#include "base/printing/layout.h"
#include "base/printing/printable.h"
#include "os/log/log_line.h"
#include "state/tree/path.h"

namespace conclave::cli {
namespace {

std::string original_of(const mirror::Record& record) {
  return record.origins.empty() ? "" : record.origins.front().path;
}

}  // namespace

std::string_view ListedMirror::state() const {
  if (!writer) return "stopped";
  if (record.trouble.kind == mirror::Trouble::Kind::held) return "held";
  if (record.trouble.kind == mirror::Trouble::Kind::waiting) return "waiting";
  if (record.partial) return "copying";
  return record.origins.empty() ? "starting" : "following";
}

std::vector<ListedMirror> list_mirrors(const subtree::TreeNodes& nodes) {
  std::vector<ListedMirror> out;
  for (const auto& [path, node] : nodes) {
    if (state::parent_path(path) != mirror::kDirectory) continue;
    auto record = mirror::parse_record(*node.data);
    if (!record) continue;
    ListedMirror listed{.path = mirror::into_of(state::name_of(path)), .record = *std::move(record)};
    if (const auto lock = nodes.find(mirror::writer_path(listed.path)); lock != nodes.end()) {
      listed.writer = *lock->second.data;
    }
    out.push_back(std::move(listed));
  }
  return out;
}

std::string mirrors_text(const std::vector<ListedMirror>& mirrors) {
  std::vector<std::vector<std::string>> rows = {{"COPY", "STATE", "SOURCE", "ZXID", "WRITTEN", "WRITER"}};
  std::string notes;
  for (const ListedMirror& one : mirrors) {
    const mirror::Record& record = one.record;
    const bool has_copy = !record.origins.empty();
    rows.push_back({one.path, std::string(one.state()), printable(record.source + original_of(record)),
                    has_copy ? fmt::format("{:#x}", record.zxid.value) : "-",
                    has_copy ? os::format_utc(record.written_ms) : "-", printable(one.writer.value_or("-"))});
    if (record.partial && one.state() != "copying") notes += one.path + ": the mirrored copy is partly updated\n";
    if (!record.trouble.reason.empty()) notes += fmt::format("{}: {}\n", one.path, printable(record.trouble.reason));
    if (one.state() == "held")
      notes += fmt::format("  To apply these changes, run: conclave mirror accept {}\n", one.path);
  }
  return columns_text(rows) + notes;
}

std::string mirrors_json(const std::vector<ListedMirror>& mirrors) {
  const auto text = [](std::string_view bytes) { return json_string(printable(bytes)); };
  std::vector<std::string> objects;
  for (const ListedMirror& one : mirrors) {
    const mirror::Record& record = one.record;
    objects.push_back(fmt::format(
        R"({{"path":{},"state":"{}","source":{},"source_path":{},"zxid":"{:#x}","written_ms":{},"partial":{},)"
        R"("reason":{},"writer":{}}})",
        text(one.path), one.state(), text(record.source), text(original_of(record)), record.zxid.value,
        record.written_ms, record.partial, text(record.trouble.reason), one.writer ? text(*one.writer) : "null"));
  }
  return fmt::format("{{\"mirrors\":[{}]}}\n", fmt::join(objects, ","));
}

}  // namespace conclave::cli
