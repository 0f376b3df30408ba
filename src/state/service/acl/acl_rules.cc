#include "state/service/acl/acl_rules.h"

#include <algorithm>
#include <tuple>

#include "absl/container/flat_hash_set.h"
#include "base/codec/text.h"
#include "state/service/acl/acl_index.h"
#include "state/service/acl/ip_range.h"
#include "state/tree/path.h"

namespace conclave::state {
namespace {

// "user:hash". ZooKeeper splits at every colon and forgets empty parts at the end, so "user:" is one part.
bool valid_digest_id(std::string_view id) {
  while (id.ends_with(':')) id.remove_suffix(1);
  return std::count(id.begin(), id.end(), ':') == 1;
}

// KerberosName of ZooKeeper: a name without @ is any text, one with it is NAME@REALM or NAME/HOST@REALM.
bool valid_sasl_id(std::string_view id) {
  const size_t at = id.find('@');
  if (at == std::string_view::npos) return true;
  return id.find_first_of("@/", at + 1) == std::string_view::npos && std::ranges::count(id.substr(0, at), '/') <= 1;
}

// A certificate's subject: parts with commas, semicolons or plus signs between, each a type, = and a value, in which
// those signs stand behind a backslash or in quotes.
bool valid_x509_id(std::string_view id) {
  const auto is_part_of_type = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.';
  };
  while (true) {
    id.remove_prefix(std::min(id.find_first_not_of(' '), id.size()));
    const size_t equals = id.find('=');
    if (equals == std::string_view::npos || equals == 0) return false;
    if (!std::ranges::all_of(id.substr(0, equals), is_part_of_type)) return false;
    size_t i = equals + 1;
    bool quoted = false;
    for (; i < id.size() && (quoted || !std::string_view(",;+").contains(id[i])); ++i) {
      if (id[i] == '"') quoted = !quoted;
      if (id[i] != '\\') continue;
      ++i;
      if (i == id.size()) return false;
    }
    if (quoted) return false;
    if (i == id.size()) return true;
    id.remove_prefix(i + 1);
  }
}

// The maximum length of a list after `auth` has been expanded to the identities of the client.
constexpr size_t kExpandedEntriesMax = 250'000;

// Is one of `who` the principal (scheme, id)?
bool names(std::string_view scheme, std::string_view id, const Identities& who) {
  if (scheme == "world") return id == "anyone";
  return std::ranges::any_of(who, [&](const Identity& identity) {
    if (identity.scheme != scheme) return false;
    if (scheme == "sasl" && identity.id == "super") return true;  // SASLAuthenticationProvider.matches
    return scheme == "ip" ? ip_matches(identity.id, id) : identity.id == id;
  });
}

bool file_names(std::string_view file, const Identities& who) {
  while (!file.empty()) {
    const std::string_view line = trimmed(take_line(&file));
    const size_t colon = line.find(':');
    if (line.starts_with('#') || colon == std::string_view::npos) continue;
    const std::string_view scheme = line.substr(0, colon);
    if (scheme != kAclFileScheme && names(scheme, line.substr(colon + 1), who)) return true;
  }
  return false;
}

// The name of a file in the directory: one component of a path.
bool valid_acl_file_name(std::string_view id) {
  return !id.empty() && id.find('/') == std::string_view::npos && valid_path(std::string("/").append(id));
}

// The identities that `auth` expands to: an address proves nobody, and `super` is no scheme that a list may name.
bool proves_somebody(const Identity& identity) {
  return identity.scheme == "digest" || identity.scheme == "sasl" || identity.scheme == "x509";
}

}  // namespace

const Acl& open_acl() {
  static const Acl acl = {{kAllPermissions, "world", "anyone"}};
  return acl;
}
const Acl& read_only_acl() {
  static const Acl acl = {{kRead, "world", "anyone"}};
  return acl;
}

bool is_acl_file(std::string_view path) {
  return path.size() > kAclDirectory.size() && parent_path(path) == kAclDirectory;
}

bool acl_permits(const Acl& acl, uint32_t permissions, const Identities& who, const AclFiles& files) {
  if (acl.empty()) return true;
  const bool super = std::ranges::any_of(who, [](const Identity& identity) { return identity.scheme == "super"; });
  if (super) return true;
  if (const AclIndex* const index = AclIndex::pays_for(acl) ? files.index_of(acl) : nullptr) {
    return (index->granted_to(who) & permissions) != 0 || std::ranges::any_of(index->files(), [&](const auto& file) {
             return (file.second & permissions) != 0 && file_names(files.acl_file(file.first), who);
           });
  }
  return std::ranges::any_of(acl, [&](const AclEntry& entry) {
    if ((entry.permissions & permissions) == 0) return false;
    if (entry.scheme == kAclFileScheme) return file_names(files.acl_file(entry.id), who);
    return names(entry.scheme, entry.id, who);
  });
}

bool valid_acl_id(std::string_view scheme, std::string_view id) {
  if (scheme == "world") return id == "anyone";
  if (scheme == "digest") return valid_digest_id(id);
  if (scheme == "ip") return parse_ip_range(id).has_value();
  if (scheme == "sasl") return valid_sasl_id(id);
  if (scheme == "x509") return valid_x509_id(id);
  if (scheme == kAclFileScheme) return valid_acl_file_name(id);
  return false;
}

std::expected<Acl, Code> fix_up_acl(const Acl& acl, const Identities& who) {
  if (acl.empty()) return std::unexpected(Code::invalid_acl);
  Acl out;
  absl::flat_hash_set<std::tuple<uint32_t, std::string_view, std::string_view>> seen;
  for (auto entry = acl.begin(); entry != acl.end(); ++entry) {
    if (acl.size() > 1 && !seen.emplace(entry->permissions, entry->scheme, entry->id).second) continue;
    if (entry->scheme == "auth") {
      const size_t before = out.size();
      for (const Identity& identity : who)
        if (proves_somebody(identity)) out.push_back({entry->permissions, identity.scheme, identity.id});
      if (out.size() == before || out.size() > kExpandedEntriesMax) return std::unexpected(Code::invalid_acl);
    } else if (valid_acl_id(entry->scheme, entry->id)) {
      out.push_back(*entry);
    } else {
      return std::unexpected(Code::invalid_acl);
    }
  }
  return out;
}

Acl promise_acl(const Identities& who) {
  Acl acl = {{kAllPermissions, "super", ""}};
  for (const Identity& identity : who) {
    if (proves_somebody(identity)) acl.push_back({kDelete, identity.scheme, identity.id});
  }
  const bool super = std::ranges::any_of(who, [](const Identity& identity) { return identity.scheme == "super"; });
  if (acl.size() == 1 && !super) acl.push_back({kDelete, "world", "anyone"});
  return acl;
}

bool is_promise(const Acl& acl) {
  return !acl.empty() && acl.front().scheme == "super";
}

Acl without_secrets(const Acl& acl) {
  Acl out = acl;
  for (AclEntry& entry : out) {
    const size_t colon = entry.id.find(':');
    if (entry.scheme == "digest" && colon != std::string::npos) entry.id = entry.id.substr(0, colon) + ":x";
  }
  return out;
}

}  // namespace conclave::state
