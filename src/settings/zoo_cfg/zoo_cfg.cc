#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/codec/utf8.h"
#include "settings/load.h"
#include "settings/properties.h"
#include "settings/server_line.h"
#include "settings/spelling/scalars.h"
#include "settings/zoo_cfg/zoo_keys.h"
#include "settings/zoo_cfg/zoo_values.h"

namespace conclave::settings {
namespace {

class ZooCfg {
 public:
  ZooCfg(const FileReader& read, const Form& form, Report* report) : read_(read), form_(form), report_(*report) {}

  bool read() {
    const auto text = read_text(read_, report_.file());
    if (!text) {
      report_.error({report_.file(), 0}, text.error().message);
      return false;
    }
    const std::vector<Property> properties = parse_properties(*text);
    warn_of_repetition(properties);
    read_tick(properties);
    for (const Property& property : properties) take(property);
    read_dynamic_file();
    read_myid();
    report_.note(properties);
    return true;
  }

 private:
  void warn_of_repetition(const std::vector<Property>& properties) {
    std::map<std::string_view, int> first_line;
    for (const Property& property : properties) {
      const auto [at, fresh] = first_line.emplace(without_prefix(property.key), property.line);
      if (!fresh) {
        report_.warn(report_.line_of(property),
                     fmt::format("{} is given a second time (first on line {}): the last value is used", property.key,
                                 at->second));
      }
    }
  }

  // Other values are counted in ticks, so the tick is read before them. What is wrong with it is told in its turn.
  void read_tick(const std::vector<Property>& properties) {
    const Setting& tick = *form_.table.find_zoo("tickTime");
    for (const Property& property : properties) {
      if (without_prefix(property.key) == tick.zoo_name) (void)set_from_text(tick, property.value, /*tick_ms=*/0);
    }
    tick_ms_ = std::get<Number>(tick.option).get();
  }

  bool is_read_later(std::string_view key) const {
    return std::ranges::any_of(form_.other_zoo_keys, [key](std::string_view other) {
      return other.ends_with('*') ? key.starts_with(other.substr(0, other.size() - 1)) : key == other;
    });
  }

  void take(const Property& property) {
    const SourceLine where = report_.line_of(property);
    const std::string_view key = without_prefix(property.key);
    if (take_server(key, property.value, where) || is_read_later(key)) return;
    if (key == "dynamicConfigFile") {
      dynamic_file_ = property.value;
      dynamic_where_ = where;
      return;
    }
    if (key == "clientPort" && property.value == "0") {  // ZooKeeper's word for none
      report_.warn(where, fmt::format("{}: the value 0 is ignored, as if the setting were absent", property.key));
      return;
    }
    constexpr std::string_view kOwnPrefix = "conclave.";
    const Setting* setting =
        key.starts_with(kOwnPrefix) ? form_.table.find(key.substr(kOwnPrefix.size())) : form_.table.find_zoo(key);
    if (setting != nullptr) {
      take_setting(*setting, property, where);
      return;
    }
    const ZooKeyAnswer answer = answer_zoo_key(key, property.value);
    switch (answer.verdict) {
      case ZooKeyVerdict::refused:
        report_.add({.where = where,
                     .reason = fmt::format("{}: {}", property.key, answer.reason),
                     .is_only_for_cells = key.starts_with("quorum.auth.")});
        break;
      case ZooKeyVerdict::ignored:
        report_.add({.severity = Problem::Severity::warning,
                     .where = where,
                     .reason = fmt::format("{} has no meaning here and is ignored: {}", property.key, answer.reason),
                     .is_only_for_cells = true});
        break;
      case ZooKeyVerdict::unknown:
        const std::string_view meant = zoo_key_like(key, form_.table);
        report_.warn(where, fmt::format("{} is ignored: {}{}{}", property.key, answer.reason,
                                        meant.empty() ? "" : "; the closest known name is ", meant));
        break;
    }
  }

  void take_setting(const Setting& setting, const Property& property, const SourceLine& where) {
    report_.note(setting.name, where, property.key);
    const std::string_view decoration = hint_on_decoration(property.value);
    if (!is_secret(setting) && is_text(setting) && setting.choices.empty() && !decoration.empty()) {
      report_.warn(where, fmt::format("{}: \"{}\" is used literally{}", property.key, property.value, decoration));
    }
    if (!is_utf8(property.value)) {
      report_.warn(where, fmt::format("{}: the value is not UTF-8 and is used as raw bytes: save the file as UTF-8",
                                      property.key));
    }
    if (without_prefix(property.key) != setting.zoo_name) {
      const auto stored = set_from_text(setting, property.value, tick_ms_);
      if (!stored) report_.error(where, fmt::format("{}: {}", property.key, stored.error().message));
      return;
    }
    const auto warning = set_from_zookeeper(setting, property.value, tick_ms_);
    if (!warning) {
      report_.error(where, fmt::format("{}: {}", property.key, warning.error().message));
    } else if (!warning->empty()) {
      report_.warn(where, fmt::format("{}: {}", property.key, *warning));
    }
  }

  // server.N, in the main file or in the dynamic one.
  bool take_server(std::string_view key, std::string_view value, const SourceLine& where) {
    constexpr std::string_view kServer = "server.";
    if (!key.starts_with(kServer)) return false;
    const auto id = parse_integer(key.substr(kServer.size()));
    if (!id) {
      report_.error(where, fmt::format("{}: the id of the server is not a number", key));
      return true;
    }
    auto member = parse_server_value(value);
    if (!member) {
      report_.error(where, fmt::format("{}: {}{}", key, member.error().message, hint_on_decoration(value)));
      return true;
    }
    member->id = *id;
    member->where = where;
    std::erase_if(form_.members,  // in properties the last of a key holds
                  [&](const MemberSetting& m) { return m.id == *id && m.where.file == where.file; });
    form_.members.push_back(*std::move(member));
    return true;
  }

  void read_dynamic_file() {
    if (dynamic_file_.empty()) return;
    const auto text = read_text(read_, dynamic_file_);
    if (!text) {
      report_.error(dynamic_where_, fmt::format("dynamicConfigFile: {} {}", dynamic_file_, text.error().message));
      return;
    }
    for (const Property& property : parse_properties(*text)) {
      const SourceLine where{dynamic_file_, property.line};
      const std::string_view key = without_prefix(property.key);
      if (key == "version" || take_server(key, property.value, where)) continue;
      const ZooKeyAnswer answer = answer_zoo_key(key, property.value);
      report_.warn(where, fmt::format("{} is ignored in dynamicConfigFile: {}", property.key,
                                      answer.verdict == ZooKeyVerdict::unknown ? "only server.N lines are allowed"
                                                                               : answer.reason));
    }
    if (form_.members.empty()) {
      report_.warn({dynamic_file_, 0}, "has no server.N line, so this replica runs as a single-replica cell");
    }
  }

  // The id of this replica. Needed as soon as there is a list of servers.
  void read_myid() {
    const std::string& directory = *std::get<std::string*>(form_.table.find("replica.data_directory")->option);
    if (directory.empty() || report_.given("replica.id")) return;
    const std::string path = directory + (directory.ends_with('/') ? "myid" : "/myid");
    const Number& own_id = std::get<Number>(form_.table.find("replica.id")->option);
    const auto text = read_text(read_, path);
    if (!text) {
      if (form_.members.size() <= 1) return;
      report_.error({path, 0},
                    fmt::format("{}; myid must contain this replica's ID (the N of server.N)", text.error().message));
    } else if (const auto id = parse_integer(std::string_view(*text).substr(0, text->find('\n'))); !id || *id < 0) {
      report_.error({path, 1}, fmt::format("\"{}\" is not a valid replica ID", trim(*text)));
    } else {
      own_id.set(*id);
      report_.note("replica.id", {path, 1}, "myid");
      return;
    }
    // Told once: a check of the members would complain that the id is missing.
    if (!form_.members.empty()) own_id.set(form_.members.front().id);
  }

  const FileReader& read_;
  const Form& form_;
  Report& report_;
  int64_t tick_ms_ = 0;
  std::string dynamic_file_;
  SourceLine dynamic_where_;
};

}  // namespace

bool read_zoo_cfg(const FileReader& read, const Form& form, Report* report) {
  return ZooCfg(read, form, report).read();
}

}  // namespace conclave::settings
