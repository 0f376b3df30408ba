#include "admin/shell/text.h"

#include <algorithm>
#include <cstdint>
#include <fmt/ranges.h>

#include "base/printing/json.h"
#include "base/printing/printable.h"
#include "os/log/log_line.h"
#include "settings/spelling/scalars.h"

namespace conclave::cli {
namespace {

struct PermissionLetter {
  char letter;
  int32_t bit;
};
constexpr PermissionLetter kPermissions[] = {
    {'c', wire::zookeeper::kPermissionCreate}, {'d', wire::zookeeper::kPermissionDelete},
    {'r', wire::zookeeper::kPermissionRead},   {'w', wire::zookeeper::kPermissionWrite},
    {'a', wire::zookeeper::kPermissionAdmin},
};

Result<client::AclEntry> parse_acl_entry(std::string_view text) {
  const size_t first = text.find(':');
  const size_t last = text.rfind(':');
  if (first == std::string_view::npos || first == last) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("\"{}\" is not of the form scheme:id:permissions, such as world:anyone:cdrwa", text));
  }
  client::AclEntry entry{.permissions = 0,
                         .scheme = std::string(text.substr(0, first)),
                         .id = std::string(text.substr(first + 1, last - first - 1))};
  for (const char letter : text.substr(last + 1)) {
    const auto* found = std::ranges::find(kPermissions, letter, &PermissionLetter::letter);
    if (found == std::end(kPermissions)) {
      return fail(
          ErrorKind::invalid_argument,
          fmt::format("\"{}\": permissions must be letters from cdrwa (create, delete, read, write, admin)", text));
    }
    entry.permissions |= found->bit;
  }
  if (entry.permissions == 0)
    return fail(ErrorKind::invalid_argument, fmt::format("\"{}\" grants no permissions", text));
  return entry;
}

std::string letters_of_permissions(int32_t permissions) {
  std::string out;
  for (const auto& [letter, bit] : kPermissions) {
    if ((permissions & bit) != 0) out += letter;
  }
  return out;
}

}  // namespace

std::string stat_text(const client::Stat& stat) {
  return fmt::format(
      "cZxid = {:#x}\nctime = {}\nmZxid = {:#x}\nmtime = {}\npZxid = {:#x}\ncversion = {}\ndataVersion = {}\n"
      "aclVersion = {}\nephemeralOwner = {:#x}\ndataLength = {}\nnumChildren = {}\n",
      stat.czxid.value, os::format_utc(stat.ctime_ms), stat.mzxid.value, os::format_utc(stat.mtime_ms),
      stat.pzxid.value, stat.cversion, stat.version, stat.aversion, static_cast<uint64_t>(stat.ephemeral_owner),
      stat.data_length, stat.num_children);
}

std::string stat_json(const client::Stat& stat) {
  return fmt::format(
      R"({{"cZxid":"{:#x}","ctime":"{}","mZxid":"{:#x}","mtime":"{}","pZxid":"{:#x}","cversion":{},"dataVersion":{},)"
      R"("aclVersion":{},"ephemeralOwner":"{:#x}","dataLength":{},"numChildren":{}}})",
      stat.czxid.value, os::format_utc(stat.ctime_ms), stat.mzxid.value, os::format_utc(stat.mtime_ms),
      stat.pzxid.value, stat.cversion, stat.version, stat.aversion, static_cast<uint64_t>(stat.ephemeral_owner),
      stat.data_length, stat.num_children);
}

Result<client::Acl> parse_acl(std::string_view text) {
  client::Acl acl;
  for (const std::string& item : settings::parse_list(text)) {
    auto entry = parse_acl_entry(item);
    if (!entry) return std::unexpected(entry.error());
    acl.push_back(*std::move(entry));
  }
  if (acl.empty()) return fail(ErrorKind::invalid_argument, "the access control list is empty");
  return acl;
}

std::string acl_text(const client::Acl& acl) {
  std::string out;
  for (const client::AclEntry& entry : acl) {
    out += fmt::format("{}:{}:{}\n", printable(entry.scheme), printable(entry.id),
                       letters_of_permissions(entry.permissions));
  }
  return out;
}

std::string acl_json(const client::Acl& acl) {
  std::vector<std::string> entries;
  for (const client::AclEntry& entry : acl) {
    entries.push_back(fmt::format(R"({{"scheme":{},"id":{},"permissions":"{}"}})", json_string(entry.scheme),
                                  json_string(entry.id), letters_of_permissions(entry.permissions)));
  }
  return fmt::format("[{}]", fmt::join(entries, ","));
}

std::string error_text(client::ErrorCode code, std::string_view path) {
  using enum client::ErrorCode;
  const auto about = [path](std::string_view words) {
    return path.empty() ? std::string(words) : fmt::format("{}: {}", printable(path), words);
  };
  switch (code) {
    case no_node:
      return about("there is no such node");
    case node_exists:
      return about("the node already exists");
    case not_empty:
      return about("the node has children; deleteall removes them too");
    case bad_version:
      return about("the node's version does not match the expected version");
    case no_auth:
      return about("permission denied; authenticate with addauth");
    case auth_failed:
      return "the credentials were refused";
    case invalid_acl:
      return about("the access control list is not valid; to use the scheme auth, run addauth first");
    case bad_arguments:
      return about("the server rejected the request as malformed");
    case no_children_for_ephemerals:
      return about("the parent is an ephemeral node or a file of the lock service, and cannot have children");
    case unimplemented:
      return about("the server does not support this operation");
    case not_read_only:
      return "the server is in read-only mode because it is not connected to a master";
    case session_expired:
      return "the session has expired";
    case connection_loss:
      return "the connection was lost; whether the request took effect is not known";
    case quota_exceeded:
      return about("the request would exceed a quota, a tenant's limit, or the cell's limit on memory or disk space");
    case no_watcher:
      return about("there is no watch on the node");
    default:
      return about(fmt::format("{} ({})", wire::zookeeper::to_string(code), static_cast<int32_t>(code)));
  }
}

std::string event_json(const client::WatchEvent& event) {
  return fmt::format(R"({{"path":{},"event":"{}"}})", json_string(event.path), wire::zookeeper::to_string(event.type));
}

std::string session_text(const SessionFacts& session) {
  return fmt::format("session   {:#x}\nstate     {}\nserver    {}\ntime-out  {} ms\nlast zxid {:#x}\n", session.id,
                     session.state, session.server, session.timeout_ms, session.last_zxid);
}

std::string session_json(const SessionFacts& session) {
  return fmt::format(R"({{"session":"{:#x}","state":{},"server":{},"timeout_ms":{},"last_zxid":"{:#x}"}})"
                     "\n",
                     session.id, json_string(session.state), json_string(session.server), session.timeout_ms,
                     session.last_zxid);
}

std::string event_text(const client::WatchEvent& event) {
  return fmt::format("{}: {}", printable(event.path), wire::zookeeper::to_string(event.type));
}

}  // namespace conclave::cli
