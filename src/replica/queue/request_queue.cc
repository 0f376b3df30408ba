#include "replica/queue/request_queue.h"

#include <utility>

#include "base/assert.h"

namespace conclave::replica {

void RequestQueue::clear() {
  unfinished_.reset();
  ready_.clear();
  holds_.clear();
}

bool RequestQueue::is_next(Priority priority) const {
  if (priority == Priority::immediate) return true;
  return !unfinished_ && (ready_.empty() || priority < ready_.begin()->first.priority);
}

void RequestQueue::push(TakenRequest&& taken) {
  CONCLAVE_ASSERT(taken.arrival != 0 && taken.arrival <= arrivals_);
  const Place place{taken.tag.number == 0 ? Priority::master : Priority::client, taken.arrival};
  const size_t before = ready_.size();
  ready_.emplace_hint(ready_.end(), place, std::move(taken));
  CONCLAVE_ASSERT(ready_.size() == before + 1);
}

void RequestQueue::push_all(std::deque<TakenRequest> requests) {
  for (TakenRequest& taken : requests) push(std::move(taken));
}

TakenRequest RequestQueue::pop() {
  CONCLAVE_ASSERT(any_ready() && !unfinished_);
  return std::move(ready_.extract(ready_.begin()).mapped());
}

void RequestQueue::suspend(TakenRequest&& taken) {
  CONCLAVE_ASSERT(!unfinished_);
  unfinished_ = std::move(taken);
}

TakenRequest RequestQueue::resume() {
  CONCLAVE_ASSERT(unfinished_);
  return *std::exchange(unfinished_, std::nullopt);
}

bool RequestQueue::release(uint64_t ticket, std::function<void()>& evaluated) {
  std::deque<TakenRequest> released = holds_.release(ticket);
  if (released.empty()) return false;
  released.front().evaluated = std::move(evaluated);
  push_all(std::move(released));
  return true;
}

std::optional<TakenRequest> RequestQueue::pop_overdue(Instant then) {
  std::deque<TakenRequest> waited = holds_.waited_since(then);
  if (waited.empty()) return std::nullopt;
  TakenRequest overdue = std::move(waited.front());
  waited.pop_front();
  push_all(std::move(waited));
  return overdue;
}

}  // namespace conclave::replica
