#include "server/audit/entry_text.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <string_view>
#include <vector>

#include "base/codec/utf8.h"
#include "base/printing/json.h"
#include "base/printing/printable.h"
#include "os/log/log_line.h"

namespace conclave::server {
namespace {

constexpr std::string_view kDropped = "recordsDropped";

// Bytes of the space that `text` begins with, of whatever kind; 0: it begins with none.
size_t space_bytes(std::string_view text) {
  static constexpr std::array<std::string_view, 18> kWide = {
      "\u00a0", "\u1680", "\u2000", "\u2001", "\u2002", "\u2003", "\u2004", "\u2005", "\u2006",
      "\u2007", "\u2008", "\u2009", "\u200a", "\u2028", "\u2029", "\u202f", "\u205f", "\u3000"};
  if (text.front() == ' ' || text.front() == '\t' || text.front() == '\n') return 1;
  if (static_cast<unsigned char>(text.front()) < 0x80) return 0;
  const auto found = std::ranges::find_if(kWide, [text](std::string_view space) { return text.starts_with(space); });
  return found == kWide.end() ? 0 : found->size();
}

// Fields are told apart by the space between them, so a value has none: `\x20` stands for one, and `\\` for `\`.
std::string value_text(std::string_view text, char separator = ' ') {
  std::string doubled;
  for (const char c : text) {
    if (c == '\\') doubled += c;
    doubled += c;
  }
  const std::string shown = printable(doubled);
  std::string out;
  for (std::string_view rest = shown; !rest.empty();) {
    const size_t space = rest.front() == separator ? 1 : space_bytes(rest);
    for (const char c : rest.substr(0, space)) out += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
    if (space == 0) out += rest.front();
    rest.remove_prefix(std::max<size_t>(space, 1));
  }
  return out;
}

std::string json_text(std::string_view text) {
  return json_string(is_utf8(text) ? std::string(text) : printable(text));
}

std::string json_list(const std::vector<std::string>& texts) {
  std::string out;
  for (const std::string& text : texts) out += (out.empty() ? "" : ",") + json_text(text);
  return fmt::format("[{}]", out);
}

// Only the name of a `digest` identity: the hash behind it would help to guess the password.
std::string_view name_of(const state::Identity& identity) {
  const std::string_view id = identity.id;
  return identity.scheme == "digest" ? id.substr(0, id.find(':')) : id;
}

// In access lists some write the password itself, or under `auth`, so only what holds no secret is shown.
std::string shown_id(const state::AclEntry& entry) {
  constexpr std::array<std::string_view, 5> kOpen = {"world", "ip", "x509", "sasl", "aclfile"};
  if (entry.id.empty() || std::ranges::find(kOpen, entry.scheme) != kOpen.end()) return entry.id;
  const size_t colon = entry.id.find(':');
  return colon == std::string::npos ? "x" : entry.id.substr(0, colon) + ":x";
}

std::string acl_text(const state::AclEntry& entry) {
  std::string out = fmt::format("{}:{}:", entry.scheme, shown_id(entry));
  for (const auto& [right, letter] : {std::pair(state::kCreate, 'c'),
                                      {state::kDelete, 'd'},
                                      {state::kRead, 'r'},
                                      {state::kWrite, 'w'},
                                      {state::kAdmin, 'a'}}) {
    if ((entry.permissions & right) != 0) out += letter;
  }
  return out;
}

std::vector<std::string> acl_texts(const state::Acl& acl) {
  std::vector<std::string> out;
  for (const state::AclEntry& entry : acl) out.push_back(acl_text(entry));
  return out;
}

std::string_view address_of(const state::Identities& who) {
  const auto found = std::ranges::find(who, "ip", &state::Identity::scheme);
  return found == who.end() ? std::string_view() : std::string_view(found->id);
}

std::string session_text(SessionId session) {
  return fmt::format("{:#x}", static_cast<uint64_t>(session.value));
}

std::string_view to_string(audit::Result result) {
  constexpr std::array<std::string_view, 3> kNames = {"success", "failure", "invoked"};
  return kNames[static_cast<size_t>(result)];
}

// As ZooKeeper has them. The super user has proved a name besides.
std::string users_text(const audit::Record& record, const AuditWriter& writer) {
  if (record.who.empty()) return value_text(writer.user, ',');
  std::string out;
  for (const state::Identity& identity : record.who) {
    if (identity.scheme == "super") continue;
    out += (out.empty() ? "" : ",") + value_text(name_of(identity), ',');
  }
  return out;
}

std::string fields_text(const AuditEntry& entry, const AuditWriter& writer) {
  const audit::Record& record = entry.record;
  std::string out;
  const auto add = [&out](std::string_view name, std::string_view value) {
    if (!value.empty()) out += fmt::format("{}{}={}", out.empty() ? "" : "\t", name, value);
  };
  if (entry.dropped > 0) {
    add("user", value_text(writer.user, ','));
    add("operation", kDropped);
    add("count", std::to_string(entry.dropped));
    add("result", to_string(audit::Result::failure));
    return out;
  }
  if (record.session != SessionId()) add("session", session_text(record.session));
  add("user", users_text(record, writer));
  add("ip", value_text(address_of(record.who)));
  add("operation", audit::to_string(record.operation));
  add("znode", value_text(record.node));
  add("znode_type", record.node_type);
  if (record.acl && record.operation == audit::Operation::set_acl) {
    add("acl", value_text(fmt::format("{}", fmt::join(acl_texts(*record.acl), ","))));
  }
  add("result", to_string(record.result));
  return out;
}

std::string json_line(const AuditEntry& entry, const AuditWriter& writer) {
  const audit::Record& record = entry.record;
  std::string out = fmt::format(R"({{"time":"{}","replica":{})", os::format_utc(entry.time_ms), writer.replica);
  const auto add = [&out](std::string_view name, std::string_view value) {
    out += fmt::format(",\"{}\":{}", name, value);
  };
  if (entry.dropped > 0) {
    add("operation", json_text(kDropped));
    add("count", std::to_string(entry.dropped));
    add("result", json_text(to_string(audit::Result::failure)));
    return out + "}";
  }
  std::vector<std::string> users;
  for (const state::Identity& identity : record.who) {
    const std::string_view name = name_of(identity);
    users.push_back(name.empty() ? identity.scheme : fmt::format("{}:{}", identity.scheme, name));
  }
  if (users.empty()) users.push_back("server:" + writer.user);
  if (record.session != SessionId()) add("session", json_text(session_text(record.session)));
  add("user", json_list(users));
  if (const std::string_view address = address_of(record.who); !address.empty()) add("ip", json_text(address));
  add("operation", json_text(audit::to_string(record.operation)));
  if (!record.node.empty()) out += "," + json_data("znode", record.node);
  if (!record.node_type.empty()) add("znode_type", json_text(record.node_type));
  if (record.acl) add("acl", json_list(acl_texts(*record.acl)));
  add("result", json_text(to_string(record.result)));
  if (!record.reason.empty()) add("reason", json_text(record.reason));
  if (record.zxid != Zxid()) add("zxid", json_text(fmt::format("{:#x}", record.zxid.value)));
  return out + "}";
}

// As ZooKeeper's loggers write it: local time, with a comma.
std::string local_time(int64_t wall_ms) {
  const std::time_t seconds = wall_ms / 1000;
  std::tm time{};
  localtime_r(&seconds, &time);
  return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02},{:03}", time.tm_year + 1900, time.tm_mon + 1, time.tm_mday,
                     time.tm_hour, time.tm_min, time.tm_sec, wall_ms % 1000);
}

}  // namespace

std::string entry_text(const AuditEntry& entry, AuditForm form, const AuditWriter& writer) {
  if (form == AuditForm::json) return json_line(entry, writer);
  std::string fields = fields_text(entry, writer);
  if (form == AuditForm::fields) return fields;
  return fmt::format("{} INFO audit: {}", local_time(entry.time_ms), fields);
}

}  // namespace conclave::server
