#include "client/group/state/transfer.h"

#include <iterator>
#include <utility>

#include "base/plant.h"

namespace conclave::group {
namespace {

constexpr size_t kAheadBytes = 1 << 20;               // that a newcomer may not have taken yet
constexpr int kPartsMax = 4;                          // to each in a turn: a millisecond of work
constexpr Duration kFullPause = Duration::millis(1);  // while none takes more

}  // namespace

void Transfer::expect(MemberId newcomer) {
  states_.erase(newcomer);
  Requests& requests = requests_[newcomer];
  ++requests.unanswered;
  requests.wanted = true;
}

bool Transfer::answered(MemberId newcomer) {
  const auto it = requests_.find(newcomer);
  if (it == requests_.end()) return false;
  if (--it->second.unanswered > 0) return CONCLAVE_PLANT(earlier_state_sent);
  return requests_.extract(it).mapped().wanted;
}

void Transfer::remove(MemberId newcomer) {
  states_.erase(newcomer);
  if (const auto it = requests_.find(newcomer); it != requests_.end()) it->second.wanted = false;
}

void Transfer::clear() {
  states_.clear();
  for (auto& [newcomer, requests] : requests_) requests.wanted = false;
}

void Transfer::add(MemberId newcomer, std::deque<Blob> parts) {
  if (parts.empty()) parts.emplace_back();
  states_[newcomer] = std::move(parts);
  if (timer_ == 0) go_on();
}

void Transfer::go_on() {
  bool is_sending = false;
  for (auto it = states_.begin(); it != states_.end();) {
    auto& [to, parts] = *it;
    for (int sent = 0; sent < kPartsMax && !parts.empty() && links_.unsent_bytes(to) < kAheadBytes; ++sent) {
      Blob part = std::move(parts.front());
      parts.pop_front();
      links_.send(to, Part{.bytes = std::move(part), .last = parts.empty()});
      is_sending = true;
    }
    it = parts.empty() ? states_.erase(it) : std::next(it);
  }
  timer_ = states_.empty() ? 0 : executor_.schedule(is_sending ? Duration() : kFullPause, [this] { go_on(); });
}

}  // namespace conclave::group
