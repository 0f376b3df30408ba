#include "admin/etcd/convert/conversion.h"

#include <algorithm>
#include <cstdlib>
#include <fmt/format.h>

#include "admin/etcd/convert/catalog.h"
#include "base/codec/text.h"
#include "base/codec/utf8.h"
#include "base/printing/json.h"
#include "base/printing/printable.h"
#include "server/configuration.h"
#include "settings/spelling/scalars.h"
#include "settings/spelling/units.h"

namespace conclave::cli::etcd_convert {

// --- etcd's values

std::string Conversion::peek(std::string_view name) const {
  const auto found = given_.find(name);
  return found == given_.end() || !found->second.obstacle.empty() ? std::string() : found->second.value;
}

std::string Conversion::text(std::string_view name, std::string_view otherwise) {
  std::string value = peek(name);
  if (value.empty()) return std::string(otherwise);
  if (used_.emplace(name).second && !is_utf8(value)) error(name, "the value is not UTF-8");
  return value;
}

// Accepts the spellings of Go and of YAML 1.1.
bool Conversion::boolean(std::string_view name, bool otherwise) {
  const std::string value = lower_case(text(name));
  if (std::set<std::string_view>{"true", "t", "1", "yes", "y", "on"}.contains(value)) return true;
  if (std::set<std::string_view>{"false", "f", "0", "no", "n", "off"}.contains(value)) return false;
  if (!value.empty()) error(name, fmt::format("'{}' is neither true nor false", value));
  return otherwise;
}

int64_t Conversion::number(std::string_view name, int64_t otherwise) {
  constexpr int64_t kMax = int64_t{1} << 52;  // Callers may multiply it by 1,000.
  std::string digits = text(name);
  if (digits.empty()) return otherwise;
  std::erase(digits, '_');
  char* end = nullptr;
  const int64_t value = std::strtoll(digits.c_str(), &end, 0);  // As in Go, 0x10 and 020 are 16.
  if (!digits.empty() && end == digits.data() + digits.size()) return std::clamp(value, -kMax, kMax);
  error(name, fmt::format("'{}' is not a whole number", peek(name)));
  return otherwise;
}

int64_t Conversion::duration_ms(std::string_view name) {
  const std::string value = text(name, "0");
  if (value == "0") return 0;
  const auto nanoseconds = parse_number<int64_t>(value, 0);
  if (nanoseconds && given_.find(name)->second.is_yaml) return std::max<int64_t>(*nanoseconds / 1'000'000, 1);
  return parse_duration_ms(name, value);
}

int64_t Conversion::parse_duration_ms(std::string_view name, std::string_view part) {
  const auto ms = settings::parse_quantity(part, settings::kMilliseconds);
  if (!ms) error(name, ms.error().message);
  return ms.value_or(0);
}

std::optional<Url> Conversion::parse_url(std::string_view name, std::string_view part) {
  if (auto url = wire::etcd::parse_url(part)) return url;
  error(name, part.contains('@')
                  ? "a URL must not contain a user or password"
                  : fmt::format("'{}' is not a URL of the form http://host:port or https://host:port", part));
  return std::nullopt;
}

std::vector<Url> Conversion::urls(std::string_view name, std::string_view otherwise) {
  std::vector<Url> all;
  for (const std::string& one : settings::parse_list(text(name, otherwise))) {
    if (one.starts_with("unix:") || one.starts_with("unixs:")) {
      warn(name, one + " is not converted: the cell has no Unix sockets");
    } else if (auto url = parse_url(name, one)) {
      all.push_back(*std::move(url));
    }
  }
  return all;
}

// --- reports

void Conversion::report(settings::Problem::Severity severity, std::string_view name, std::string_view why) {
  const auto found = given_.find(name);
  if (found == given_.end()) return problems_->add({severity, {}, fmt::format("{}: {}", name, why)});
  used_.emplace(name);
  problems_->add({severity, found->second.where, fmt::format("{}: {}", found->second.spelling, why)});
}

void Conversion::error(std::string_view name, std::string_view why) {
  report(settings::Problem::Severity::error, name, why);
}

void Conversion::warn(std::string_view name, std::string_view why) {
  report(settings::Problem::Severity::warning, name, why);
}

void Conversion::require_consent(std::string_view name, std::string_view why) {
  if (std::ranges::find(ignored_, name) != ignored_.end()) return warn(name, fmt::format("not converted: {}", why));
  error(name,
        fmt::format("cannot be converted: {}. To continue without it, {}{}", why,
                    is_for_server_ ? "set the environment variable CONCLAVE_ETCD_IGNORE=" : "add --ignore ", name));
}

void Conversion::report_unused() {
  for (const auto& [name, one] : given_) {
    if (used_.contains(name)) continue;
    const KnownSetting* const known = find_setting(name);
    if (!one.obstacle.empty()) {
      require_consent(name, one.obstacle);
    } else if (known == nullptr && is_for_server_ && lower_case(one.spelling).starts_with("etcd_")) {
      warn(name, "ignored, as in etcd 3.4 to 3.7, which has no such variable");  // Kubernetes sets ETCD_PORT, for one.
    } else if (known == nullptr) {
      require_consent(name, "etcd 3.4 to 3.7 has no such setting, and it may concern security");
    } else if (known->restricts_access) {
      require_consent(name, known->why_unused);
    } else if (!is_flag_only(name) || !is_switch(name) || boolean(name)) {  // A TLS switch that is off loses nothing.
      warn(name, fmt::format("not converted: {}", known->why_unused));
    }
  }
}

// --- the result

std::string& Conversion::section(std::string_view name) {
  const auto found = std::ranges::find_if(sections_, [&](const auto& one) { return one.first == name; });
  return found == sections_.end() ? sections_.emplace_back(name, "").second : found->second;
}

void Conversion::set_toml(std::string_view key, std::string_view value) {
  std::string& lines = section(take_until('.', &key));
  lines += fmt::format("{} = {}\n", key, value);
}

// A JSON string is also a TOML string.
void Conversion::set_text(std::string_view key, std::string_view value) {
  set_toml(key, json_string(value));
}

void Conversion::set_in_range(std::string_view key, int64_t value, std::string_view name) {
  if (value < 0) return error(name, "the value must not be negative");
  server::Configuration defaults;
  const settings::Table table = table_of(defaults);
  const int64_t nearest = std::clamp(value, table.find(key)->min, table.find(key)->max);
  if (nearest != value)
    warn(name, fmt::format("{} is outside the range of {}, which is set to {}", value, key, nearest));
  set_number(key, nearest);
}

void Conversion::set_path(std::string_view key, const std::string& path, std::string_view name) {
  if (path.empty()) return;
  if (!path.starts_with('/') && !is_for_server_)
    warn(name, fmt::format("the path is relative to etcd's working directory: check {}", key));
  set_text(key, path);
}

void Conversion::add_member(int64_t id, std::string_view name, const env::Address& peer, bool is_voter) {
  section("cell") += fmt::format("\n[[cell.members]]  # {}\nid = {}\npeer = {}\n", printable(name), id,
                                 json_string(env::to_string(peer)));
  if (!is_voter) section("cell") += "voter = false\n";
}

std::string Conversion::toml() const {
  std::string all;
  for (const auto& [name, lines] : sections_) all += fmt::format("\n[{}]\n{}", name, lines);
  return all;
}

}  // namespace conclave::cli::etcd_convert
