// All watches of a replica. Those that are level get new changes from the distribution.
// One whose client is slow, or that starts in the past, has no queue: it reads the history, in turns with the others,
// until it is level. Whatever concerns many watches is a job. Loop thread only.
//
// Invariants:
//   W1  A watch gets each change of its range from its start on once, in order; a message has whole revisions.
//   W2  The revision in the header of events, or of progress, says that the watch has all changes up to it.
//   W3  A watch that would miss a change, since that is compacted, is canceled and told so.
//   W4  No change reaches a watch while its user lacks the right to read its range.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <unordered_map>

#include "base/alive.h"
#include "frontend/etcd/watches/catch_up.h"
#include "frontend/etcd/watches/distribution.h"
#include "frontend/etcd/watches/event_encoder.h"

namespace conclave::frontend::etcd {

class Watches final : Distribution::Receiver {
 public:
  explicit Watches(Cell& cell);

  void on_request(const CallPtr& call, api::WatchRequest request);
  // The stream has ended.
  void forget(const Call& call);

  // After every transaction.
  void on_applied();
  void on_state_replaced();
  // Call it a few times a second.
  void on_tick();

  size_t size() const { return all_.size(); }
  size_t behind() const { return behind_; }
  // The watch with the lowest number above this one, or null.
  const Watch* after(uint64_t number) const {
    const auto next = all_.upper_bound(number);
    return next == all_.end() ? nullptr : next->second;
  }

 private:
  struct Stream {
    Stream(Watches& all, CallPtr its_call);

    const CallPtr call;
    const uint64_t number;
    std::map<int64_t, std::shared_ptr<Watch>> watches;
    int64_t next_id = 0;
    std::map<uint64_t, Watch*> behind;  // by number
    uint64_t turn = 0;                  // the number at which the catching up goes on
    size_t throttled_in_a_row = 0;      // the stream waits only when all that are behind are throttled
    std::unique_ptr<CatchUp> catch_up;
    // For a while, a compaction does not affect the watches with `is_pinned`.
    keys::Pin pin;
    int64_t pinned_from = 0;  // a revision
    Instant pinned_at{0};
    std::multiset<int64_t> starts;  // of the watches that have asked for a start revision
    int64_t progress_min = 0;       // progress must not go back behind a revision that the client has seen
    bool wants_progress = false;
    env::Job job;
  };

  void create(Stream& stream, api::WatchCreate request);
  // For the client; empty: it may be created.
  std::string why_refused(const Stream& stream, const api::WatchCreate& request) const;
  keys::Code check_right(const keys::Caller& caller, keys::Span span) const;
  // `response`: with the reason.
  void cancel(Watch& watch, api::WatchResponse response);
  void remove(Watch& watch);
  // False while the state is being replaced.
  bool is_readable() const { return cell_.why_unreadable().ok(); }
  // Cancels the watch if not.
  bool is_permitted(Watch& watch);
  void recheck_permissions();
  // Calls `visit(Watch&)` for the watches from the number `*next` on. Returns true after the last one.
  template <class Visit>
  bool visit_all(uint64_t* next, Budget& budget, Visit visit);

  env::Progress distribute(Budget& budget);
  bool deliver(Watch& watch, std::span<const uint64_t> changes, int64_t through, Budget& budget) override;
  void fall_behind(Watch& watch, int64_t next) override;
  void put_behind(Watch& watch);

  // The job of a stream.
  env::Progress serve(Stream& stream, Budget& budget);
  // Returns false if the next watch has to wait for its tenant's rate limit.
  bool begin_catch_up(Stream& stream);
  void end_catch_up(Stream& stream, keys::Code code);
  void answer_progress(Stream& stream);
  void report_progress(Watch& watch);

  Cell& cell_;
  std::unordered_map<const Call*, Stream> streams_;  // never iterated where order matters
  std::map<uint64_t, Watch*> all_;                   // by number
  Distribution distribution_;
  EventEncoder encoder_;
  uint64_t last_number_ = 0;
  size_t behind_ = 0;
  env::Reservation memory_{cell_.context().executor.memory(), env::Use::watches};
  int64_t compacted_;
  uint64_t users_revision_;
  uint64_t users_changes_ = 0;
  // After the state was replaced, all level watches fall behind to this revision before anything else is sent.
  std::optional<int64_t> reset_to_;
  // Where the passes over all watches are.
  uint64_t next_to_reset_ = 0;
  uint64_t next_to_check_ = 0;
  uint64_t next_to_report_ = 0;
  bool distributes_soon_ = false;
  Instant next_progress_;
  env::Job distribute_;
  env::Job check_permissions_;
  env::Job report_progress_;
  Alive alive_;
};

}  // namespace conclave::frontend::etcd
