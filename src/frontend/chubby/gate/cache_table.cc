#include "frontend/chubby/gate/cache_table.h"

#include <algorithm>

namespace conclave::frontend::chubby {

void CacheTable::cached(std::string_view path, SessionId session) {
  auto known = cachers_.find(path);
  if (known == cachers_.end()) known = cachers_.try_emplace(std::string(path)).first;
  if (!known->second.insert(session).second) return;
  cached_by_[session].emplace(path);
  memory_.add(bytes_of(path));
}

size_t CacheTable::cached_by(SessionId session) const {
  const auto known = cached_by_.find(session);
  return known == cached_by_.end() ? 0 : known->second.size();
}

bool CacheTable::has_copies(std::string_view path) const {
  const auto round = rounds_.find(path);
  return cachers_.contains(path) || (round != rounds_.end() && !round->second.waiting.empty());
}

bool CacheTable::admit(const std::vector<std::string_view>& paths, Zxid zxid) {
  if (std::ranges::any_of(paths, [this](std::string_view path) { return has_copies(path); })) return false;
  if (paths.size() > kRecordedNamesMax) return passed(zxid), true;
  for (const std::string_view path : paths) {
    changing_[path] = zxid;
    admitted_.emplace_back(zxid, path);
  }
  return true;
}

CacheTable::Round& CacheTable::begin_round(std::string_view path) {
  const auto round = rounds_.try_emplace(std::string(path)).first;
  if (const auto cachers = cachers_.find(round->first); cachers != cachers_.end()) {
    round->second.waiting = std::move(cachers->second);
    round->second.last_told.reset();
    cachers_.erase(cachers);
    untold_.push_back(round->first);
  }
  return round->second;
}

void CacheTable::hold(const std::vector<std::string_view>& paths, Ticket ticket) {
  Held held;
  const bool is_large = paths.size() > kRecordedNamesMax;
  if (is_large) large_changes_.insert(ticket);
  for (const std::string_view path : paths) {  // first: they may be views of our own, which move below
    if (!is_large || has_copies(path)) held.paths.emplace_back(path);
  }
  std::ranges::sort(held.paths);
  held.paths.erase(std::ranges::unique(held.paths).begin(), held.paths.end());
  for (const std::string& path : held.paths) {
    Round& round = begin_round(path);
    round.tickets.insert(ticket);
    if (!round.waiting.empty()) ++held.not_ready;
  }
  tickets_.emplace(ticket, std::move(held));
}

void CacheTable::wait_also_for(std::string_view path, Ticket ticket) {
  Round& round = begin_round(path);
  if (round.waiting.empty()) return;
  round.others.push_back(ticket);
  ++tickets_.at(ticket).not_ready;
}

std::optional<CacheTable::Invalidation> CacheTable::take_invalidation() {
  for (; !untold_.empty(); untold_.pop_front()) {
    const auto found = rounds_.find(untold_.front());
    if (found == rounds_.end()) continue;
    Round& round = found->second;
    const auto next = round.last_told ? round.waiting.upper_bound(*round.last_told) : round.waiting.begin();
    if (next == round.waiting.end()) continue;
    round.last_told = *next;
    return Invalidation{*next, found->first};
  }
  return std::nullopt;
}

const std::string* CacheTable::next_name(std::string_view path) const {
  const auto cached = cachers_.upper_bound(path);
  const auto round = rounds_.upper_bound(path);
  if (round == rounds_.end()) return cached == cachers_.end() ? nullptr : &cached->first;
  return cached == cachers_.end() || round->first < cached->first ? &round->first : &cached->first;
}

void CacheTable::hold_until_open(Ticket ticket) {
  Held& held = tickets_.at(ticket);
  held.until_open = true;
  ++held.not_ready;
}

void CacheTable::open() {
  for (auto& [ticket, held] : tickets_) {
    if (std::exchange(held.until_open, false) && --held.not_ready == 0) ready_.push_back(ticket);
  }
}

void CacheTable::one_less(Ticket ticket) {
  if (--tickets_.at(ticket).not_ready == 0) ready_.push_back(ticket);
}

void CacheTable::acknowledged(SessionId session, std::string_view path) {
  const auto round = rounds_.find(path);
  if (round == rounds_.end() || round->second.waiting.erase(session) == 0) return;
  const auto by = cached_by_.find(session);
  memory_.remove(bytes_of(path));
  by->second.erase(round->first);
  if (by->second.empty()) cached_by_.erase(by);
  if (!round->second.waiting.empty()) return;
  for (const Ticket ticket : round->second.tickets) one_less(ticket);
  for (const Ticket ticket : std::exchange(round->second.others, {})) one_less(ticket);
  if (round->second.tickets.empty()) rounds_.erase(round);
}

bool CacheTable::session_ended(SessionId session, Budget& budget) {
  for (auto by = cached_by_.find(session); by != cached_by_.end(); by = cached_by_.find(session)) {
    if (budget.is_spent()) return false;
    budget.spend(cost::kUpdate);
    const auto cachers = cachers_.find(*by->second.begin());
    if (cachers == cachers_.end()) {
      acknowledged(session, std::string(*by->second.begin()));
      continue;
    }
    memory_.remove(bytes_of(cachers->first));
    cachers->second.erase(session);
    if (cachers->second.empty()) cachers_.erase(cachers);
    by->second.erase(by->second.begin());
    if (by->second.empty()) cached_by_.erase(by);
  }
  return true;
}

void CacheTable::applied(Zxid zxid) {
  if (passed_ <= zxid) passed_ = Zxid();
  while (!admitted_.empty() && admitted_.front().first <= zxid) {
    const auto changing = changing_.find(admitted_.front().second);
    if (changing != changing_.end() && changing->second <= zxid) changing_.erase(changing);
    admitted_.pop_front();
  }
}

void CacheTable::forget(Ticket ticket) {
  const auto held = tickets_.find(ticket);
  if (held == tickets_.end()) return;
  for (const std::string& path : held->second.paths) {
    const auto round = rounds_.find(path);
    round->second.tickets.erase(ticket);
    // The sessions that have not answered yet will, and no change waits for them. The name stays uncacheable until
    // then: an answer must not be taken for one to a later round.
    if (round->second.tickets.empty() && round->second.waiting.empty()) rounds_.erase(round);
  }
  tickets_.erase(held);
  large_changes_.erase(ticket);
}

}  // namespace conclave::frontend::chubby
