// A process that follows the order of a group and holds nobody up (RM-02): there may be any number. It has a parent, a
// member or another listener, which mends what it misses, and it can be one itself.
//
// Where the network carries datagrams to all, each message is sent once. Who sees a gap, or hears that there is more,
// waits for a random time and complains to all, unless it hears that complaint from another one (RM-03). The third
// complaint about one gap goes to the parent; without datagrams the first one does. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <variant>
#include <vector>

#include "base/random.h"
#include "base/time.h"
#include "group/feed/output.h"
#include "group/feed/parent.h"

namespace conclave::group::feed {

class Listener {
 public:
  struct Heard {
    uint64_t position = 0;
    Settled message;
  };
  struct Output : feed::Output {
    // To the program. Of views that follow each other closely it may hear the last one alone.
    std::vector<std::variant<Heard, View>> deliver;
  };

  // `state_at`: the program has the state after the order up to there, in this view.
  Listener(Identity self, MemberId parent, const Options& options, const View& view, uint64_t state_at, uint64_t seed);

  void set_parent(MemberId parent) { parent_id_ = parent; }
  void receive(Instant now, const Stretch& stretch);
  void receive(const Began& began);
  void receive(Instant now, MemberId from, const Complaint& complaint);
  Parent& as_parent() { return parent_; }

  Output take_output(Instant now);
  Instant deadline() const { return deadline_; }
  // All up to here is delivered.
  uint64_t last() const { return parent_.history().last(); }
  uint64_t complaints() const { return complaints_; }

 private:
  // What it lacks first.
  struct Gap {
    uint64_t first = 0;
    uint64_t last = 0;
    int complaints = 0;
    Instant next;
  };
  bool has_room() const;
  void keep(uint64_t position, const Settled& message);
  void deliver();
  void look_for_gap(Instant now);
  void complain(Instant now);
  Duration pause(int complaints);

  const Identity self_;
  const Options options_;
  MemberId parent_id_;
  Random random_;
  Parent parent_;
  View view_;
  std::deque<View> views_;               // that begin later
  std::map<uint64_t, Settled> waiting_;  // by position: came too early
  size_t waiting_bytes_ = 0;
  uint64_t known_;  // the last position that there is
  std::optional<Gap> gap_;
  uint64_t complaints_ = 0;
  Instant deadline_;
  Output output_;
};

}  // namespace conclave::group::feed
