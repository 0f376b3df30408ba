#include "server/registry/services_file.h"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "registry/details.h"
#include "server/consul/addresses.h"
#include "settings/server_line.h"
#include "settings/spelling/near.h"
#include "settings/toml_library.h"

namespace conclave::server {
namespace {

using registry::CheckSpec;
using registry::ServiceSpec;

constexpr std::string_view kServiceKeys[] = {"name", "id", "port", "address", "tags", "meta", "check"};
constexpr std::string_view kCheckKeys[] = {"tcp", "http", "command", "ttl_ms", "every_ms", "timeout_ms", "failures"};
constexpr int64_t kPauseMsMin = 100, kPauseMsMax = 86'400'000;
constexpr int64_t kFailuresMax = 100;

class ServicesFile {
 public:
  ServicesFile(std::string path, settings::Problems* problems) : path_(std::move(path)), problems_(*problems) {}

  std::vector<ServiceSpec> read(std::string_view text) {
    const auto parsed = settings::parse_toml(text);
    if (!parsed) {
      problems_.error({path_, parsed.error().line}, fmt::format("invalid TOML: {}", parsed.error().description));
      return {};
    }
    for (const auto& [key, node] : *parsed) {
      if (key.str() == "service") {
        for_tables("service", node, [this](const toml::table& table) { take_service(table); });
      } else {
        constexpr std::string_view kNames[] = {"service"};
        wrong(node, fmt::format("unknown key {}{}", key.str(), settings::hint_on_name(key.str(), kNames)));
      }
    }
    if (services_.size() > registry::kServicesMax) {
      problems_.error({path_, 0}, fmt::format("the file defines more than {} services, which is the limit",
                                              registry::kServicesMax));
    }
    return std::move(services_);
  }

 private:
  void wrong(const toml::node& node, std::string reason) {
    problems_.error({path_, static_cast<int>(node.source().begin.line)}, std::move(reason));
  }

  template <class Function>
  void for_tables(std::string_view name, const toml::node& node, const Function& function) {
    const toml::array* array = node.as_array();
    if (array == nullptr || (!array->empty() && !array->is_homogeneous(toml::node_type::table))) {
      return wrong(node, fmt::format("{} must be a list of tables: write [[{}]]", name, name));
    }
    for (const toml::node& item : *array) function(*item.as_table());
  }

  // Nothing: it is wrong, and that has been said.
  std::optional<std::string> text(std::string_view key, const toml::node& node) {
    if (const auto* value = node.as_string()) return value->get();
    wrong(node, fmt::format("{} must be a string: write it in quotes", key));
    return std::nullopt;
  }
  std::optional<std::vector<std::string>> texts(std::string_view key, const toml::node& node) {
    auto strings = settings::toml_strings(node);
    if (!strings) wrong(node, fmt::format("{} must be a list of strings: [\"...\", \"...\"]", key));
    return strings;
  }
  std::optional<int64_t> number(std::string_view key, const toml::node& node, int64_t min, int64_t max) {
    const bool is_time = key.ends_with("_ms");
    const auto value = settings::toml_integer(node, is_time ? std::optional(settings::kMilliseconds) : std::nullopt);
    if (value && *value >= min && *value <= max) return value;
    wrong(node, fmt::format("{} must be a whole number from {} to {}{}", key, min, max,
                            !node.is_string() ? ""
                            : is_time         ? ", without quotes, or a duration such as \"5s\""
                                              : ", without quotes"));
    return std::nullopt;
  }

  void take_service(const toml::table& table) {
    ServiceSpec service;
    for (const auto& [name, node] : table) {
      const std::string_view key = name.str();
      if (key == "name") {
        service.name = text(key, node).value_or("");
        const auto good = registry::check_name(service.name, registry::kServiceNameMax);
        if (!good && node.is_string()) wrong(node, good.error().message);
      } else if (key == "id") {
        service.id = text(key, node).value_or("");
        const auto good = registry::check_name(service.id, registry::kServiceKeyMax);
        if (!good && node.is_string()) wrong(node, good.error().message);
      } else if (key == "port") {
        service.port = static_cast<uint16_t>(number(key, node, 1, 65'535).value_or(0));
      } else if (key == "tags") {
        service.tags = texts(key, node).value_or(std::vector<std::string>());
      } else if (key == "address") {
        service.address = text(key, node).value_or("");
        if (const auto good = check_service_ip(service.address); !good) wrong(node, good.error().message);
      } else if (key == "meta") {
        take_meta(node, &service);
      } else if (key == "check") {
        for_tables("service.check", node, [&](const toml::table& check) { take_check(check, &service); });
      } else {
        wrong(node, fmt::format("unknown service key {}{}", key, settings::hint_on_name(key, kServiceKeys)));
      }
    }
    if (!table.contains("name")) return wrong(table, "the name of the service is missing");
    const std::string name = service.service().key();
    if (!service.id.empty() && name.size() > registry::kServiceKeyMax) {
      wrong(table, fmt::format("{}: the service's name and id are longer than {} characters together", name,
                               registry::kServiceKeyMax - 1));
    }
    if (std::ranges::any_of(services_, [&](const ServiceSpec& other) { return other.service().key() == name; })) {
      return wrong(table, fmt::format("two services are named {}: give each a unique id", name));
    }
    if (registry::check_name(service.name, registry::kServiceNameMax)) {
      if (const auto good = registry::check_details(service.service()); !good) wrong(table, good.error().message);
    }
    services_.push_back(std::move(service));
  }

  void take_meta(const toml::node& node, ServiceSpec* service) {
    if (!node.is_table()) return wrong(node, "meta must be a table of strings: { version = \"2\" }");
    for (const auto& [key, value] : *node.as_table()) {
      service->meta[std::string(key.str())] = text(key.str(), value).value_or("");
    }
  }

  void take_check(const toml::table& table, ServiceSpec* service) {
    CheckSpec check;
    size_t kinds = 0;
    for (const auto& [name, node] : table) {
      const std::string_view key = name.str();
      if (key == "tcp" || key == "http" || key == "command" || key == "ttl_ms") {
        ++kinds;
        take_kind(key, node, &check);
      } else if (key == "every_ms") {
        check.every = Duration::millis(number(key, node, kPauseMsMin, kPauseMsMax).value_or(kPauseMsMin));
      } else if (key == "timeout_ms") {
        check.patience = Duration::millis(number(key, node, 1, kPauseMsMax).value_or(1));
      } else if (key == "failures") {
        check.failures = static_cast<uint32_t>(number(key, node, 1, kFailuresMax).value_or(1));
      } else {
        wrong(node, fmt::format("unknown check key {}{}", key, settings::hint_on_name(key, kCheckKeys)));
      }
    }
    if (kinds != 1) wrong(table, "a health check needs exactly one of tcp, http, command and ttl_ms");
    service->checks.push_back(std::move(check));
  }

  void take_kind(std::string_view key, const toml::node& node, CheckSpec* check) {
    if (key == "ttl_ms") {
      check->what = registry::TtlCheck{};
      check->every = Duration::millis(number(key, node, kPauseMsMin, kPauseMsMax).value_or(kPauseMsMin));
    } else if (key == "command") {
      registry::CommandCheck command{.arguments = texts(key, node).value_or(std::vector<std::string>{"?"})};
      if (command.arguments.empty()) wrong(node, "command: no program is specified for the health check");
      check->what = std::move(command);
    } else if (const auto value = text(key, node)) {
      key == "tcp" ? take_tcp(*value, node, check) : take_http(*value, node, check);
    }
  }

  void take_tcp(const std::string& value, const toml::node& node, CheckSpec* check) {
    const auto address = settings::parse_address(value);
    if (!address) return wrong(node, fmt::format("tcp: {}", address.error().message));
    check->what = registry::TcpCheck{.address = *address};
  }

  void take_http(std::string_view value, const toml::node& node, CheckSpec* check) {
    const auto target = parse_check_url(value);
    if (!target) return wrong(node, fmt::format("http: {}", target.error().message));
    check->what = *target;
  }

  const std::string path_;
  settings::Problems& problems_;
  std::vector<ServiceSpec> services_;
};

}  // namespace

std::vector<ServiceSpec> parse_services(std::string_view text, const std::string& path, settings::Problems* problems) {
  return ServicesFile(path, problems).read(text);
}

}  // namespace conclave::server
