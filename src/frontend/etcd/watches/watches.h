// All watches of a replica. Those that are level are in an index, and get the changes of a turn of the loop at its end.
// One whose client is slow, or that starts in the past, has no queue: it reads the history, in turns with the others,
// until it is level. Loop thread only.
//
// Invariants:
//   W1  A watch gets each change of its range from its start on once, in order; a message has whole revisions.
//   W2  The revision in the header of events, or of progress, says that the watch has all changes up to it.
//   W3  A watch that would miss a change, since that is compacted, is canceled and told so.
//   W4  No change reaches a watch whose user has lost the right to read its range before that change.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <unordered_map>

#include "base/alive.h"
#include "frontend/etcd/watches/watch.h"

namespace conclave::frontend::etcd {

class Watches {
 public:
  explicit Watches(Cell& cell);

  void on_request(const CallPtr& call, api::WatchRequest request);
  // The stream has ended.
  void forget(const Call& call);

  // After every transaction.
  void on_applied();
  void on_state_replaced();
  // Ends all streams, so that their clients go on at a replica that hears of changes.
  void end_all();
  // Call it a few times a second.
  void on_tick();

  size_t size() const { return all_.size(); }
  size_t behind() const { return behind_.size(); }

 private:
  struct Stream {
    CallPtr call;
    std::map<int64_t, std::unique_ptr<Watch>> watches;
    int64_t next_id = 0;
    bool wants_progress = false;
    int64_t has_all_before = 0;  // the last revision for which all its watches were found level
  };

  void create(Stream& stream, api::WatchCreate request);
  // For the client; empty: it may be created.
  std::string why_refused(const Stream& stream, const api::WatchCreate& request) const;
  keys::Code check_right(const Call& call, keys::Span span) const;
  // `response`: with the reason.
  void cancel(Watch& watch, api::WatchResponse response);
  void remove(Watch& watch);

  void distribute();
  void fall_behind(Watch& watch, int64_t next);
  void all_fall_behind();
  void catch_up_after(Duration pause);
  void catch_up();
  // One message at most. Returns the work done, in bytes.
  size_t catch_up(Watch& watch);
  void cancel_forbidden();
  void answer_progress(Stream& stream);
  void report_progress();

  Cell& cell_;
  std::unordered_map<const Call*, Stream> streams_;  // never iterated where order matters
  std::map<uint64_t, Watch*> all_;                   // by number
  std::map<uint64_t, Watch*> behind_;
  std::map<uint64_t, const Call*> wanting_progress_;  // in the order of their requests
  SpanIndex level_;
  uint64_t last_number_ = 0;
  uint64_t turn_ = 0;  // the number at which the catching up goes on
  size_t bytes_ = 0;
  int64_t next_;  // the first revision that is not distributed
  uint64_t users_revision_;
  bool distributes_soon_ = false;
  bool catches_up_soon_ = false;
  Instant next_progress_;
  Alive alive_;
};

}  // namespace conclave::frontend::etcd
