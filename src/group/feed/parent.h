// The part of a member, or of a listener, that others listen to: a node of the tree of repair (RM-04). It keeps the
// latest messages, passes them to its children, and repeats what somebody complains about. It waits for nobody. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/random.h"
#include "base/time.h"
#include "group/feed/history.h"
#include "group/feed/output.h"

namespace conclave::group::feed {

struct Options {
  size_t history_bytes = size_t{64} << 20;
  size_t children_max = 16;
  bool datagrams = false;                 // the network carries those to all
  Duration pause = Duration::millis(5);   // before a complaint, or the repetition that answers one: up to twice as long
  Duration beat = Duration::millis(100);  // a parent is heard of at least so often
};

class Parent {
 public:
  // It has everything up to position `last`.
  Parent(MemberId self, const Options& options, uint64_t last, uint64_t seed);

  void add(Settled message) { history_.add(std::move(message)); }
  void begin(const View& view) { view_ = view; }
  // Whether it tells all that listen, as the head does.
  void set_source(bool source) { source_ = source; }

  void receive(MemberId from, const Listen& listen);
  // Told to all.
  void receive(Instant now, const Complaint& complaint);
  void receive(const Stretch& stretch);
  // Of a child, on its stream.
  void mend(MemberId child, const Complaint& complaint);
  void gone(MemberId child) {
    children_.erase(child);
    std::erase(save_, child);
  }

  // At the end of each turn. `next`: when there is more to do.
  void take_output(Instant now, Output* out, Instant* next);

  const History& history() const { return history_; }
  std::vector<MemberId> children() const;

 private:
  struct Child {
    Identity who;
    uint64_t sent = 0;
    uint64_t view = 0;
    bool by_datagrams = false;
    Instant told;
  };
  struct Repetition {
    Instant at;
    uint64_t first = 0;
    uint64_t last = 0;
  };
  bool has_room_for(const Identity& listener) const;
  void pass(Child& child, Instant now, Output* out);

  const MemberId self_;
  const Options options_;
  Random random_;
  History history_;
  View view_;
  bool source_ = false;
  uint64_t told_;  // to all, as the source
  Instant told_at_;
  std::map<MemberId, Child> children_;
  std::vector<Repetition> repetitions_;
  std::vector<Envelope> answers_;
  std::vector<MemberId> save_;
};

}  // namespace conclave::group::feed
