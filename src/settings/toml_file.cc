#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "settings/load.h"
#include "settings/server_line.h"
#include "settings/spelling/near.h"
#include "settings/toml_library.h"

namespace conclave::settings {
namespace {

class TomlFile {
 public:
  TomlFile(const Form& form, Report* report) : form_(form), report_(*report) {}

  bool read(const FileReader& read) {
    const auto text = read_text(read, report_.file());
    if (!text) {
      report_.error({report_.file(), 0}, text.error().message);
      return false;
    }
    const auto parsed = parse_toml(*text);
    if (!parsed) {
      const std::string_view why = parsed.error().description;
      const std::string_view cure =
          why.contains("redefine")           ? ": a section may appear only once, with all its settings below it"
          : why.contains("utf-8")            ? ": save the file as UTF-8"
          : report_.file().ends_with(".cfg") ? ": use --zoo-cfg for a ZooKeeper configuration file"
                                             : "";
      report_.error({report_.file(), parsed.error().line}, fmt::format("not TOML: {}{}", why, cure));
      return false;
    }
    for (const auto& [section, value] : *parsed) take_section(section.str(), value);
    return true;
  }

 private:
  SourceLine line_of(const toml::node& node) const {
    return {report_.file(), static_cast<int>(node.source().begin.line)};
  }

  void take_section(std::string_view section, const toml::node& value) {
    const std::vector<std::string_view> sections = form_.table.sections();
    if (std::ranges::find(sections, section) == sections.end()) {
      report_.error(line_of(value),
                    fmt::format("there is no section [{}]{}", section, hint_on_name(section, sections)));
      return;
    }
    const toml::table* table = value.as_table();
    if (table == nullptr) {
      report_.error(line_of(value), fmt::format("{} is a section: write [{}]", section, section));
      return;
    }
    for (const auto& [key, node] : *table) {
      const std::string name = fmt::format("{}.{}", section, key.str());
      if (name == "cell.members") {
        take_members(node);
      } else {
        take_setting(name, node);
      }
    }
  }

  void take_setting(const std::string& name, const toml::node& node) {
    const SourceLine where = line_of(node);
    const Setting* setting = form_.table.find(name);
    const std::string_view section = std::string_view(name).substr(0, name.find('.'));
    if (node.is_table() && name.substr(section.size() + 1) == section) {
      report_.error(where, fmt::format("in section [{0}], write settings without the prefix \"{0}.\"", section));
      return;
    }
    if (setting == nullptr) {
      const std::string_view meant = form_.table.like(name);
      report_.error(where, fmt::format("there is no setting {}{}{}", name,
                                       meant.empty() ? "" : "; the closest known name is ", meant));
      return;
    }
    report_.note(name, where, name);
    const Result<> stored = store(*setting, node);
    if (!stored) report_.error(name, stored.error().message);
  }

  static Result<> store(const Setting& setting, const toml::node& node) {
    const auto wrong_type = [&] {
      const bool is_list = std::holds_alternative<std::vector<std::string>*>(setting.option);
      const std::string_view type = is_list ? "list of strings" : is_text(setting) ? "string" : type_of(setting);
      return fail(ErrorKind::invalid_argument,
                  fmt::format("must be {} {}{}", std::holds_alternative<Number>(setting.option) ? "an" : "a", type,
                              node.is_string() && !is_list ? ": write the value without quotes" : ""));
    };
    if (std::holds_alternative<Number>(setting.option)) {
      if (const auto* text = node.as_string(); text != nullptr && has_unit(setting, text->get())) {
        return set_from_text(setting, text->get(), /*tick_ms=*/1);
      }
      const auto integer = toml_integer(node);
      return integer ? set_integer(setting, *integer) : Result<>(wrong_type());
    }
    if (const auto* option = std::get_if<bool*>(&setting.option)) {
      const auto* boolean = node.as_boolean();
      if (!boolean) return wrong_type();
      **option = boolean->get();
      return {};
    }
    if (is_text(setting)) {
      const auto* text = node.as_string();
      return text ? set_text(setting, text->get()) : Result<>(wrong_type());
    }
    auto list = toml_strings(node);
    if (!list) return wrong_type();
    *std::get<std::vector<std::string>*>(setting.option) = *std::move(list);
    return {};
  }

  void take_members(const toml::node& node) {
    const toml::array* array = node.as_array();
    if (array == nullptr) {
      report_.error(line_of(node), "cell.members must be a list of tables: write [[cell.members]]");
      return;
    }
    for (const toml::node& item : *array) {
      const toml::table* table = item.as_table();
      if (table == nullptr) {
        report_.error(line_of(item),
                      "each member must be a TOML table (keys: id, peer, client, chubby, voter, witness)");
      } else {
        take_member(*table);
      }
    }
  }

  void take_member(const toml::table& table) {
    MemberSetting member;
    member.where = line_of(table);
    bool has_id = false;
    for (const auto& [key, node] : table) {
      const SourceLine where = line_of(node);
      if (key == "id" && node.is_integer()) {
        member.id = node.as_integer()->get();
        has_id = true;
      } else if (key == "voter" && node.is_boolean()) {
        member.voter = node.as_boolean()->get();
      } else if (key == "witness" && node.is_boolean()) {
        member.witness = node.as_boolean()->get();
      } else if (key == "client" && node.is_string()) {
        member.client_address = take_address("client", node);
        member.client_listed = member.client_address.has_value();
      } else if (key == "chubby" && node.is_string()) {
        member.chubby_address = take_address("chubby", node);
        member.chubby_where = where;
      } else if (key == "peer" && node.is_string()) {
        if (auto address = take_address("peer", node)) member.peer_addresses.push_back(*std::move(address));
      } else if (key == "peer" && node.is_array()) {
        for (const toml::node& item : *node.as_array()) {
          if (auto address = take_address("peer", item)) member.peer_addresses.push_back(*std::move(address));
        }
      } else if (key == "id" || key == "voter" || key == "witness" || key == "client" || key == "chubby" ||
                 key == "peer") {
        report_.error(where, fmt::format("cell.members: {} has the wrong type{}", key.str(),
                                         node.is_string() ? ": write the value without quotes" : ""));
      } else {
        constexpr std::string_view kKeys[] = {"id", "peer", "client", "chubby", "voter", "witness"};
        report_.error(where, fmt::format("cell.members: unknown key {}{}", key.str(), hint_on_name(key.str(), kKeys)));
      }
    }
    if (!table.contains("id")) report_.error(member.where, "cell.members: a member lacks the required key `id`");
    if (!table.contains("peer"))
      report_.error(member.where,
                    "cell.members: a member lacks the required key `peer` (its address for other replicas)");
    if (has_id) form_.members.push_back(std::move(member));
  }

  std::optional<env::Address> take_address(std::string_view key, const toml::node& node) {
    const auto* text = node.as_string();
    const auto address =
        text ? parse_address(text->get()) : Result<env::Address>(fail(ErrorKind::invalid_argument, "must be a string"));
    if (address) return *address;
    report_.error(line_of(node), fmt::format("cell.members: {}: {}", key, address.error().message));
    return std::nullopt;
  }

  const Form& form_;
  Report& report_;
};

}  // namespace

bool read_toml(const FileReader& read, const Form& form, Report* report) {
  return TomlFile(form, report).read(read);
}

}  // namespace conclave::settings
