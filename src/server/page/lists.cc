#include "server/page/lists.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <nlohmann/json.hpp>

#include "server/page/clients.h"
#include "wire/chubby/waits.h"

namespace conclave::server {
namespace {

using Json = nlohmann::json;

Json text_or_null(const std::string& text) {
  return text.empty() ? Json() : Json(text);
}

// --- sessions

struct SessionRow {
  std::string id;
  Clients::Seen client;
  int64_t timeout_ms = 0;
  size_t ephemerals = 0;
  std::vector<std::string> locks;

  bool has(std::string_view text) const {
    return text.empty() || id.contains(text) || client.address.contains(text) || client.user.contains(text) ||
           std::ranges::any_of(locks, [text](const std::string& path) { return path.contains(text); });
  }
};

// One more than are shown at once, if there are.
std::vector<SessionRow> sessions_with(std::string_view text, const state::Service& state, const Clients& clients,
                                      const Permissions& permissions) {
  std::vector<SessionRow> rows;
  for (const state::SessionView& session : state.sessions()) {
    SessionRow row{.id = id_text(session.id),
                   .client = clients.of(session.id),
                   .timeout_ms = session.timeout_ms,
                   .ephemerals = 0,
                   .locks = {}};
    for (const state::LockClaim& claim : state.locks_held(session.id))
      row.locks.push_back(permissions.path(claim.path));
    if (!row.has(text)) continue;
    row.ephemerals = state.ephemerals(session.id).size();
    rows.push_back(std::move(row));
    if (rows.size() > kListedAtOnce) break;
  }
  return rows;
}

HttpAnswer sessions(PageClient& page, const Question& question, const frontend::chubby::Server& locks) {
  auto rows = page.ask<std::vector<SessionRow>>(
      question,
      [&page, &locks, text = std::string(question.http.query("find"))](const auto& asker, const auto& answer) {
        const Clients clients(page, locks, asker);
        answer(sessions_with(text, page.replica().state(), clients, page.permissions(asker.who)));
      });
  if (!rows) return rows.error();
  const bool more = rows->size() > kListedAtOnce;
  if (more) rows->pop_back();
  Json listed = Json::array();
  for (const SessionRow& row : *rows) {
    listed.push_back({{"id", row.id},
                      {"client", text_or_null(row.client.address)},
                      {"user", text_or_null(row.client.user)},
                      {"timeout_ms", row.timeout_ms},
                      {"ephemerals", row.ephemerals},
                      {"locks", row.locks}});
  }
  return json_answer({{"sessions", std::move(listed)}, {"more", more}});
}

// --- locks

struct LockRow {
  wire::chubby::WaitLine line;
  uint64_t generation = 0;
  std::optional<int64_t> free_at;
  std::map<SessionId, std::string> clients;  // of those in the line
};
struct LockRows {
  std::vector<LockRow> locks;
  std::vector<wire::chubby::WaitCycle> deadlocks;
  bool knows_waiters = false;
  bool more = false;
};

class LockList {
 public:
  LockList(const state::Service& state, Waiters& waiters, const LockDelayEnds& delays, const Clients& clients)
      : state_(state), waiters_(waiters), lines_(waiters.look()), delays_(delays), clients_(clients) {}

  // Those that somebody waits for first.
  LockRows take() {
    LockRows rows{.locks = {}, .deadlocks = {}, .knows_waiters = lines_ != nullptr, .more = false};
    std::vector<wire::chubby::WaitLine> waited;
    if (lines_ != nullptr) {
      for (const auto& [path, waiters] : *lines_) waited.push_back(line_of(path, waiters));
    }
    rows.deadlocks = wire::chubby::waiting_cycles(waited);
    for (wire::chubby::WaitLine& line : waited) add(std::move(line), rows);
    for (const auto& [path, lock] : state_.locks()) {
      if (rows.more) break;
      const bool is_listed = lines_ != nullptr && lines_->contains(path);
      if (!is_listed && !lock.places().empty()) add(line_of(path, {}), rows);
    }
    return rows;
  }

 private:
  wire::chubby::WaitLine line_of(const std::string& path, const frontend::chubby::LockQueue::Line& waiters) const {
    wire::chubby::WaitLine line{.path = path, .holders = {}, .waiters = {}};
    const state::Lock* const lock = state_.lock(path);
    for (const state::LockPlace& place : lock == nullptr ? std::vector<state::LockPlace>() : lock->places()) {
      line.holders.push_back(
          {.session = place.holder.session, .shared = place.mode == state::LockMode::shared, .lost = place.lost});
    }
    for (const frontend::chubby::Waiter& waiter : waiters) {
      line.waiters.push_back({.session = waiter.holder.session, .shared = waiter.mode == state::LockMode::shared});
    }
    return line;
  }

  void add(wire::chubby::WaitLine line, LockRows& rows) const {
    rows.more = rows.locks.size() >= kListedAtOnce;
    if (rows.more) return;
    LockRow row{.line = std::move(line), .generation = 0, .free_at = {}, .clients = {}};
    if (const state::Lock* const lock = state_.lock(row.line.path)) row.generation = lock->generation().value;
    row.free_at = delays_.of(row.line.path);
    for (const auto* places : {&row.line.holders, &row.line.waiters}) {
      for (const wire::chubby::WaitPlace& place : *places) {
        std::string& client = row.clients[place.session] = clients_.of(place.session).address;
        if (client.empty()) client = waiters_.client_of(place.session);
      }
    }
    rows.locks.push_back(std::move(row));
  }

  const state::Service& state_;
  const Waiters& waiters_;
  const Waiters::Lines* const lines_;  // null: not known
  const LockDelayEnds& delays_;
  const Clients& clients_;
};

Json places_json(const std::vector<wire::chubby::WaitPlace>& places, const LockRow& row) {
  Json out = Json::array();
  for (const wire::chubby::WaitPlace& place : places) {
    out.push_back({{"session", id_text(place.session)}, {"client", text_or_null(row.clients.at(place.session))}});
  }
  return out;
}

Json lock_json(const LockRow& row, bool knows_waiters) {
  const auto& first = row.line.holders.empty() ? row.line.waiters : row.line.holders;
  Json waiting = places_json(row.line.waiters, row);
  for (Json& place : waiting) place["since"] = nullptr;
  return {{"path", row.line.path},
          {"mode", !first.empty() && first.front().shared ? "shared" : "exclusive"},
          {"holders", places_json(row.line.holders, row)},
          {"waiting", knows_waiters ? std::move(waiting) : Json()},
          {"generation", fmt::format("{:#x}", row.generation)},
          {"free_at", row.free_at ? Json(*row.free_at) : Json()}};
}

HttpAnswer locks(PageClient& page, const Question& question, const frontend::chubby::Server& server, Waiters& waiters,
                 const LockDelayEnds& delays) {
  const auto rows = page.ask<LockRows>(question, [&](const auto& asker, const auto& answer) {
    const Clients clients(page, server, asker);
    LockRows found = LockList(page.replica().state(), waiters, delays, clients).take();
    const Permissions permissions = page.permissions(asker.who);
    for (LockRow& row : found.locks) row.line.path = permissions.path(row.line.path);
    answer(std::move(found));
  });
  if (!rows) return rows.error();
  Json listed = Json::array(), deadlocks = Json::array();
  for (const LockRow& row : rows->locks) listed.push_back(lock_json(row, rows->knows_waiters));
  for (const wire::chubby::WaitCycle& cycle : rows->deadlocks) {
    Json sessions = Json::array();
    for (const wire::chubby::Wait& wait : cycle) sessions.push_back(id_text(wait.waiter));
    deadlocks.push_back({{"sessions", std::move(sessions)}, {"since", nullptr}});
  }
  return json_answer({{"locks", std::move(listed)}, {"deadlocks", std::move(deadlocks)}, {"more", rows->more}});
}

}  // namespace

Paths list_paths(PageClient& client, const frontend::chubby::Server& server, Waiters& waiters,
                 const LockDelayEnds& delays) {
  return {{"GET", "/v1/sessions", Access::reader,
           [&client, &server](const Question& question) { return sessions(client, question, server); }},
          {"GET", "/v1/locks", Access::reader,
           [&](const Question& question) { return locks(client, question, server, waiters, delays); }}};
}

}  // namespace conclave::server
