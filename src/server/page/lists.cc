#include "server/page/lists.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <nlohmann/json.hpp>

#include "base/codec/utf8.h"
#include "server/page/clients.h"
#include "wire/chubby/waits.h"

namespace conclave::server {
namespace {

using Json = nlohmann::json;

constexpr size_t kPathBytesMax = 1 << 20;  // in one list; the rest counts as "more"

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
};

// Finds one session more than are shown at once, if there are so many.
struct SessionSearch {
  std::string text;
  std::vector<SessionRow> rows = {};
  size_t bytes = 0;     // of the paths in them
  size_t examined = 0;  // sessions

  // The session that is being looked at.
  std::optional<SessionId> session = {};
  std::optional<SessionRow> row = {};
  bool matches = false;
  std::string last_lock = {};

  bool is_full() const { return rows.size() > kListedAtOnce || (bytes > kPathBytesMax && rows.size() > 1); }

  // Returns true at the end.
  bool run(const state::Service& state, const Clients& clients, Waiters& waiters, const Permissions& permissions,
           Budget& budget) {
    for (; !is_full(); budget.spend(cost::kUpdate)) {
      if (budget.is_spent()) return false;
      if (row) {
        look_at_next_lock(state, waiters, permissions, budget);
        continue;
      }
      const auto next = state.sessions_after(session, 1);
      if (next.empty()) break;
      session = next.front().id;
      row = {id_text(*session), clients.of(*session), next.front().timeout_ms, state.ephemeral_count(*session), {}};
      if (row->client.address.empty()) row->client.address = waiters.client_of(*session);
      if (++examined <= kListedAtOnce) waiters.want_client(*session);  // A search by address needs it to match.
      matches = row->id.contains(text) || row->client.address.contains(text) || row->client.user.contains(text);
      last_lock.clear();
    }
    waiters.ask_for_clients();
    return true;
  }

  void look_at_next_lock(const state::Service& state, Waiters& waiters, const Permissions& permissions,
                         Budget& budget) {
    const bool has_room = row->locks.size() < kListedOfOne;
    const auto lock = has_room || !matches ? state.lock_held_after(*session, last_lock) : std::nullopt;
    if (!lock) {
      if (matches) {
        waiters.want_client(*session);
        for (const std::string& path : rows.emplace_back(*std::move(row)).locks) bytes += path.size();
      }
      return row.reset();
    }
    last_lock = *lock;
    budget.spend(last_lock.size() * cost::kByte);
    std::string path = permissions.path(last_lock);
    const bool is_first_match = !matches && path.contains(text);
    matches |= is_first_match;
    if (is_first_match && !has_room) row->locks.pop_back();
    if (is_first_match || has_room) row->locks.push_back(std::move(path));
  }
};

HttpAnswer sessions(PageClient& page, const Question& question, const frontend::chubby::Server& locks,
                    Waiters& waiters) {
  auto found = page.ask_in_slices(question, SessionSearch{.text = std::string(question.http.query("find"))},
                                  [&](const auto& asker, SessionSearch& search, Budget& budget) {
                                    return search.run(page.replica().state(), Clients(page, locks, asker), waiters,
                                                      page.permissions(asker.who), budget);
                                  });
  if (!found) return found.error();
  const bool more = found->is_full();
  if (more) found->rows.pop_back();
  Json listed = Json::array();
  for (const SessionRow& row : found->rows) {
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
  std::string holder_id = {};
  std::optional<int64_t> held_since = {};
};

// `conclave elect` writes its --id into the lock's file once it holds the lock.
std::string id_in(BytesView data) {
  constexpr size_t kIdBytesMax = 200;
  return data.size() <= kIdBytesMax && is_utf8(data) && !data.contains('\n') ? std::string(data) : "";
}

// Lists the locks that somebody waits for first, and then the others.
class LockList {
 public:
  std::vector<LockRow> locks;
  std::vector<wire::chubby::WaitLine> waited;  // for the search for deadlocks
  bool knows_waiters = false;
  bool more = false;

  struct Sources {
    const state::Service& state;
    Waiters& waiters;
    const Waiters::Lines* lines;  // null: not known, or no longer needed
    const LockDelayEnds& delays;
    const LockHoldTimes& hold_times;
    const Clients& clients;
    const Permissions& permissions;
  };

  bool needs_waiters() const { return !has_waited_ones_; }
  // Returns true at the end.
  bool run(const Sources& from, Budget& budget) {
    if (from.lines != nullptr) {
      knows_waiters = true;
      for (auto next = from.lines->upper_bound(last_); next != from.lines->end() && places_ < kSearchedMax; ++next) {
        if (budget.is_spent()) return false;
        last_ = next->first;
        const auto& line = waited.emplace_back(line_of(from.state.lock(last_), next->second, kSearchedOfOne));
        places_ += line.holders.size() + line.waiters.size() + last_.size() / 64;
        budget.spend(cost::kUpdate + (line.holders.size() + line.waiters.size()) * cost::kStep);
        add(line, from, budget);
      }
    }
    if (!std::exchange(has_waited_ones_, true)) last_.clear();
    const state::LockTable::Map& all = from.state.locks();
    for (auto next = all.upper_bound(last_); next != all.end() && !more; ++next) {
      if (budget.is_spent()) return false;
      last_ = next->first;
      budget.spend(cost::kItem);
      if (next->second.places().empty() ||
          std::ranges::binary_search(waited, last_, {}, &wire::chubby::WaitLine::path)) {
        continue;
      }
      add(line_of(&next->second, {}, kListedOfOne), from, budget);
    }
    from.waiters.ask_for_clients();
    return true;
  }

 private:
  // Deadlocks are searched among so many holders and waiters.
  static constexpr size_t kSearchedMax = 100'000, kSearchedOfOne = 20'000;

  wire::chubby::WaitLine line_of(const state::Lock* lock, const frontend::chubby::LockQueue::Line& waiters,
                                 size_t most) const {
    wire::chubby::WaitLine line{.path = last_, .holders = {}, .waiters = {}};
    for (size_t i = 0; lock != nullptr && i < std::min(most, lock->places().size()); ++i) {
      const state::LockPlace& place = lock->places()[i];
      line.holders.push_back(
          {.session = place.holder.session, .shared = place.mode == state::LockMode::shared, .lost = place.lost});
    }
    for (const frontend::chubby::Waiter& waiter : waiters) {
      if (line.waiters.size() == most) break;
      line.waiters.push_back({.session = waiter.holder.session,
                              .shared = waiter.mode == state::LockMode::shared,
                              .stands_by = waiter.stands_by});
    }
    return line;
  }

  void add(wire::chubby::WaitLine line, const Sources& from, Budget& budget) {
    more = locks.size() >= kListedAtOnce || bytes_ > kPathBytesMax;
    if (more) return;
    LockRow row{.line = std::move(line), .generation = 0, .free_at = {}, .clients = {}};
    if (const state::Lock* const lock = from.state.lock(last_)) row.generation = lock->generation().value;
    row.free_at = from.delays.of(last_);
    row.held_since = from.hold_times.held_since(last_);
    if (row.line.holders.size() == 1 && !row.line.holders.front().shared) {
      row.holder_id = id_in(from.permissions.data_since(last_, Zxid(row.generation)).value_or(""));
    }
    row.line.path = from.permissions.path(last_);
    for (auto* const some : {&row.line.holders, &row.line.waiters}) {
      some->resize(std::min(some->size(), kListedOfOne));
      some->shrink_to_fit();
      for (const wire::chubby::WaitPlace& place : *some) {
        std::string& client = row.clients[place.session] = from.clients.of(place.session).address;
        if (client.empty()) client = from.waiters.client_of(place.session);
        from.waiters.want_client(place.session);
      }
    }
    bytes_ += last_.size() + row.clients.size() * 64;
    budget.spend((2 + row.clients.size()) * cost::kUpdate + last_.size() * cost::kByte);
    locks.push_back(std::move(row));
  }

  std::string last_;  // path
  bool has_waited_ones_ = false;
  size_t places_ = 0;  // in `waited`
  size_t bytes_ = 0;   // of the rows, about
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
  Json holders = places_json(row.line.holders, row);
  for (Json& place : holders) place["id"] = text_or_null(row.holder_id);
  return {{"path", row.line.path},
          {"mode", !first.empty() && first.front().shared ? "shared" : "exclusive"},
          {"holders", std::move(holders)},
          {"waiting", knows_waiters ? std::move(waiting) : Json()},
          {"generation", fmt::format("{:#x}", row.generation)},
          {"held_since", row.held_since ? Json(*row.held_since) : Json()},
          {"free_at", row.free_at ? Json(*row.free_at) : Json()}};
}

HttpAnswer locks(PageClient& page, const Question& question, const frontend::chubby::Server& server, Waiters& waiters,
                 const LockDelayEnds& delays, const LockHoldTimes& hold_times) {
  const auto rows = page.ask_in_slices(question, LockList(), [&](const auto& asker, LockList& list, Budget& budget) {
    return list.run({page.replica().state(), waiters, list.needs_waiters() ? waiters.look() : nullptr, delays,
                     hold_times, Clients(page, server, asker), page.permissions(asker.who)},
                    budget);
  });
  if (!rows) return rows.error();
  Json listed = Json::array(), deadlocks = Json::array();
  for (const LockRow& row : rows->locks) listed.push_back(lock_json(row, rows->knows_waiters));
  for (const wire::chubby::WaitCycle& cycle : wire::chubby::waiting_cycles(rows->waited)) {
    Json sessions = Json::array();
    for (const wire::chubby::Wait& wait : cycle) sessions.push_back(id_text(wait.waiter));
    deadlocks.push_back({{"sessions", std::move(sessions)}, {"since", nullptr}});
  }
  return json_answer({{"locks", std::move(listed)}, {"deadlocks", std::move(deadlocks)}, {"more", rows->more}});
}

}  // namespace

Paths list_paths(PageClient& client, const frontend::chubby::Server& server, Waiters& waiters,
                 const LockDelayEnds& delays, const LockHoldTimes& hold_times) {
  return {{"GET", "/v1/sessions", Access::reader,
           [&](const Question& question) { return sessions(client, question, server, waiters); }},
          {"GET", "/v1/locks", Access::reader,
           [&](const Question& question) { return locks(client, question, server, waiters, delays, hold_times); }}};
}

}  // namespace conclave::server
