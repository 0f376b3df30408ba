#include "replica/requests/request_queue.h"

#include <iterator>
#include <utility>
#include <variant>

#include "base/assert.h"

namespace conclave::replica {

void RequestQueue::clear() {
  unfinished_.reset();
  ready_.clear();
  holds_.clear();
}

bool RequestQueue::arrive(TakenRequest& taken, Priority priority, bool has_capacity, bool is_catching_up) {
  CONCLAVE_ASSERT((priority == Priority::client) == (taken.tag.number != 0));
  taken.arrival = ++arrivals_;
  if (priority == Priority::client) {
    if (has_capacity && ready_.empty()) return true;
    ready_.push_back(std::move(taken));
    return false;
  }
  if (priority == Priority::immediate || has_capacity) return true;
  if (priority == Priority::upkeep && !unfinished_ && !is_catching_up) return true;
  put_back(std::move(taken));
  return false;
}

TakenRequest RequestQueue::pop() {
  CONCLAVE_ASSERT(any_ready() && !unfinished_);
  TakenRequest first = std::move(ready_.front());
  ready_.pop_front();
  return first;
}

void RequestQueue::put_back(TakenRequest&& taken) {
  ready_.push_front(std::move(taken));
}

void RequestQueue::put_back(std::deque<TakenRequest> requests) {
  ready_.insert(ready_.begin(), std::make_move_iterator(requests.begin()), std::make_move_iterator(requests.end()));
}

bool RequestQueue::has_own_keys_request() const {
  return !ready_.empty() && ready_.front().tag.number == 0 &&
         std::holds_alternative<state::KeysRequest>(ready_.front().get().body);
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
  put_back(std::move(released));
  return true;
}

std::optional<TakenRequest> RequestQueue::pop_overdue(Instant then) {
  std::deque<TakenRequest> waited = holds_.waited_since(then);
  if (waited.empty()) return std::nullopt;
  TakenRequest overdue = std::move(waited.front());
  waited.pop_front();
  put_back(std::move(waited));
  return overdue;
}

}  // namespace conclave::replica
