#include "server/tenants/file.h"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <cstdint>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>
#include <utility>

#include "base/codec/text.h"
#include "base/printing/printable.h"
#include "os/read_file.h"
#include "security/login/identities.h"
#include "server/literal_names.h"
#include "settings/load.h"
#include "settings/spelling/near.h"
#include "settings/toml_library.h"
#include "state/service/acl/acl_rules.h"
#include "state/tree/path.h"

namespace conclave::server {
namespace {

using tenants::Definition;
using tenants::Limits;

constexpr std::string_view kKeys[] = {
    "users", "subtrees", "key_prefixes", "operations_per_second", "bytes_per_second", "sessions", "watches", "bytes"};
constexpr std::pair<std::string_view, uint64_t Limits::*> kLimits[] = {
    {"operations_per_second", &Limits::operations_per_second},
    {"bytes_per_second", &Limits::bytes_per_second},
    {"sessions", &Limits::sessions},
    {"watches", &Limits::watches},
    {"bytes", &Limits::bytes}};
constexpr size_t kNameBytesMax = 63;

// Names go into labels of metrics as they are.
bool valid_name(std::string_view name) {
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
  return !name.empty() && name.size() <= kNameBytesMax && name.find_first_not_of(kLetters) == name.npos;
}

// As sockets spell it; empty: it is no IPv6 address.
std::string canonical_ipv6(const std::string& text) {
  in6_addr address{};
  std::array<char, INET6_ADDRSTRLEN> spelt{};
  if (inet_pton(AF_INET6, text.c_str(), &address) != 1) return {};
  return inet_ntop(AF_INET6, &address, spelt.data(), spelt.size());
}

// Empty: nothing.
std::string_view fault_of_user(std::string_view scheme, std::string_view id) {
  const auto colons = std::ranges::count(id, ':');
  if (scheme == "digest") {
    constexpr size_t kHashLetters = 28;  // SHA-1 in base64
    const bool hashed = colons == 1 && id.size() - id.find(':') - 1 == kHashLetters && id.ends_with('=');
    return hashed ? "" : "a digest user must be digest:NAME:HASH, as `conclave shell` shows it in an ACL";
  }
  if (scheme == tenants::kEtcdScheme && id == "root") return "the etcd user root is exempt from tenant limits";
  if (scheme == tenants::kEtcdScheme && !id.empty()) return {};
  const bool known = scheme == "sasl" || scheme == "x509" || scheme == "ip";
  if (known && !id.empty() && state::valid_acl_id(scheme, id)) return {};
  return "a user must be sasl:NAME, x509:SUBJECT, digest:NAME:HASH, ip:ADDRESS, ip:ADDRESS/BITS or etcd:NAME";
}

class TenantsFile {
 public:
  TenantsFile(std::string path, settings::Problems* problems) : path_(std::move(path)), problems_(*problems) {}

  std::vector<Definition> read(std::string_view text) {
    const auto parsed = settings::parse_toml(text);
    if (!parsed) {
      problems_.error({path_, parsed.error().line}, fmt::format("invalid TOML: {}", parsed.error().description));
      return {};
    }
    if (parsed->size() > kTenantsMax) {
      problems_.error({path_, 0},
                      fmt::format("the file defines more than {} tenants, which is the limit", kTenantsMax));
      return {};
    }
    std::vector<std::pair<std::string_view, const toml::node*>> tables;  // toml++ has them by name
    for (const auto& [name, node] : *parsed) tables.emplace_back(name.str(), &node);
    std::ranges::stable_sort(tables, {}, [](const auto& table) { return table.second->source().begin.line; });
    std::vector<Definition> definitions;
    for (const auto& [name, node] : tables) {
      if (!node->is_table()) {
        wrong(*node, fmt::format("the key {} is outside any tenant section: begin each tenant with a line [NAME]",
                                 printable(name)));
      } else if (!valid_name(name)) {
        wrong(*node, fmt::format("a tenant name must consist of up to {} letters, digits, - and _", kNameBytesMax));
      } else {
        definitions.push_back(take_tenant(name, *node->as_table()));
      }
    }
    if (tables.empty()) problems_.warn({path_, 0}, "the file defines no tenants, so no limits apply");
    return definitions;
  }

 private:
  settings::SourceLine line_of(const toml::node& node) const {
    return {path_, static_cast<int>(node.source().begin.line)};
  }
  void wrong(const toml::node& node, std::string reason) { problems_.error(line_of(node), std::move(reason)); }

  Definition take_tenant(std::string_view name, const toml::table& table) {
    const size_t errors_before = problems_.error_count();
    Definition tenant{.name = std::string(name)};
    for (const auto& [spelt, node] : table) {
      const std::string_view key = spelt.str();
      const auto* const limit = std::ranges::find_if(kLimits, [key](const auto& one) { return one.first == key; });
      if (limit != std::end(kLimits)) {
        tenant.limits.*limit->second = number(key, node);
      } else if (key == "users" || key == "subtrees" || key == "key_prefixes") {
        take_list(key, node, &tenant);
      } else {
        wrong(node, fmt::format("unknown tenant key {}{}", printable(key), settings::hint_on_name(key, kKeys)));
      }
    }
    if (problems_.error_count() > errors_before) return tenant;
    const bool has_data = !tenant.subtrees.empty() || !tenant.key_prefixes.empty();
    const bool has_only_keys = tenant.subtrees.empty() && std::ranges::all_of(tenant.users, [](const auto& user) {
                                 return user.scheme == tenants::kEtcdScheme;
                               });
    if (tenant.users.empty() && !has_data) {
      wrong(table, fmt::format("tenant {} has neither users nor subtrees nor key_prefixes", name));
    } else if (tenant.limits.bytes != 0 && !has_data) {
      wrong(*table.get("bytes"),
            "the tenant has a bytes limit but no subtrees or key_prefixes: storage is not counted by user");
    } else if (tenant.limits.sessions != 0 && has_only_keys) {
      problems_.warn(line_of(*table.get("sessions")),
                     "this limit has no effect, because etcd clients have no sessions");
    }
    return tenant;
  }

  uint64_t number(std::string_view key, const toml::node& node) {
    const bool is_size = key.starts_with("bytes");
    const auto value = settings::toml_integer(node, is_size ? std::optional(settings::kBytes) : std::nullopt);
    if (value && *value > 0 && std::cmp_less_equal(*value, tenants::Pace::kPerSecondMax)) {
      return static_cast<uint64_t>(*value);
    }
    wrong(node, fmt::format("{} must be a whole number from 1 to {}{}", key, tenants::Pace::kPerSecondMax,
                            !node.is_string() ? "; omit the setting for no limit"
                            : is_size         ? ", without quotes, or a size such as \"64MiB\""
                                              : ", without quotes or units"));
    return 0;
  }

  void take_list(std::string_view key, const toml::node& node, Definition* tenant) {
    const toml::array* const list = node.as_array();
    if (list == nullptr || (!list->empty() && !list->is_homogeneous(toml::node_type::string))) {
      return wrong(node, fmt::format("{} must be a list of strings: [\"...\", \"...\"]", key));
    }
    for (const toml::node& item : *list) {
      const std::string& text = item.as_string()->get();
      if (key == "users") {
        take_user(text, item, tenant);
      } else {
        key == "subtrees" ? take_subtree(text, item, tenant) : take_key_prefix(text, item, tenant);
      }
    }
  }

  // The text is not repeated: it may be a password that stands for a hash.
  void take_user(const std::string& text, const toml::node& item, Definition* tenant) {
    std::string_view id = text;
    const std::string_view scheme = take_until(':', &id);
    const std::string ipv6 = scheme == "ip" ? canonical_ipv6(std::string(id)) : "";
    const std::string_view fault = ipv6.empty() ? fault_of_user(scheme, id) : "";
    if (!fault.empty()) return wrong(item, std::string(fault));
    state::Identity user{std::string(scheme), ipv6.empty() ? std::string(id) : login::ip_id(ipv6)};
    if (const std::string_view doubt = doubt_about_user(scheme, id); !doubt.empty()) {
      problems_.warn(
          line_of(item),
          fmt::format("an entry in the users list of tenant {} probably matches no client; {}", tenant->name, doubt));
    }
    if (scheme == "ip") note_network(user.id, item, *tenant);
    if (is_first(user.scheme + ':' + user.id, item, *tenant)) tenant->users.push_back(std::move(user));
  }

  // A client belongs to the first tenant that matches, so a network within that of an earlier tenant gets no client.
  void note_network(std::string_view id, const toml::node& item, const Definition& tenant) {
    std::string_view suffix = id;
    const bool is_ipv6 = id.contains(':');
    std::array<uint8_t, sizeof(in6_addr)> address{};
    const std::string host(take_until('/', &suffix));
    if (inet_pton(is_ipv6 ? AF_INET6 : AF_INET, host.c_str(), address.data()) != 1) return;
    const int bits = parse_number<int>(suffix, 0, 128).value_or(is_ipv6 ? 128 : 32);
    const std::string digits = fmt::format("{:08b}", fmt::join(address, ""));
    const auto prefix = [&](int length) { return std::pair(is_ipv6, digits.substr(0, static_cast<size_t>(length))); };
    for (int length = 0; length <= bits; ++length) {
      const auto earlier = networks_.find(prefix(length));
      if (earlier == networks_.end() || earlier->second == tenant.name) continue;
      problems_.warn(line_of(item), fmt::format("ip:{} matches no client, because the earlier tenant {} covers those "
                                                "addresses: move {} before that tenant",
                                                id, earlier->second, tenant.name));
      break;
    }
    networks_.emplace(prefix(bits), tenant.name);
  }

  void take_subtree(const std::string& path, const toml::node& item, Definition* tenant) {
    if (!state::valid_path(path)) {
      return wrong(item, fmt::format("'{}' is not a valid path: it must begin with a slash and must not end with one",
                                     printable(path)));
    }
    if (path == "/ls" || path.starts_with("/ls/")) {
      problems_.warn(line_of(item), fmt::format("{}: write the path without the lock service's /ls/CELL prefix", path));
    }
    if (const std::string_view doubt = doubt_about_subtree(path); !doubt.empty()) {
      problems_.warn(line_of(item),
                     fmt::format("the subtree path '{}' probably matches no node; {}", printable(path), doubt));
    }
    if (is_first(path, item, *tenant)) tenant->subtrees.push_back(path);
  }

  void take_key_prefix(const std::string& prefix, const toml::node& item, Definition* tenant) {
    if (prefix.contains('\0')) return wrong(item, "a key prefix must not contain a NUL character");
    if (const std::string_view doubt = doubt_about_key_prefix(prefix); !doubt.empty()) {
      problems_.warn(line_of(item),
                     fmt::format("the key prefix '{}' probably matches no key; {}", printable(prefix), doubt));
    }
    if (is_first(fmt::format("the key prefix '{}'", prefix), item, *tenant)) tenant->key_prefixes.push_back(prefix);
  }

  bool is_first(const std::string& user_or_path, const toml::node& item, const Definition& tenant) {
    const auto [owner, is_new] = owners_.emplace(user_or_path, tenant.name);
    if (!is_new)
      wrong(item, fmt::format("{} is already assigned to tenant {}", printable(user_or_path), owner->second));
    return is_new;
  }

  const std::string path_;
  settings::Problems& problems_;
  std::map<std::string, std::string> owners_;
  std::map<std::pair<bool, std::string>, std::string> networks_;  // the tenant of each prefix: IPv6 or not, its bits
};

}  // namespace

std::vector<Definition> parse_tenants(std::string_view text, const std::string& path, settings::Problems* problems) {
  return TenantsFile(path, problems).read(text);
}

std::vector<Definition> read_tenants(const std::string& path, settings::Problems* problems, bool* is_blank) {
  const auto text = settings::read_text(os::read_whole_file, path);
  if (is_blank != nullptr) *is_blank = text && trimmed(*text, " \t\r\n").empty();
  if (text) return parse_tenants(*text, path, problems);
  problems->error({path, 0}, "the tenants file " + text.error().message);
  return {};
}

}  // namespace conclave::server
