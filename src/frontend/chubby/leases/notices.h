// The notices to one session in one epoch, in order, until it has acted on them (CH-69). Pure.
//
//   N1  Sequences are 1, 2, 3 ... without gap. A notice is in every KeepAlive reply until it is acknowledged.
//   N2  Beyond a limit, events are dropped and one FailOver notice tells the client to read again. Invalidations are
//       never dropped; there is at most one pending for each name that the session may cache.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "wire/chubby/message.h"

namespace conclave::frontend::chubby {

namespace wire = conclave::wire::chubby;

// What the client did about its notices.
struct ActedOn {
  std::vector<std::string> dropped;  // names that it has no longer cached
  bool fail_over = false;            // it knows of the new master
};

class Notices {
 public:
  void invalidate(std::string path) { add().mutable_invalidation()->set_path(std::move(path)); }
  void fail_over() { add().mutable_fail_over(); }
  void event(const wire::Event& event) {
    *add().mutable_event() = event;
    event_bytes_ += bytes_of(event);
  }
  // N2. `told` is the last notice that was sent. A FailOver after it covers these events too. If one has been sent, the
  // next is added when the client acknowledges, so that a client that has stopped does not collect them.
  void events_lost(uint64_t told) {
    if (waiting_.empty() || !waiting_.back().has_fail_over()) return fail_over();
    if (last_ <= told) owes_fail_over_ = true;
  }

  // What the client has acted on is not known (Y3): it is to begin with a FailOver, and act on all others again.
  void begin_with_fail_over() {
    if (waiting_.empty() || !waiting_.front().has_fail_over()) waiting_.emplace(waiting_.begin())->mutable_fail_over();
    renumber(acknowledged_);
  }
  // The waiting ones follow this sequence from now on.
  void renumber(uint64_t acknowledged) {
    last_ = acknowledged_ = acknowledged;
    for (wire::Notice& notice : waiting_) notice.set_sequence(++last_);
  }

  // Everything up to `sequence` was acted on.
  ActedOn acknowledge(uint64_t sequence) {
    ActedOn out;
    auto rest = waiting_.begin();
    for (; rest != waiting_.end() && rest->sequence() <= sequence; ++rest) {
      wire::Notice& notice = *rest;
      if (notice.has_invalidation()) out.dropped.push_back(std::move(*notice.mutable_invalidation()->mutable_path()));
      if (notice.has_fail_over()) out.fail_over = true;
      if (notice.has_event()) event_bytes_ -= bytes_of(notice.event());
      acknowledged_ = notice.sequence();
    }
    waiting_.erase(waiting_.begin(), rest);
    if (waiting_.capacity() > 4 * waiting_.size() + 16) waiting_.shrink_to_fit();
    if (std::exchange(owes_fail_over_, false)) fail_over();
    return out;
  }

  bool empty() const { return waiting_.empty(); }
  size_t size() const { return waiting_.size(); }
  size_t event_bytes() const { return event_bytes_; }
  uint64_t last() const { return last_; }
  uint64_t acknowledged() const { return acknowledged_; }
  const std::vector<wire::Notice>& waiting() const { return waiting_; }

 private:
  static size_t bytes_of(const wire::Event& event) { return 160 + event.child().size(); }
  wire::Notice& add() {
    wire::Notice& notice = waiting_.emplace_back();
    notice.set_sequence(++last_);
    return notice;
  }

  std::vector<wire::Notice> waiting_;
  uint64_t last_ = 0;
  uint64_t acknowledged_ = 0;
  size_t event_bytes_ = 0;
  bool owes_fail_over_ = false;
};

}  // namespace conclave::frontend::chubby
