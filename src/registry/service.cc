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

Result<> check_text(std::string_view what, std::string_view text, size_t max) {
  if (text.size() <= max && one_line(text, max) == text) return {};
  return fail(ErrorKind::invalid_argument,
              fmt::format("{} \"{}\" is not valid: use at most {} bytes of UTF-8 without control characters", what,
                          one_line(text, kReasonBytesMax), max));
}

Result<> check_count(std::string_view what, size_t count, size_t max) {
  if (count <= max) return {};
  return fail(ErrorKind::invalid_argument,
              fmt::format("the service has more than {} {}, which is the limit", max, what));
}

Result<> check_address(std::string_view address) {
  constexpr size_t kHostBytesMax = 253;
  constexpr size_t kIpv6BytesMax = 45;
  bool is_valid = address.size() <= kHostBytesMax;
  if (address.contains(':')) {
    is_valid = address.size() <= kIpv6BytesMax &&
               address.find_first_not_of("0123456789abcdefABCDEF:.") == std::string_view::npos;
  } else {
    for (std::string_view rest = address; is_valid && !rest.empty();) {
      is_valid = check_name(lower_case(take_until('.', &rest)), kMemberNameMax).has_value();
    }
  }
  if (is_valid) return {};
  return fail(ErrorKind::invalid_argument,
              fmt::format("\"{}\" is not a valid service address: use an IP address or host name, without a port",
                          one_line(address, kReasonBytesMax)));
}

}  // namespace

std::string Service::check_id(size_t index) const {
  if (!checks[index].id.empty()) return checks[index].id;
  return checks.size() == 1 ? fmt::format("service:{}", api_id()) : fmt::format("service:{}:{}", api_id(), index + 1);
}

bool is_host_name(std::string_view address) {
  return !address.contains(':') && address.find_first_not_of("0123456789.") != std::string_view::npos;
}

Result<> check_service(const Service& service) {
  Result<> first;
  const auto require = [&](Result<> result) {
    if (first) first = std::move(result);
  };
  require(check_name(service.name, kServiceNameMax));
  if (lower_case(service.api_name()) != service.name) {
    require(fail(ErrorKind::invalid_argument, "the service has two different names"));
  }
  require(check_text("the service ID", service.given_id, kIdBytesMax));
  require(check_address(service.address));
  require(check_count("tags", service.tags.size(), kServiceTagsMax));
  for (const std::string& tag : service.tags) require(check_text("the tag", tag, kTextBytesMax));
  require(check_count("metadata entries", service.meta.size(), kMetaMax));
  for (const auto& [key, value] : service.meta) {
    if (!check_name(lower_case(key), kIdBytesMax)) {
      require(fail(ErrorKind::invalid_argument,
                   fmt::format("\"{}\" is not a valid metadata key: use 1 to {} letters, digits, - and _",
                               one_line(key, kReasonBytesMax), kIdBytesMax)));
    }
    require(check_text("the metadata value", value, kTextBytesMax));
  }
  require(check_count("health checks", service.checks.size(), kChecksMax));
  for (const CheckState& check : service.checks) {
    require(check_text("the check ID", check.id, kIdBytesMax));
    require(check_text("the check name", check.name, kTextBytesMax));
    require(check_text("the check note", check.notes, kTextBytesMax));
  }
  return first;
}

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
  std::vector<std::string_view> tags;
  for (const std::string& tag : service.tags) {
    if (tags.size() < kTagsMax && check_tag(tag)) tags.emplace_back(tag);
  }
  if (!tags.empty()) out += fmt::format("tags={}\n", fmt::join(tags, ","));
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
