#include "admin/subtree/nodes/file_nodes.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <limits>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "admin/subtree/nodes/json_objects.h"
#include "base/codec/base64.h"
#include "base/codec/utf8.h"
#include "base/printing/printable.h"
#include "settings/spelling/near.h"
#include "settings/spelling/scalars.h"
#include "settings/spelling/text_encoding.h"
#include "state/tree/path.h"

namespace conclave::cli {
namespace {

using Json = nlohmann::json;

constexpr int64_t kTtlMaxMs = (int64_t{1} << 40) - 1;  // what ZooKeeper has room for
constexpr int64_t kNumberMax = std::numeric_limits<int32_t>::max();
constexpr std::array<std::string_view, 7> kFields = {"path",      "data",   "data_base64", "acl",
                                                     "container", "ttl_ms", "next_number"};

// Quoted for people too: lines and tabs by their short names, nothing that would move a terminal.
void append_quoted(std::string_view text, std::string* out) {
  *out += '"';
  while (!text.empty()) {
    const char c = text.front();
    size_t used = 1;
    if (c == '\n' || c == '\t' || c == '\r') {
      *out += c == '\n' ? "\\n" : c == '\t' ? "\\t" : "\\r";
    } else if (const auto control = control_character(text)) {
      *out += fmt::format("\\u{:04x}", control->code);
      used = control->bytes;
    } else {
      if (c == '"' || c == '\\') *out += '\\';
      *out += c;
    }
    text.remove_prefix(used);
  }
  *out += '"';
}

// In the order in which getAcl prints them.
constexpr std::pair<char, int32_t> kPermissions[] = {
    {'c', wire::zookeeper::kPermissionCreate}, {'d', wire::zookeeper::kPermissionDelete},
    {'r', wire::zookeeper::kPermissionRead},   {'w', wire::zookeeper::kPermissionWrite},
    {'a', wire::zookeeper::kPermissionAdmin},
};

std::string entry_text(const client::AclEntry& entry) {
  std::string text = entry.scheme + ":" + entry.id + ":";
  for (const auto& [letter, bit] : kPermissions) {
    if ((entry.permissions & bit) != 0) text += letter;
  }
  return text;
}

Result<client::AclEntry> read_entry(const std::string& text) {
  const size_t first = text.find(':');
  const size_t last = text.rfind(':');
  if (first == text.npos || first == last) {
    return fail(
        ErrorKind::invalid_argument,
        fmt::format("\"{}\" in acl is not of the form scheme:id:permissions, such as world:anyone:cdrwa", text));
  }
  client::AclEntry entry{
      .permissions = 0, .scheme = text.substr(0, first), .id = text.substr(first + 1, last - first - 1)};
  if (entry.scheme == "digest" && entry.id.ends_with(":x")) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("\"{}\" in acl has no password hash: export the node as the super user (--auth)", text));
  }
  for (const char c : text.substr(last + 1)) {
    const auto* const known =
        std::ranges::find(kPermissions, c, [](const auto& permission) { return permission.first; });
    if (known == std::end(kPermissions)) {
      return fail(
          ErrorKind::invalid_argument,
          fmt::format("\"{}\" in acl: permissions must be letters from cdrwa (create, delete, read, write, admin)",
                      text));
    }
    entry.permissions |= known->second;
  }
  return entry;
}

Result<> check_path(const std::string& path) {
  if (state::valid_path(path)) return {};
  const std::string shown = printable(path);
  const std::string_view why = !path.starts_with('/')                   ? "a path must begin with a slash"
                               : path.size() > 1 && path.ends_with('/') ? "a path must not end with a slash"
                                                                        : "this is not a valid node path";
  return fail(ErrorKind::invalid_argument, fmt::format("\"{}\": {}", shown, why));
}

// One field of an object, whose name may be written with other capitals.
Result<> read_field(const std::string& name, const Json& value, std::string* path, FileNode* node) {
  const auto wrong = [&](std::string_view why) {
    return fail(ErrorKind::invalid_argument, fmt::format("{} {}", name, why));
  };
  const auto* const field = std::ranges::find(kFields, settings::letters_of(name),
                                              [](std::string_view known) { return settings::letters_of(known); });
  if (field == kFields.end()) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("unknown field \"{}\"{}", printable(name), settings::hint_on_name(name, kFields)));
  }
  if (*field == "path" || *field == "data" || *field == "data_base64") {
    if (!value.is_string()) return wrong("must be a string in quotes");
    const auto& text = value.get_ref<const std::string&>();
    if (*field == "path") {
      *path = text;
      return check_path(text);
    }
    auto data = *field == "data" ? Result<Bytes>(text) : base64_decode(text);
    if (!data) return fail(data.error().kind, fmt::format("{} {}", *field, data.error().message));
    node->data = *std::move(data);
  } else if (*field == "acl") {
    if (!value.is_array() || value.empty()) return wrong("must be a list of strings, such as [\"world:anyone:r\"]");
    node->acl.clear();
    for (const Json& item : value) {
      if (!item.is_string()) return wrong("must be a list of strings, such as [\"world:anyone:r\"]");
      auto entry = read_entry(item.get_ref<const std::string&>());
      if (!entry) return std::unexpected(entry.error());
      node->acl.push_back(*std::move(entry));
    }
  } else if (*field == "container") {
    if (!value.is_boolean()) return wrong("must be true or false");
    node->container = value.get<bool>();
  } else {
    const bool is_ttl = *field == "ttl_ms";
    const int64_t max = is_ttl ? kTtlMaxMs : kNumberMax;
    const bool fits = value.is_number_unsigned() && value.get<uint64_t>() - 1 < static_cast<uint64_t>(max);
    if (!fits) return wrong(fmt::format("must be a number from 1 to {}", max));
    (is_ttl ? node->ttl_ms : node->next_number) = value.get<int64_t>();
  }
  return {};
}

// Why the library did not take it, without what it read last, which may be long.
std::string reason_of(const Json::parse_error& error) {
  const std::string_view what = error.what();
  const size_t begin = what.find(" - ");
  const std::string_view reason = begin == what.npos ? what : what.substr(begin + 3);
  return printable(reason.substr(0, reason.find("; last read")));
}

Result<> read_object(std::string_view text, std::string* path, FileNode* node) {
  Json object;
  size_t names = 0;
  try {
    object = Json::parse(text, [&](int depth, Json::parse_event_t event, const Json&) {
      names += event == Json::parse_event_t::key && depth == 1 ? 1 : 0;
      return true;
    });
  } catch (const Json::parse_error& error) {
    if (!is_utf8(text)) {
      return fail(ErrorKind::invalid_argument,
                  "the text is neither UTF-8 nor UTF-16: save the file as UTF-8, or use data_base64 for binary data");
    }
    const auto lines = std::ranges::count(text.substr(0, error.byte), '\n');
    const std::string where = lines == 0 ? "" : fmt::format(", {} lines further down", lines);
    return fail(ErrorKind::invalid_argument, fmt::format("invalid JSON{}: {}", where, reason_of(error)));
  }
  std::set<std::string> fields;
  for (const auto& [name, value] : object.items()) {
    if (auto read = read_field(name, value, path, node); !read) return read;
    fields.insert(settings::letters_of(name));
  }
  const auto wrong = [](std::string why) { return fail(ErrorKind::invalid_argument, std::move(why)); };
  if (fields.size() != names) return wrong("a field appears twice");
  if (path->empty()) return wrong("the node has no \"path\" field");
  if (fields.contains("data") == fields.contains("database64")) {
    return wrong(printable(*path) + (fields.contains("data")
                                         ? " has both data and data_base64, but only one of these fields is allowed"
                                         : " has no data: for an empty node, write \"data\":\"\""));
  }
  if (node->container && node->ttl_ms > 0)
    return wrong(printable(*path) + ": a container node cannot have a time to live");
  return {};
}

constexpr size_t kBeginningBytes = 64 << 10;

// By its mark, or the zero bytes of its first sign.
bool is_wide(std::string_view bytes) {
  return bytes.substr(0, 4).contains('\0') || bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF");
}

// decode_text() makes spaces of no-break spaces, which are slips in a configuration, but not in somebody's data.
std::string keep_no_break_spaces(std::string_view bytes) {
  const size_t width = is_wide(bytes) ? 2 : 1;
  const bool big_endian = bytes.starts_with('\0') || bytes.starts_with("\xFE\xFF");
  const std::string_view space = width == 1   ? std::string_view("\xC2\xA0")
                                 : big_endian ? std::string_view("\0\xA0", 2)
                                              : std::string_view("\xA0\0", 2);
  std::string escape;
  for (const char c : std::string_view("\\u00a0")) {
    if (width == 2 && big_endian) escape += '\0';
    escape += c;
    if (width == 2 && !big_endian) escape += '\0';
  }
  std::string out;
  out.reserve(bytes.size());
  for (size_t at = bytes.find(space); at != bytes.npos; at = bytes.find(space, at)) {
    if (at++ % width != 0) continue;
    out.append(bytes.substr(0, at - 1)).append(escape);
    bytes.remove_prefix(at - 1 + space.size());
    at = 0;
  }
  return out.append(bytes);
}

}  // namespace

std::string line_of(std::string_view path, BytesView data, const client::Acl& acl, int64_t next_number) {
  std::string out = "{\"path\":";
  append_quoted(path, &out);
  if (is_utf8(data)) {
    out += ",\"data\":";
    append_quoted(data, &out);
  } else {
    out += ",\"data_base64\":\"" + base64_encode(data) + "\"";
  }
  if (acl != FileNode().acl) {
    out += ",\"acl\":";
    char before = '[';
    for (const client::AclEntry& entry : acl) {
      out += std::exchange(before, ',');
      append_quoted(entry_text(entry), &out);
    }
    out += ']';
  }
  if (next_number > 0) out += fmt::format(",\"next_number\":{}", next_number);
  return out + '}';
}

Result<> NodesReader::add(std::string_view bytes) {
  held_ += bytes;
  if (!begun_) {
    if (held_.size() < kBeginningBytes) return {};
    begun_ = true;
    is_wide_ = is_wide(held_);
    // Cut where a character ends in every encoding.
    const auto text = settings::decode_text(std::string_view(held_).substr(0, kBeginningBytes));
    if (!text) return fail(ErrorKind::invalid_argument, text.error().message);
    JsonObjects beginning;
    beginning.add(*text);
    if (const auto first = beginning.next(); !first) return std::unexpected(first.error());
    bytes = held_;
  }
  const size_t line_end = bytes.rfind('\n');
  if (is_wide_ || line_end == bytes.npos) return {};
  const size_t whole = held_.size() - bytes.size() + line_end + 1;
  auto taken = take(std::string_view(held_).substr(0, whole));
  held_.erase(0, whole);
  return taken;
}

Result<> NodesReader::take(std::string_view bytes) {
  const auto text = settings::decode_text(keep_no_break_spaces(bytes));
  if (!text) return std::unexpected(text.error());
  objects_.add(*text);
  for (;;) {
    const auto object = objects_.next();
    if (!object) return std::unexpected(object.error());
    if (object->empty()) return {};
    std::string path;
    FileNode node{.line = objects_.line()};
    if (const auto read = read_object(*object, &path, &node); !read) {
      return wrong_line(objects_.line(), read.error().message);
    }
    const auto [there, is_new] = nodes_.try_emplace(std::move(path), std::move(node));
    if (!is_new) {
      return wrong_line(objects_.line(),
                        fmt::format("{} already appears in line {}", printable(there->first), there->second.line));
    }
  }
}

Result<FileNodes> NodesReader::end() {
  if (auto taken = take(held_); !taken) return std::unexpected(taken.error());
  if (auto ended = objects_.end(); !ended) return std::unexpected(ended.error());
  return std::move(nodes_);
}

Result<FileNodes> read_nodes(std::string_view bytes) {
  NodesReader reader;
  if (auto added = reader.add(bytes); !added) return std::unexpected(added.error());
  return reader.end();
}

FileNodes moved_under(FileNodes nodes, const std::string& place) {
  if (place == "/") return nodes;
  FileNodes out;
  while (!nodes.empty()) {
    auto node = nodes.extract(nodes.begin());
    node.key() = node.key() == "/" ? place : place + node.key();
    out.insert(out.end(), std::move(node));
  }
  return out;
}

}  // namespace conclave::cli
