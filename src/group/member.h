// The contract of process groups: one member, from the view in which it begins until it has left or is left out. Event
// in, output out; no clock, no disk, no network. docs/internals/protocols/groups.md explains the protocol.
//
// Promises of the members to whoever drives them:
//   V1  Views are numbered without gaps, and there is one of each number.
//   V2  Members that go from one view into the next together have delivered the same messages in the first.
//   V3  A message is delivered once, unchanged, and only if it was sent.
//   V4  Messages of one member are delivered in the order sent, whatever their `Order`.
//   V5  `causal`: after all that its sender had delivered.
//   V6  `total`: causal, and no two members deliver two of them in different order.
//   V7  `safe`: total, and delivered nowhere before all members of this view, or all of the next, hold it.
//   V8  What a member sent that stays is delivered.
//   V9  One survivor is enough; the cell is asked only when somebody comes or goes.
// Below `safe` V2 and V6 hold among those that go on: a member that is left out may have delivered what no other ever
// does, or in another order.
// Promises of the driver: events come one at a time; messages from one member arrive in the order sent, once, and
// after connected() from the first one lost on; the cell's file holds the first view that was written over its
// predecessor; the parts of an output are done in their order.
//
// A view changes in steps from which there is no way back. A member that believes another one gone, or hears that
// somebody has stopped, stops: it sends, delivers and acknowledges nothing more. All tell what they hold. The cut is
// all that they hold together, and they give each other what is missing. When all who stay hold the cut, each may
// propose the next view to the cell; the first counts.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <variant>
#include <vector>

#include "group/log.h"
#include "group/message.h"
#include "group/sending/followers.h"
#include "group/sending/own.h"
#include "group/view.h"

namespace conclave::group {

// --- output, besides messages

struct Delivered {
  MemberId sender;
  Item item;  // its `sender` is a place in the view delivered last
};
// The state is wanted for a newcomer, as it is here among the deliveries: after the messages `at`.
struct Save {
  MemberId newcomer;
  Progress at;
};
using Delivery = std::variant<Delivered, View, Save>;

struct Output {
  std::vector<Envelope> send;
  std::vector<Delivery> deliver;  // to the program, in this order
  // Write this view to the cell's file, unless one of its number or a higher one is there; then tell in_file() what is.
  std::optional<View> propose;
  bool read = false;  // tell in_file() which view is there
  // It is in no view any more. Its messages up to this number count, no later one does.
  std::optional<uint64_t> out;
};

class Member {
 public:
  // REQUIRES: it is in `view`, and the program has the state of when that began.
  Member(MemberId self, View view);

  // --- events
  // Sends to all, itself included; the number of the message. REQUIRES: at most kMessageMax bytes.
  uint64_t multicast(Order order, Blob content);
  void receive(MemberId from, Message message);
  // A new stream to it has begun. Of what went before, nobody knows what arrived.
  void connected(MemberId to);
  // Nothing can be sent to it until connected().
  void disconnected(MemberId to);
  // It is believed to be gone, or that turns out to be wrong.
  void suspect(MemberId who, bool gone);
  // It is this member's turn to replace the view: because of a suspicion, a newcomer, a leaver, or a change that began
  // and does not end. The cell is asked first if nobody is lost: without one the group goes on as it is.
  void change();
  // The view in the cell's file.
  void in_file(const View& there);
  // The change under way waits for no newcomer any more.
  void leave_newcomer() { waits_for_newcomer_ = false; }
  // All hear again what this member holds, and that it lives.
  void beat();
  void leave() { leaves_ = true; }
  // Whether more messages are accepted. While they are not, this member is *full*: it blocks the others, and says so.
  void take_more(bool more) { takes_more_ = more; }

  // What has come of the events since the last call: at the end of each turn.
  Output take_output();

  // --- what it knows
  MemberId id() const { return id_; }
  const View& view() const { return view_; }
  Place place() const { return self_; }
  bool stopped() const { return stopped_; }
  // Somebody comes, goes or is gone: change() is due at one of the members.
  bool change_is_due() const;
  // Those that would go on to the next view now.
  Places staying() const { return staying_; }
  // What another member has told last, in this view.
  const Report& report(Place place) const { return peers_[place].report; }
  const Progress& held() const { return held_; }
  const Progress& delivered() const { return delivered_; }
  // What all members hold.
  const Progress& stable() const { return stable_; }
  // Bytes of its own messages that not all members hold.
  uint64_t unheld_bytes() const { return own_.bytes(); }
  // The member without which all would hold most of these.
  std::optional<MemberId> slow_one() const;
  // Whether that member accepts no more messages, because its program is too far behind.
  bool is_full(Place place) const { return place == self_ ? !takes_more_ : (report(place).unheard >> place & 1) != 0; }
  // Of all members, that somebody may still need.
  size_t messages_kept() const { return log_.size(); }
  // The number of its last message.
  uint64_t number() const { return own_.number(); }

 private:
  friend class Fold;

  struct Peer {
    Report report;      // its last one; until there is one, that it holds what the view counts
    bool here = false;  // it has told something in this view
    bool linked = false;
    // What was sent since connected().
    bool told_view = false;
    bool told_report = false;
    uint64_t own = 0;    // of this member's messages, the last
    uint64_t order = 0;  // the last position
    Progress mended;     // between a stop and the next view: so much it has
  };

  // --- member.cc: within a view
  bool is_head() const { return self_ == 0; }
  size_t size() const { return view_.members.size(); }
  void send_in_view(const Item& item);
  void take(Place from, Batch batch);
  void hold_more();
  bool order_more();
  void deliver_more(const Progress& limit, uint64_t safe_to);
  Report own_report() const;
  void tell_others();
  void tell_news(Place to, Batch* batch);

  // --- change.cc: from one view to the next
  bool stays(size_t place) const { return (staying_ >> place & 1) != 0; }
  void choose_staying();
  const Report& last_report(size_t place) const { return place == self_ ? told_ : peers_[place].report; }
  void stop();
  void mend(Place to, Batch* batch);
  template <class Part>
  bool is_giver(Part part) const;
  bool defers_to_others() const;
  void propose();
  std::optional<std::vector<Identity>> newcomers(const Progress& cut) const;
  void begin(const View& next);
  void enter(const View& next);
  void end(uint64_t counted);

  const MemberId id_;
  View view_;
  Place self_;
  std::array<Peer, kMembersMax> peers_;  // by place; the own one is not used
  Own own_;
  Log log_;
  std::array<std::deque<Item>, kMembersMax> handed_;  // the head: messages that wait for a place in the order
  Progress held_;
  Progress stable_;  // what all members hold
  Progress delivered_;
  Followers followers_;

  Report told_;         // its own last report
  Places unheard_ = 0;  // believed to be gone
  Places staying_;
  bool stopped_ = false;
  bool leaves_ = false;
  bool takes_more_ = true;
  bool asks_cell_ = false;  // which view is there, before a change for which nobody is lost
  bool proposes_ = false;
  bool waits_for_newcomer_ = true;
  bool ended_ = false;
  Output output_;
};

inline constexpr size_t kMessageMax = size_t{1} << 20;
// A member sends no more while so many bytes of its messages are not held by all.
inline constexpr size_t kWindowBytes = size_t{4} << 20;

}  // namespace conclave::group
