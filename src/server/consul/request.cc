#include "server/consul/request.h"

#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"

namespace conclave::server::consul {

Result<> check_parameters(const http::Request& request, std::initializer_list<std::string_view> known) {
  // Every answer comes from the agent's own memory, which is what `stale` and `cached` ask for. Consul without ACLs
  // ignores tokens, too.
  constexpr std::string_view kAlways[] = {"", "dc", "pretty", "stale", "cached", "token", "wait"};
  for (const auto& [name, value] : request.parameters) {
    if (std::ranges::contains(kAlways, name) || std::ranges::contains(known, name)) continue;
    if (value.empty() && (name == "filter" || name == "near" || name == "ns" || name == "partition")) continue;
    return bad_request(fmt::format(
        "the parameter \"{}\" is not supported{}", registry::one_line(name, registry::kReasonBytesMax),
        name == "consistent" ? ": the registry is eventually consistent" : " by this call of the Conclave agent"));
  }
  return {};
}

std::string parameter(const http::Request& request, const std::string& name) {
  const auto found = request.query.find(name);
  return found == request.query.end() ? std::string() : found->second;
}

Result<bool> flag(const http::Request& request, const std::string& name) {
  if (!request.query.contains(name)) return false;
  const std::string value = lower_case(parameter(request, name));
  if (value.empty() || value == "1" || value == "t" || value == "true") return true;
  if (value == "0" || value == "f" || value == "false") return false;
  return bad_request(fmt::format("the parameter \"{}\" must be true or false", name));
}

std::optional<std::string> path_after(const http::Request& request, std::string_view prefix) {
  if (!request.path.starts_with(prefix)) return std::nullopt;
  return request.path.substr(prefix.size());
}

std::optional<Duration> parse_duration(std::string_view text) {
  constexpr std::pair<std::string_view, double> kUnits[] = {{"ns", 1e-3}, {"us", 1},  {"µs", 1},   {"ms", 1e3},
                                                            {"s", 1e6},   {"m", 6e7}, {"h", 3.6e9}};
  constexpr double kMicrosMax = 3.6e9 * 24 * 3650;
  if (text == "0") return Duration();
  double micros = 0;
  do {
    const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789."));
    text.remove_prefix(digits.size());
    const std::string_view unit = text.substr(0, text.find_first_of("0123456789."));
    text.remove_prefix(unit.size());
    const auto number = parse_number<double>(digits);
    const auto* found = std::ranges::find(kUnits, unit, &std::pair<std::string_view, double>::first);
    if (!number || found == std::end(kUnits)) return std::nullopt;
    micros += *number * found->second;
  } while (!text.empty());
  if (micros > kMicrosMax) return std::nullopt;
  return Duration::micros(static_cast<int64_t>(micros));
}

std::string_view status_text(registry::Status status) {
  constexpr std::string_view kTexts[] = {"passing", "warning", "critical"};
  return kTexts[std::to_underlying(status)];
}

std::optional<registry::Status> parse_status(std::string_view text) {
  using enum registry::Status;
  for (const registry::Status status : {passing, warning, critical}) {
    if (status_text(status) == text) return status;
  }
  return std::nullopt;
}

std::unexpected<Error> bad_request(std::string why) {
  return fail(ErrorKind::invalid_argument, std::move(why));
}

http::Response error_response(const Error& error) {
  const unsigned status = error.kind == ErrorKind::not_found        ? 404
                          : error.kind == ErrorKind::already_exists ? 409
                          : error.kind == ErrorKind::unsupported    ? 501
                          : error.kind == ErrorKind::unavailable    ? 503
                                                                    : 400;
  return {.status = status, .body = error.message + "\n"};
}

http::Response json_response(const http::Request& request, const Json& json) {
  const int indent = request.query.contains("pretty") ? 4 : -1;
  return {.type = "application/json", .body = json.dump(indent, ' ', false, Json::error_handler_t::replace) + "\n"};
}

}  // namespace conclave::server::consul
