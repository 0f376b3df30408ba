// What members of a group tell each other. Between two of them each has a stream to the other, so messages arrive in
// the order sent; when a stream breaks its last ones are lost, and it begins anew (Member::connected). wire/group has
// their bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "group/order.h"
#include "group/progress.h"
#include "group/view.h"

namespace conclave::group {

constexpr bool is_ordered(Order order) {
  return order >= Order::total;
}

// What a message comes after, beside its sender's former ones. Only what none of those needed already.
struct Needs {
  std::vector<std::pair<Place, uint64_t>> numbers;  // a member's messages up to this one
  uint64_t order = 0;                               // the order up to this position
  friend bool operator==(const Needs&, const Needs&) = default;
};

// A message that a program sends to the group.
struct Item {
  Place sender = 0;
  Order order = Order::safe;
  uint64_t number = 0;  // of its sender, from 1
  Needs needs;
  Blob content;
  friend bool operator==(const Item&, const Item&) = default;
};

// --- between members of one view

// What its sender holds. Repeated at least every Timing::beat.
struct Report {
  Progress held;
  bool stopped = false;  // it sends, delivers and orders nothing more in this view
  bool leaves = false;   // it wants to be in no further view
  // Members that it believes to be gone, or cannot reach. Its own bit means that it is full (Member::take_more);
  // older releases ignore that bit.
  Places unheard = 0;
  // A newcomer that follows this member, wants to take part, and holds so much.
  struct Newcomer {
    Identity who;
    Progress held;
    friend bool operator==(const Newcomer&, const Newcomer&) = default;
  };
  std::optional<Newcomer> newcomer;
  friend bool operator==(const Report&, const Report&) = default;
};

// Of one turn. What the receiver has already it ignores.
struct Batch {
  uint64_t view = 0;
  std::vector<Item> direct;   // the sender's own, and missing ones of others between a stop and the next view
  std::vector<Item> handed;   // to the head: the sender's own that are to get a place in the order
  uint64_t first = 0;         // position of the first in `ordered`
  std::vector<Item> ordered;  // from the head; without their content if the receiver sent them
  std::optional<Report> report;
  friend bool operator==(const Batch&, const Batch&) = default;
};

// The next view has begun, with or without the receiver. Its key does not travel: the cell's file has it.
struct Began {
  View view;
  friend bool operator==(const Began&, const Began&) = default;
};

// --- between a newcomer and the member that it follows

// From the newcomer, the first message: it wants the state, and what comes after.
struct Follow {
  Identity who;
  friend bool operator==(const Follow&, const Follow&) = default;
};
// The answer: the state that follows in Parts is that after these messages of this view.
struct Begins {
  View view;
  Progress at;
  friend bool operator==(const Begins&, const Begins&) = default;
};
struct Part {
  Blob bytes;
  bool last = false;
  friend bool operator==(const Part&, const Part&) = default;
};
// Messages after that state, in an order in which they may be delivered: as soon as `stable` covers them. A Began among
// them says that of all that its view counts; what came beyond that counts for nothing.
struct Passed {
  std::vector<Item> items;
  Progress stable;
  friend bool operator==(const Passed&, const Passed&) = default;
};
// From the newcomer: it holds so much. `ready`: and wants to take part.
struct Holds {
  uint64_t view = 0;
  Progress held;
  bool ready = false;
  friend bool operator==(const Holds&, const Holds&) = default;
};

// --- between a listener and its parent, and as datagrams to all that listen (feed/)

// A message that has a place in the order, and that no view can leave out any more.
struct Settled {
  MemberId sender;
  uint64_t view = 0;
  Blob content;
  friend bool operator==(const Settled&, const Settled&) = default;
};
// Some of them, one after the other. None: there is nothing from `first` on yet.
struct Stretch {
  uint64_t first = 1;
  std::vector<Settled> messages;
  friend bool operator==(const Stretch&, const Stretch&) = default;
};
// A listener lacks these. It says so to all, and at last to its parent.
struct Complaint {
  MemberId from;
  MemberId parent;
  uint64_t first = 0;
  uint64_t last = 0;
  friend bool operator==(const Complaint&, const Complaint&) = default;
};
// The first message to a parent: what comes after `has` is wanted. The answer is Begins, where it goes on from. If that
// is another position, or `has` is nothing, the state follows, as for a newcomer.
struct Listen {
  Identity who;
  std::optional<uint64_t> has;
  bool by_datagrams = false;  // it hears what is told to all, and needs the rest only when it complains
  friend bool operator==(const Listen&, const Listen&) = default;
};
// The answer of a parent that has enough children: try these.
struct Full {
  std::vector<Identity> children;
  friend bool operator==(const Full&, const Full&) = default;
};

using Message = std::variant<Batch, Began, Follow, Begins, Part, Passed, Holds, Stretch, Complaint, Listen, Full>;

struct Envelope {
  MemberId to;
  Message message;
};

}  // namespace conclave::group
