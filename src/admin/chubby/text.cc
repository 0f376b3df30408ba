#include "admin/chubby/text.h"

#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>

#include "base/printing/json.h"
#include "base/printing/layout.h"
#include "os/log/log_line.h"
namespace conclave::cli {
namespace {

using chubby::LockInfo;
using chubby::LockMode;
using chubby::LockPlace;
using chubby::SessionInfo;
using chubby::Stat;
using wire::chubby::Wait;
using wire::chubby::WaitCycle;

std::string_view kind_of(const Stat& stat) {
  if (stat.directory) return stat.ephemeral ? "ephemeral directory" : "directory";
  return stat.ephemeral ? "ephemeral file" : "file";
}

std::string_view text_of(bool value) {
  return value ? "true" : "false";
}

std::string session_text(SessionId session) {
  return hex(static_cast<uint64_t>(session.value));
}

// Where the client of each session is.
using Clients = std::map<SessionId, std::string>;

Clients clients_of(const std::vector<SessionInfo>& sessions) {
  Clients out;
  for (const SessionInfo& session : sessions) {
    if (!session.client.empty()) out.emplace(session.id, session.client);
  }
  return out;
}

std::string client_text(SessionId session, const Clients& clients) {
  const auto found = clients.find(session);
  return fmt::format("{} (session {})", found == clients.end() ? "not connected" : found->second,
                     session_text(session));
}

std::string places_json(const std::vector<LockPlace>& places, const Clients& clients) {
  std::vector<std::string> out;
  out.reserve(places.size());
  for (const LockPlace& place : places) {
    const auto client = clients.find(place.session);
    out.push_back(fmt::format(R"({{"session":"{}","client":{},"handle":{},"mode":"{}","lost":{}}})",
                              session_text(place.session),
                              client == clients.end() ? "null" : json_string(client->second), place.handle,
                              place.mode == LockMode::shared ? "shared" : "exclusive", text_of(place.lost)));
  }
  return fmt::format("[{}]", fmt::join(out, ","));
}

std::string place_text(const LockPlace& place, const Clients& clients) {
  return fmt::format("{} {}{}", client_text(place.session, clients),
                     place.mode == LockMode::shared ? "shared" : "exclusive",
                     place.lost ? ", session lost: the lock is released when its lock-delay expires" : "");
}

}  // namespace

std::string hex(uint64_t number) {
  return fmt::format("{:#x}", number);
}

std::string utc(int64_t unix_ms) {
  return os::format_utc(unix_ms);
}

std::string stat_text(std::string_view name, const Stat& stat) {
  std::string out = fmt::format(
      "name                {}\nkind                {}\nlength              {}\nchecksum            {}\n"
      "modified            {}\ninstance            {}\ncontent generation  {}\nlock generation     {}\n"
      "acl generation      {}\n",
      name, kind_of(stat), stat.length, hex(stat.checksum), utc(stat.modified_ms), hex(stat.instance),
      hex(stat.content_generation), hex(stat.lock_generation), stat.acl_generation);
  return out + acl_text(stat.acl);
}

std::string stat_json(const Stat& stat) {
  return fmt::format(R"("directory":{},"ephemeral":{},"length":{},"checksum":"{}","modified":"{}","instance":"{}",)"
                     R"("content_generation":"{}","lock_generation":"{}","acl_generation":{},"acl":{})",
                     text_of(stat.directory), text_of(stat.ephemeral), stat.length, hex(stat.checksum),
                     utc(stat.modified_ms), hex(stat.instance), hex(stat.content_generation), hex(stat.lock_generation),
                     stat.acl_generation, acl_json(stat.acl));
}

std::string contents_json(std::string_view name, const chubby::Contents& contents) {
  return fmt::format("{{\"name\":{},{},{}}}\n", json_string(name), json_data("contents", contents.contents),
                     stat_json(contents.stat));
}

std::string directory_text(const chubby::Directory& directory, bool with_stat) {
  if (!with_stat) {
    std::string names;
    for (const auto& [name, stat] : directory) names.append(name).append(stat.directory ? "/\n" : "\n");
    return names;
  }
  std::vector<std::vector<std::string>> rows = {{"KIND", "BYTES", "CHANGED", "LOCK", "NAME"}};
  for (const auto& [name, stat] : directory) {
    rows.push_back({std::string(kind_of(stat)), std::to_string(stat.length), utc(stat.modified_ms),
                    hex(stat.lock_generation), name + (stat.directory ? "/" : "")});
  }
  return columns_text(rows);
}

std::string directory_json(const chubby::Directory& directory) {
  std::string out = "[";
  for (const auto& [name, stat] : directory) {
    out += fmt::format("{}{{\"name\":{},{}}}", out.size() == 1 ? "" : ",\n ", json_string(name), stat_json(stat));
  }
  out += "]\n";
  return out;
}

std::string acl_text(const std::optional<chubby::AclNames>& acl) {
  if (!acl) return "acl                 a ZooKeeper ACL (see conclave shell getAcl)\n";
  return fmt::format("read                {}\nwrite               {}\nchange acl          {}\n", acl->read, acl->write,
                     acl->change_acl);
}

std::string acl_json(const std::optional<chubby::AclNames>& acl) {
  if (!acl) return "null";
  return fmt::format(R"({{"read":{},"write":{},"change_acl":{}}})", json_string(acl->read), json_string(acl->write),
                     json_string(acl->change_acl));
}

std::string event_text(std::string_view event, std::string_view child, int64_t unix_ms) {
  return fmt::format("{} {}{}{}\n", utc(unix_ms), event, child.empty() ? "" : " ", child);
}

std::string event_json(std::string_view event, std::string_view child, int64_t unix_ms) {
  const std::string more = child.empty() ? "" : fmt::format(",\"child\":{}", json_string(child));
  return fmt::format("{{\"time\":\"{}\",\"event\":{}{}}}\n", utc(unix_ms), json_string(event), more);
}

std::string locks_text(const std::vector<LockInfo>& locks, const std::vector<WaitCycle>& cycles,
                       const std::vector<SessionInfo>& sessions) {
  const Clients clients = clients_of(sessions);
  std::string out;
  for (const LockInfo& lock : locks) {
    out += fmt::format("{} generation {}\n", lock.path, hex(lock.generation));
    for (const LockPlace& place : lock.holders) out += fmt::format("  held by      {}\n", place_text(place, clients));
    for (const LockPlace& place : lock.waiters) out += fmt::format("  waited for   {}\n", place_text(place, clients));
  }
  for (const WaitCycle& cycle : cycles) {
    out += fmt::format("DEADLOCK of {} session{}\n", cycle.size(), cycle.size() == 1 ? "" : "s");
    for (const Wait& wait : cycle) {
      out += fmt::format("  {}\n    waits for {} behind session {}\n", client_text(wait.waiter, clients), wait.path,
                         session_text(wait.blocker));
    }
  }
  return out;
}

std::string locks_json(const std::vector<LockInfo>& locks, const std::vector<WaitCycle>& cycles,
                       const std::vector<SessionInfo>& sessions) {
  const Clients clients = clients_of(sessions);
  std::vector<std::string> lock_texts, cycle_texts;
  for (const LockInfo& lock : locks) {
    lock_texts.push_back(fmt::format(R"({{"path":{},"generation":"{}","holders":{},"waiters":{}}})",
                                     json_string(lock.path), hex(lock.generation), places_json(lock.holders, clients),
                                     places_json(lock.waiters, clients)));
  }
  for (const WaitCycle& cycle : cycles) {
    std::vector<std::string> waits;
    for (const Wait& wait : cycle) {
      waits.push_back(fmt::format(R"({{"session":"{}","waits_for":{},"behind":"{}"}})", session_text(wait.waiter),
                                  json_string(wait.path), session_text(wait.blocker)));
    }
    cycle_texts.push_back(fmt::format("[{}]", fmt::join(waits, ",")));
  }
  return fmt::format("{{\"locks\":[{}],\n \"deadlocks\":[{}]}}\n", fmt::join(lock_texts, ",\n  "),
                     fmt::join(cycle_texts, ",\n  "));
}

std::string sessions_text(const std::vector<SessionInfo>& sessions) {
  std::string out = fmt::format("{:<19} {:<22} {:>8} {:>8} {}\n", "SESSION", "CLIENT", "HANDLES", "CACHED", "NOTICES");
  for (const SessionInfo& session : sessions) {
    out += fmt::format("{:<19} {:<22} {:>8} {:>8} {}\n", session_text(session.id),
                       session.client.empty() ? "not connected" : session.client, session.handles, session.cached,
                       session.acknowledged ? "-" : "on their way");
  }
  return out;
}

std::string sessions_json(const std::vector<SessionInfo>& sessions) {
  std::vector<std::string> out;
  out.reserve(sessions.size());
  for (const SessionInfo& session : sessions) {
    out.push_back(fmt::format(R"({{"session":"{}","client":{},"handles":{},"cached":{},"acknowledged":{}}})",
                              session_text(session.id), session.client.empty() ? "null" : json_string(session.client),
                              session.handles, session.cached, text_of(session.acknowledged)));
  }
  return fmt::format("[{}]\n", fmt::join(out, ",\n "));
}

}  // namespace conclave::cli
