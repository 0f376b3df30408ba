#include "replica/queue/holds.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "base/assert.h"

namespace conclave::replica {

void Holds::clear() {
  held_.clear();
  until_gone_.clear();
  behind_.clear();
  endings_.clear();
  ending_parts_.clear();
}

TakenRequest&& Holds::waiting(TakenRequest& taken) const {
  if (taken.waits_since == Instant()) taken.waits_since = clock_.now();
  return std::move(taken);
}

bool Holds::keep_behind(TakenRequest& taken) {
  if (endings_.empty() && behind_.empty()) return false;
  if (const auto ending = endings_.find(taken.get().session); ending != endings_.end()) {
    ending->second.behind.push_back(waiting(taken));
    return true;
  }
  const auto line = line_of(taken.get(), taken.tag);
  const auto behind = line ? behind_.find(*line) : behind_.end();
  if (behind == behind_.end()) return false;
  auto& [first, others] = behind->second;
  CONCLAVE_ASSERT(taken.arrival > (others.empty() ? held_.at(first) : others.back()).arrival);  // M5
  others.push_back(waiting(taken));
  return true;
}

void Holds::hold(TakenRequest&& taken, const std::string& until_gone) {
  ++last_ticket_;
  if (const auto line = line_of(taken.get(), taken.tag)) {
    const bool is_first = behind_.try_emplace(*line, Behind{.first = last_ticket_, .others = {}}).second;
    CONCLAVE_ASSERT(is_first);
  }
  held_.emplace(last_ticket_, waiting(taken));
  if (!until_gone.empty()) until_gone_[until_gone].push_back(last_ticket_);
}

std::deque<TakenRequest> Holds::release(uint64_t ticket) {
  auto held = held_.extract(ticket);
  if (held.empty()) return {};
  std::deque<TakenRequest> out;
  if (const auto line = line_of(held.mapped().get(), held.mapped().tag)) {
    out = std::move(behind_.extract(*line).mapped().others);
  }
  out.push_front(std::move(held.mapped()));
  return out;
}

std::deque<TakenRequest> Holds::deleted_by(const state::Transaction& txn) {
  std::deque<TakenRequest> out;
  for (const state::FactBody& fact : txn.facts) {
    const auto* const deleted = std::get_if<state::DeleteTxn>(&fact);
    if (deleted == nullptr) continue;
    const auto tickets = until_gone_.extract(deleted->path);
    if (tickets.empty()) continue;
    for (const uint64_t ticket : tickets.mapped()) std::ranges::move(release(ticket), std::back_inserter(out));
  }
  return out;
}

std::deque<TakenRequest> Holds::waited_since(Instant then) {
  for (auto node = until_gone_.begin(); node != until_gone_.end(); ++node) {
    std::vector<uint64_t>& tickets = node->second;
    const auto late = std::ranges::find_if(tickets, [&](uint64_t one) { return held_.at(one).waits_since <= then; });
    if (late == tickets.end()) continue;
    const uint64_t ticket = *late;
    tickets.erase(late);
    if (tickets.empty()) until_gone_.erase(node);
    return release(ticket);
  }
  return {};
}

std::vector<TakenRequest> Holds::leave_behind(SessionId session) {
  const auto found = behind_.find({session, ReplicaId()});
  if (session == SessionId() || found == behind_.end()) return {};
  auto& [ticket, others] = found->second;
  TakenRequest& first = held_.at(ticket);
  std::vector<TakenRequest> left;
  const bool first_stays =
      !is_left_behind(first.get()) || std::holds_alternative<state::ReconfigRequest>(first.get().body);
  if (!first_stays) left.push_back(std::move(first));
  std::deque<TakenRequest> kept;
  for (TakenRequest& other : others) {
    if (is_left_behind(other.get())) {
      left.push_back(std::move(other));
    } else {
      kept.push_back(std::move(other));
    }
  }
  others = std::move(kept);
  if (first_stays) return left;
  if (others.empty()) {
    forget(ticket);
    behind_.erase(found);
  } else {  // it takes the place of the first
    first = std::move(others.front());
    others.pop_front();
  }
  return left;
}

void Holds::forget(uint64_t ticket) {
  held_.erase(ticket);
  for (auto& [node, tickets] : until_gone_) std::erase(tickets, ticket);
  std::erase_if(until_gone_, [](const auto& node) { return node.second.empty(); });
}

void Holds::session_ends(TakenRequest&& close, Zxid part) {
  const SessionId session = close.get().session;
  const bool is_new = endings_.emplace(session, Ending{.close = std::move(close), .behind = {}}).second;
  CONCLAVE_ASSERT(is_new);
  ending_parts_.emplace(part, session);
}

std::optional<Holds::Ending> Holds::part_applied(Zxid part) {
  const auto known = ending_parts_.extract(part);
  if (known.empty()) return std::nullopt;
  return std::move(endings_.extract(known.mapped()).mapped());
}

bool Holds::wait_on(SessionId session, std::deque<TakenRequest>& behind) {
  const auto ending = endings_.find(session);
  if (ending == endings_.end()) return false;
  ending->second.behind = std::move(behind);
  return true;
}

size_t Holds::size() const {
  size_t sum = held_.size();
  for (const auto& [line, behind] : behind_) sum += behind.others.size();
  for (const auto& [session, ending] : endings_) sum += 1 + ending.behind.size();
  return sum;
}

}  // namespace conclave::replica
