#include "frontend/chubby/calls/admission.h"

#include <algorithm>

#include "base/probe.h"

namespace conclave::frontend::chubby {
namespace {

// Sizes of calls, as they are charged.
constexpr size_t kSmallCallBytes = 4 << 10;
constexpr size_t kModestCallBytes = 64 << 10;

}  // namespace

bool may_change(const wire::Call& call) {
  switch (call.body_case()) {
    case wire::Call::kOpen:
    case wire::Call::kClose:
    case wire::Call::kSetContents:
    case wire::Call::kSetAcl:
    case wire::Call::kDelete:
    case wire::Call::kAcquire:
    case wire::Call::kAwaitLock:
    case wire::Call::kRelease:
    case wire::Call::kEndSession:
    case wire::Call::kPrepare:
      return true;
    default:
      return false;
  }
}

bool Admission::admit(Asked& asked, bool is_only_call, bool is_decision) {
  // A change that waits at the gate exists as a call, as a pending request, and as a held request.
  const size_t bytes = 1024 + 3 * asked.call.ByteSizeLong();
  // The calls behind a Reopen need its handles, and the calls that take the room may be waiting for a decision.
  const bool is_urgent = asked.call.has_reopen() || (is_decision && bytes <= kModestCallBytes);
  const bool fits = has_room(bytes, is_only_call);
  if (!is_urgent && !(may_change(asked.call) ? keep_order(asked, fits) : fits)) {
    CONCLAVE_PROBE("chubby.call-without-room");
    return false;
  }
  asked.memory.emplace(memory_, bytes);
  return true;
}

// Sessions that pipeline calls leave half of the room to the others, large calls leave a quarter, and each session may
// always make one small call.
bool Admission::has_room(size_t bytes, bool is_only_call) const {
  const size_t limit = std::min(account_.buffers_max() / 4, 4 * limits_.buffers.request_bytes_max);
  if (!is_only_call) return memory_->bytes() < limit / 2;
  return bytes <= kSmallCallBytes || memory_->bytes() < (bytes <= kModestCallBytes ? limit : limit / 4 * 3);
}

// Returns whether the change may begin now, and otherwise remembers it.
bool Admission::keep_order(const Asked& asked, bool fits) {
  if (fits && !to_repeat_.contains(asked.session)) return true;
  absl::btree_set<uint64_t>& numbers = to_repeat_[asked.session];
  numbers.erase(numbers.begin(), numbers.lower_bound(asked.call.answered_below()));  // the client has given them up
  const auto own = numbers.insert(asked.call.number()).first;
  const bool may_begin = fits && own == numbers.begin();
  if (may_begin) numbers.erase(own);
  // A client that follows the protocol never has more calls without an answer.
  if (numbers.size() > limits_.calls_max + limits_.handles_max) numbers.erase(std::prev(numbers.end()));
  if (numbers.empty()) to_repeat_.erase(asked.session);
  return may_begin;
}

}  // namespace conclave::frontend::chubby
