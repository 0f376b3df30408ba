#include "registry/service.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/codec/text.h"
#include "base/codec/utf8.h"

namespace conclave::registry {
namespace {

constexpr std::string_view kPrefix = "service/";

bool is_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
}
bool is_tag_letter(char c) {
  return is_letter(c) || (c >= 'A' && c <= 'Z') || c == '.' || c == ':' || c == '/' || c == '=';
}

}  // namespace

std::string one_line(std::string_view text, size_t max) {
  std::string out(text.substr(0, max));
  while (!out.empty() && !is_utf8(out)) out.pop_back();  // cut in the middle of a letter, or no text at all
  std::ranges::replace_if(out, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7F'; }, ' ');
  return out;
}

Result<> check_name(std::string_view name, size_t max) {
  if (!name.empty() && name.size() <= max && std::ranges::all_of(name, is_letter)) return {};
  return fail(ErrorKind::invalid_argument,
              fmt::format("\"{}\" is not a valid name: use 1 to {} lowercase letters, digits, - and _",
                          one_line(name, kReasonBytesMax), max));
}

Result<> check_tag(std::string_view tag) {
  if (!tag.empty() && tag.size() <= kTagBytesMax && std::ranges::all_of(tag, is_tag_letter)) return {};
  return fail(ErrorKind::invalid_argument,
              fmt::format("\"{}\" is not a valid tag: use 1 to {} letters, digits, and - _ . : / =",
                          one_line(tag, kReasonBytesMax), kTagBytesMax));
}

std::string tag_name(std::string_view tag) {
  return fmt::format("{}{}", kTagPrefix, tag);
}

std::string value_name(std::string_view service_key) {
  return fmt::format("{}{}", kPrefix, service_key);
}

std::optional<std::string_view> service_of(std::string_view value_name) {
  if (!value_name.starts_with(kPrefix)) return std::nullopt;
  return value_name.substr(kPrefix.size());
}

Bytes to_value(const Service& service) {
  Bytes out = fmt::format("passing={}\n", service.passing ? 1 : 0);
  if (service.port != 0) out += fmt::format("port={}\n", service.port);
  if (!service.tags.empty()) out += fmt::format("tags={}\n", fmt::join(service.tags, ","));
  if (!service.reason.empty()) out += fmt::format("reason={}\n", one_line(service.reason, kReasonBytesMax));
  return out;
}

Service from_value(std::string_view key, BytesView value) {
  Service service{.name = std::string(take_until('/', &key)), .port = 0, .tags = {}, .passing = false, .reason = {}};
  service.id = key;
  while (!value.empty()) {
    std::string_view line = take_until('\n', &value);
    const std::string_view what = take_until('=', &line);
    if (what == "passing") {
      service.passing = line == "1";
    } else if (what == "port") {
      service.port = parse_number<uint16_t>(line).value_or(0);
    } else if (what == "reason") {
      service.reason = one_line(line, kReasonBytesMax);
    } else if (what == "tags") {
      while (!line.empty() && service.tags.size() < kTagsMax) {
        const std::string_view tag = take_until(',', &line);
        if (check_tag(tag)) service.tags.emplace_back(tag);
      }
    }
  }
  return service;
}

std::string name_of(const gossip::Member& member) {
  const gossip::Value* name = member.value(kNameValue);
  if (name == nullptr || !check_name(name->bytes, kMemberNameMax)) return fmt::format("{:016x}", member.id.value);
  return name->bytes;
}

std::vector<Service> services_of(const gossip::Member& member) {
  std::vector<Service> out;
  for (const gossip::Value& value : member.values) {
    const auto key = service_of(value.name);
    if (!key || value.bytes.empty()) continue;
    Service service = from_value(*key, value.bytes);
    const bool has_names = check_name(service.name, kServiceNameMax) && (service.key().size() == key->size()) &&
                           (service.id.empty() || check_name(service.id, kServiceKeyMax));
    if (has_names) out.push_back(std::move(service));
  }
  return out;
}

}  // namespace conclave::registry
