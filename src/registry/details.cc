#include "registry/details.h"

#include <fmt/format.h>
#include <utility>
#include <zlib.h>

#include "base/assert.h"
#include "base/checksum.h"
#include "base/codec/base64.h"
#include "base/codec/codec.h"
#include "base/codec/text.h"

namespace conclave::registry {
namespace {

constexpr std::string_view kStatusLetters = "pwc";  // by Status
constexpr char kPasses = '1', kFails = '0', kInMaintenance = 'm';

Bytes encode_details(const Service& service) {
  Bytes bytes;
  Encoder out(&bytes);
  out.bytes(service.given_name);
  out.bytes(service.given_id);
  out.bytes(service.address);
  const bool has_more_tags = from_value(service.key(), to_value(service)).tags != service.tags;
  out.varint(has_more_tags ? service.tags.size() : 0);
  for (size_t i = 0; has_more_tags && i < service.tags.size(); ++i) out.bytes(service.tags[i]);
  out.varint(service.meta.size());
  for (const auto& [key, value] : service.meta) {
    out.bytes(key);
    out.bytes(value);
  }
  out.varint(service.checks.size());
  for (const CheckState& check : service.checks) {
    out.u8(static_cast<uint8_t>(check.kind));
    out.bytes(check.id);
    out.bytes(check.name);
    out.bytes(check.notes);
  }
  return bytes;
}

// Ignores further bytes, which later releases may add.
bool decode_details(BytesView bytes, Service* service) {
  Decoder in(bytes);
  service->given_name = in.string();
  service->given_id = in.string();
  service->address = in.string();
  if (const size_t tags = in.count(); tags > 0) {
    service->tags.resize(tags);
    for (std::string& tag : service->tags) tag = in.string();
  }
  for (size_t left = in.count(2); left > 0; --left) {
    std::string key = in.string();
    service->meta[std::move(key)] = in.string();
  }
  service->checks.resize(in.count(4));
  for (CheckState& check : service->checks) {
    check = {.kind = static_cast<CheckKind>(in.u8()), .id = in.string(), .name = in.string(), .notes = in.string()};
  }
  return in.ok();
}

Bytes deflated(BytesView bytes) {
  uLongf size = compressBound(bytes.size());
  Bytes out(size, '\0');
  const int result =
      compress(reinterpret_cast<Bytef*>(out.data()), &size, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size());
  CONCLAVE_ASSERT(result == Z_OK);
  out.resize(size);
  return out;
}

std::optional<Bytes> inflated(BytesView bytes) {
  uLongf size = kDetailsBytesMax;
  Bytes out(size, '\0');
  const int result = uncompress(reinterpret_cast<Bytef*>(out.data()), &size,
                                reinterpret_cast<const Bytef*>(bytes.data()), bytes.size());
  if (result != Z_OK) return std::nullopt;
  out.resize(size);
  return out;
}

std::string checksum_of(BytesView packed) {
  return fmt::format("{:08x}", static_cast<uint32_t>(xxh3_64(packed)));
}

std::string health_line(const Service& service) {
  std::string line = "health=";
  line += service.maintenance ? kInMaintenance : service.passing ? kPasses : kFails;
  for (const CheckState& check : service.checks) line += kStatusLetters[static_cast<size_t>(check.status)];
  return line + "\n";
}

bool read_health_line(std::string_view health, Service* service) {
  if (health.size() != service->checks.size() + 1) return false;
  service->maintenance = health[0] == kInMaintenance;
  service->passing = health[0] == kPasses;
  if (service->passing) service->reason.clear();  // It was meant for earlier releases.
  for (size_t i = 0; i < service->checks.size(); ++i) {
    const size_t status = kStatusLetters.find(health[i + 1]);
    service->checks[i].status = status == std::string_view::npos ? Status::critical : static_cast<Status>(status);
  }
  return true;
}

std::optional<std::string_view> line_of(std::string_view value, std::string_view key) {
  while (!value.empty()) {
    std::string_view line = take_until('\n', &value);
    if (take_until('=', &line) == key) return line;
  }
  return std::nullopt;
}

}  // namespace

Result<> check_details(const Service& service) {
  if (auto valid = check_service(service); !valid) return valid;
  if (encode_details(service).size() <= kDetailsBytesMax) return {};
  return fail(ErrorKind::limit, fmt::format("the tags, metadata and checks of the service {} exceed {} bytes together",
                                            service.api_id(), kDetailsBytesMax));
}

std::string part_name(std::string_view service_key, size_t part) {
  return part == 0 ? value_name(service_key) : fmt::format("details/{:016x}/{}", xxh3_64(service_key), part);
}

std::vector<Bytes> to_values(const Service& service, std::string_view host, bool member_in_maintenance) {
  Service brief = service;
  if (service.passing && (member_in_maintenance || (!service.address.empty() && service.address != host))) {
    brief.passing = false;
    brief.reason = member_in_maintenance ? "the machine is in maintenance"
                                         : "the service has its own address: upgrade this agent to use it";
  }
  const Bytes packed = deflated(encode_details(service));
  const std::string lines = fmt::format("{}details={},", health_line(service), checksum_of(packed));
  Bytes first = to_value(brief) + lines;

  brief.reason.assign(kReasonBytesMax, ' ');
  const size_t longest = to_value(brief).size() + lines.size() + 1;
  CONCLAVE_ASSERT(longest <= gossip::kValueBytesMax);
  const size_t inside = (gossip::kValueBytesMax - longest) / 4 * 3;
  std::vector<Bytes> values{first + base64_encode(BytesView(packed).substr(0, inside)) + "\n"};
  for (size_t at = inside; at < packed.size(); at += gossip::kValueBytesMax) {
    values.push_back(packed.substr(at, gossip::kValueBytesMax));
  }
  return values;
}

std::optional<Service> with_details(Service brief, const gossip::Member& member) {
  const std::string key = brief.key();
  const Bytes& first = member.value(value_name(key))->bytes;
  auto details = line_of(first, "details");
  if (!details) return brief;  // It comes from an agent up to 0.3.0.
  const std::string_view checksum = take_until(',', &*details);
  auto packed = base64_decode(*details);
  if (!packed) return std::nullopt;
  for (size_t part = 1; checksum_of(*packed) != checksum; ++part) {
    const gossip::Value* const value = member.value(part_name(key, part));
    if (value == nullptr) return std::nullopt;
    *packed += value->bytes;
  }
  const auto bytes = inflated(*packed);
  const bool is_valid = bytes && decode_details(*bytes, &brief) &&
                        read_health_line(line_of(first, "health").value_or(""), &brief) && check_service(brief);
  return is_valid ? std::optional(std::move(brief)) : std::nullopt;
}

}  // namespace conclave::registry
