#include "server/consul/definition.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <utility>
#include <variant>
#include <vector>

#include "base/codec/text.h"
#include "server/consul/addresses.h"
#include "settings/server_line.h"

namespace conclave::server::consul {
namespace {

constexpr Duration kPeriodMin = Duration::millis(100);
constexpr Duration kDefaultTimeout = Duration::seconds(10);  // This and the next one are Consul's.
constexpr Duration kDeregisterMin = Duration::seconds(60);
constexpr int64_t kFailuresLimit = 100;

// Json::empty() is false for every string.
bool is_empty_string(const Json& value) {
  return value.is_string() && value.get_ref<const std::string&>().empty();
}

bool is_unset(const Json& value) {
  if (value.is_object()) return std::ranges::all_of(value, is_unset);
  return value.empty() || value == false || value == 0 || is_empty_string(value);
}

// The fields of one JSON object. Each is taken once. After an error, the functions return default values, and finish()
// reports the first error.
class Fields {
 public:
  explicit Fields(const Json& object) {
    if (!object.is_object()) {
      refuse("expected a JSON object");
      return;
    }
    for (const auto& [name, value] : object.items()) {
      if (value.is_null()) continue;
      if (!fields_.try_emplace(normal(name), name, &value).second) refuse(fmt::format("{} is given twice", name));
    }
  }

  void refuse(std::string_view why) {
    if (first_) first_ = bad_request(registry::one_line(why, registry::kTextBytesMax));
  }
  // Returns null if the object lacks the field.
  const Json* take(std::string_view name) {
    const auto node = fields_.extract(normal(name));
    return node.empty() ? nullptr : node.mapped().second;
  }
  std::string text(std::string_view name) {
    const Json* const value = take(name);
    if (value != nullptr && value->is_string()) return *value;
    if (value != nullptr) refuse(fmt::format("{} must be a string", name));
    return {};
  }
  int64_t number(std::string_view name, int64_t max) {
    const Json* const value = take(name);
    if (value == nullptr) return 0;
    if (value->is_number_unsigned() && value->get<uint64_t>() <= static_cast<uint64_t>(max)) return *value;
    refuse(fmt::format("{} must be a whole number from 0 to {}", name, max));
    return 0;
  }
  // A number counts nanoseconds.
  Duration duration(std::string_view name) {
    const Json* const value = take(name);
    if (value == nullptr || is_empty_string(*value)) return {};
    const auto parsed = parse_duration(value->is_string() ? value->get<std::string>() : value->dump() + "ns");
    if (!parsed) refuse(fmt::format("{} must be a duration such as \"10s\"", name));
    return parsed.value_or(Duration());
  }
  Result<> finish() {
    for (const auto& [key, field] : fields_) {
      if (!is_unset(*field.second))
        refuse(fmt::format("the field {} is not supported by the Conclave agent", field.first));
    }
    return first_;
  }

 private:
  static std::string normal(std::string_view name) {
    std::string out = lower_case(name);
    std::erase(out, '_');
    return out;
  }

  std::map<std::string, std::pair<std::string, const Json*>> fields_;
  Result<> first_;
};

void read_kind(Fields& fields, registry::CheckSpec* check) {
  for (const char* name : {"Args", "ScriptArgs", "Script"}) {
    if (const Json* const command = fields.take(name); command != nullptr && !is_unset(*command)) {
      fields.refuse("command checks cannot be registered over HTTP: define them in the services file");
    }
  }
  const Duration ttl = fields.duration("TTL");
  const Duration interval = fields.duration("Interval");
  const std::string http = fields.text("HTTP");
  const std::string tcp = fields.text("TCP");
  check->every = ttl > Duration() ? ttl : interval;
  if (!http.empty()) {
    const auto target = parse_check_url(http);
    target ? void(check->what = *target) : fields.refuse(fmt::format("HTTP: {}", target.error().message));
  } else if (!tcp.empty()) {
    const auto address =
        settings::parse_address(tcp.starts_with(':') && !tcp.starts_with("::") ? "localhost" + tcp : tcp);
    address ? void(check->what = registry::TcpCheck{.address = *address})
            : fields.refuse(fmt::format("TCP: {}", address.error().message));
  } else {
    check->what = registry::TtlCheck{};
  }
  const bool is_probe = http.empty() != tcp.empty() && interval > Duration() && ttl == Duration();
  const bool is_ttl = http.empty() && tcp.empty() && interval == Duration() && ttl > Duration();
  if (!is_probe && !is_ttl) {
    fields.refuse("a check needs either TTL, or Interval and one of HTTP and TCP; other kinds are not supported");
  }
  if (check->every < kPeriodMin) fields.refuse(fmt::format("TTL and Interval must be at least {}ms", kPeriodMin.ms()));
}

registry::CheckSpec read_check(Fields& fields) {
  registry::CheckSpec check{.id = fields.text("CheckID"), .name = fields.text("Name"), .notes = fields.text("Notes")};
  check.notes = registry::one_line(check.notes, check.notes.size());
  if (const std::string id = fields.text("ID"); check.id.empty()) check.id = id;
  read_kind(fields, &check);
  const Duration timeout = fields.duration("Timeout");
  check.patience = timeout > Duration() ? timeout : kDefaultTimeout;
  check.failures = static_cast<uint32_t>(std::max<int64_t>(fields.number("FailuresBeforeCritical", kFailuresLimit), 1));
  const std::string status = fields.text("Status");
  check.initial = status.empty() ? registry::Status::critical : parse_status(status);
  if (!check.initial) fields.refuse("Status must be passing, warning or critical");
  const Duration after = fields.duration("DeregisterCriticalServiceAfter");
  check.deregister_after = after > Duration() ? std::max(after, kDeregisterMin) : Duration();
  // These are accepted with the values that describe what the agent does anyway.
  if (const std::string method = fields.text("Method"); !method.empty() && method != "GET") {
    fields.refuse("Method: only GET is supported");
  }
  fields.number("SuccessBeforePassing", 1);
  fields.take("TLSSkipVerify");  // It has no effect on an http:// URL.
  fields.take("DisableRedirects");
  return check;
}

void read_checks(Fields& fields, registry::ServiceSpec* spec) {
  std::vector<const Json*> objects;
  if (const Json* const one = fields.take("Check"); one != nullptr && !is_unset(*one)) objects.push_back(one);
  if (const Json* const list = fields.take("Checks"); list != nullptr) {
    if (!list->is_array()) return fields.refuse("Checks must be a list");
    for (const Json& one : *list) objects.push_back(&one);
  }
  if (objects.size() > registry::kChecksMax) {
    return fields.refuse(fmt::format("a service can have at most {} checks", registry::kChecksMax));
  }
  for (const Json* object : objects) {
    Fields check(*object);
    spec->checks.push_back(read_check(check));
    if (const auto read = check.finish(); !read) fields.refuse(fmt::format("invalid check: {}", read.error().message));
  }
  const registry::Service service = spec->service();
  for (size_t i = 0; i < spec->checks.size(); ++i) spec->checks[i].id = service.check_id(i);
}

void read_labels(Fields& fields, registry::ServiceSpec* spec) {
  const auto has_strings = [](const Json& json) { return std::ranges::all_of(json, &Json::is_string); };
  if (const Json* const tags = fields.take("Tags")) {
    tags->is_array() && has_strings(*tags) ? void(tags->get_to(spec->tags))
                                           : fields.refuse("Tags must be a list of strings");
  }
  if (const Json* const meta = fields.take("Meta")) {
    meta->is_object() && has_strings(*meta) ? void(meta->get_to(spec->meta))
                                            : fields.refuse("Meta must be an object whose values are strings");
  }
  if (const Json* const given = fields.take("Weights"); given != nullptr && !is_unset(*given)) {
    Fields weights(*given);
    const bool is_default = weights.number("Passing", 1) == 1 && weights.number("Warning", 1) == 1;
    if (!is_default || !weights.finish()) fields.refuse("Weights other than 1 are not supported");
  }
}

Json write_check(const registry::CheckSpec& check) {
  const auto text = [](Duration duration) { return fmt::format("{}us", duration.us); };
  Json json{{"CheckID", check.id},
            {"Name", check.name},
            {"Notes", check.notes},
            {"Status", status_text(check.initial.value_or(registry::Status::critical))},
            {check.is_ttl() ? "TTL" : "Interval", text(check.every)},
            {"Timeout", text(check.patience)},
            {"FailuresBeforeCritical", check.failures},
            {"DeregisterCriticalServiceAfter", text(check.deregister_after)}};
  if (const auto* tcp = std::get_if<registry::TcpCheck>(&check.what)) json["TCP"] = env::to_string(tcp->address);
  if (const auto* http = std::get_if<registry::HttpCheck>(&check.what)) {
    json["HTTP"] = fmt::format("http://{}{}", env::to_string(http->address), http->target);
  }
  return json;
}

}  // namespace

Result<Json> parse_json(std::string_view text) {
  constexpr int kDepthMax = 16;
  bool is_too_deep = false;
  const auto limit_depth = [&](int depth, Json::parse_event_t /*event*/, Json& /*parsed*/) {
    is_too_deep |= depth > kDepthMax;
    return !is_too_deep;
  };
  Json json = Json::parse(text, limit_depth, /*allow_exceptions=*/false);
  if (is_too_deep) return bad_request("the JSON is nested too deeply");
  if (json.is_discarded()) return bad_request("the text is not valid JSON");
  return json;
}

Result<registry::ServiceSpec> read_service(const Json& json) {
  Fields fields(json);
  registry::ServiceSpec spec;
  const std::string name = fields.text("Name");
  if (name.empty()) fields.refuse("the service's Name is missing");
  spec.name = lower_case(name);
  if (name != spec.name) spec.given_name = name;
  spec.given_id = fields.text("ID");
  if (spec.given_id.empty()) spec.given_id = name;
  spec.port = static_cast<uint16_t>(fields.number("Port", UINT16_MAX));
  spec.address = fields.text("Address");
  if (const auto valid = check_service_ip(spec.address); !valid) fields.refuse(valid.error().message);
  fields.take("EnableTagOverride");  // It concerns writes to the catalog, which the agent does not accept.
  read_labels(fields, &spec);
  read_checks(fields, &spec);
  if (auto read = fields.finish(); !read) return std::unexpected(std::move(read.error()));
  return spec;
}

Json write_service(const registry::ServiceSpec& spec) {
  Json checks = Json::array();
  for (const registry::CheckSpec& check : spec.checks) checks.push_back(write_check(check));
  return {{"Name", spec.given_name.empty() ? spec.name : spec.given_name},
          {"ID", spec.given_id},
          {"Port", spec.port},
          {"Address", spec.address},
          {"Tags", spec.tags},
          {"Meta", spec.meta},
          {"Checks", std::move(checks)}};
}

Result<AddedCheck> read_added_check(const Json& json) {
  Fields fields(json);
  AddedCheck added{.service_id = fields.text("ServiceID"), .check = read_check(fields)};
  if (added.check.name.empty()) fields.refuse("the check's Name is missing");
  if (added.check.id.empty()) added.check.id = added.check.name;
  if (added.service_id.empty()) fields.refuse("checks of a whole machine are not supported: give a ServiceID");
  if (auto read = fields.finish(); !read) return std::unexpected(std::move(read.error()));
  return added;
}

Result<registry::CheckResult> read_check_update(const Json& json) {
  Fields fields(json);
  const auto status = parse_status(fields.text("Status"));
  std::string output = fields.text("Output");
  if (auto read = fields.finish(); !read) return std::unexpected(std::move(read.error()));
  if (!status) return bad_request("Status must be passing, warning or critical");
  return registry::CheckResult{.status = *status, .output = std::move(output)};
}

}  // namespace conclave::server::consul
