// Gives new changes to the watches that are level. A round takes all revisions since the previous one, finds the
// watches of each change, and then delivers to each watch once. It may take many turns of the loop, while watches come
// and go. Loop thread only.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>

#include "base/work/budget.h"
#include "frontend/etcd/watches/watch.h"

namespace conclave::frontend::etcd {

class Distribution {
 public:
  class Receiver {
   public:
    virtual ~Receiver() = default;
    // `changes` are all that the watch lacks up to the revision `through`. False: it cannot take them now.
    virtual bool deliver(Watch& watch, std::span<const uint64_t> changes, int64_t through, Budget& budget) = 0;
    // The watch must be removed from here, and read the history from the revision `next` on.
    virtual void fall_behind(Watch& watch, int64_t next) = 0;
  };

  Distribution(const keys::Keyspace& keyspace, Receiver& receiver) : keyspace_(keyspace), receiver_(receiver) {
    skip();
  }

  // The first revision of the next round.
  int64_t next() const { return next_; }
  // All level watches have every change up to this revision.
  int64_t delivered() const { return delivered_; }

  // REQUIRES: the watch needs no revision before next().
  void add(Watch& watch);
  void remove(Watch& watch);

  // Returns true when all revisions are delivered.
  bool advance(Budget& budget);
  // Call it after a compaction, before the next sweep: level watches lose nothing to it.
  void keep_history();
  // Gives up the revisions that are not delivered.
  void skip();

 private:
  // Watches are indexed by their filters, so that a change costs nothing for those that do not want it.
  enum Wants : size_t { kPuts = 1, kDeletions = 2, kBoth = 3 };
  SpanIndex& index_of(const Watch& watch);
  bool match(Budget& budget);
  bool match(const SpanIndex& index, const keys::Version& change, Budget& budget);
  bool deliver(Budget& budget);

  const keys::Keyspace& keyspace_;
  Receiver& receiver_;
  std::array<SpanIndex, 4> indexes_;
  int64_t next_ = 0;
  int64_t delivered_ = 0;
  keys::Pin pin_;

  // The round.
  uint64_t position_ = 0;
  uint64_t end_ = 0;
  bool is_at_filtered_ = false;          // the watches without a filter have been matched with that change
  std::shared_ptr<Watch> last_matched_;  // with that change, if a slice ended there
  std::deque<std::shared_ptr<Watch>> recipients_;
  size_t due_in_all_ = 0;
};

}  // namespace conclave::frontend::etcd
