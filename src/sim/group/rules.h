// What the promises V1 to V9 of group/member.h forbid, held against all that the processes of a group do. It sees what
// programs see, and what members say that they hold, none of their code.
//
//   views     V1  views are numbered without gaps, all have the same one of a number, and a group ends when all leave
//                 or restarts when all have ended
//   together  V2  those who go on to a view have delivered what it counts, no more and no less
//   once      V3  a message is delivered once, unchanged, and was sent
//   senders   V4  the messages of one member in the order sent
//   causes    V5  after all that its sender had delivered
//   order     V6  the order has one message at each position
//   safe      V7  a `safe` message is delivered when all members of this view, or all of the next, hold it
//   kept      V8  what a member has delivered that stays is counted, and what anybody has delivered that was `safe`
//   states        equal states at the beginning of a view; and at equal positions, if all messages are in the order;
//                 a state that is loaded is whole, and of the position that it is given for; a group restarts empty
//   heard         a listener has at each position the state that members had there: so it hears each message once and
//                 in order, with its sender, or loads a state
//
// ending.h adds those that need an end: alone (V9), history, silence, live, blocked.
#pragma once

#include <array>
#include <cstdint>
#include <fmt/format.h>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "group/member.h"
#include "sim/check/history/history.h"
#include "sim/group/state.h"
#include "sim/world/scheduler.h"

namespace conclave::sim::group {

using conclave::group::Delivered;
using conclave::group::MemberId;
using conclave::group::Order;
using conclave::group::Progress;
using conclave::group::View;

inline constexpr std::array kRules = {"views",  "together", "once",  "senders", "causes",  "order", "safe",   "kept",
                                      "states", "heard",    "alone", "history", "silence", "live",  "blocked"};

class Rules {
 public:
  // `without`: rules that are not looked at. `all_in_order`: there are only `total` and `safe` messages.
  Rules(const Scheduler& clock, std::set<std::string> without, bool all_in_order)
      : clock_(clock), without_(std::move(without)), all_in_order_(all_in_order) {}

  // --- in the cell's file
  // It may be one that was there before.
  void in_file(const View& there);
  // Number 0 before the first one.
  const View& newest() const { return written_.rbegin()->second; }
  void on_view(std::function<void(const View&)> listener) { on_view_ = std::move(listener); }

  // --- at a process
  void leaves(MemberId who) { leaving_.insert(who); }
  void sends(MemberId who, uint64_t number, Order order, BytesView content);
  void holds(MemberId who, uint64_t view, const Progress& held);
  // `state`: after that.
  void delivers(MemberId who, const Delivered& message, const State& state);
  // It enters a view without having loaded a state; enters() follows.
  void founds(MemberId who, const View& view, const State& state);
  void enters(MemberId who, const View& view, const State& state);
  // Of a listener, after each message and view.
  void hears(MemberId who, uint64_t position, const State& state);
  // It takes part no more.
  void is_out(MemberId who);
  // Its process has ended, or goes on under another id.
  void ends(MemberId who) { ended_.insert(who); }
  // Returns a number for the state that it has now, which travels with that state.
  uint64_t saves(MemberId who);
  void loads(MemberId who, uint64_t saved, uint64_t position);

  // Of the sender's messages, the last that `who` has delivered.
  uint64_t delivered(MemberId who, MemberId sender) const;
  // All messages that were sent, and how often one was delivered anywhere.
  uint64_t sent() const { return sent_count_; }
  uint64_t deliveries() const { return deliveries_; }
  uint64_t heard() const { return heard_; }
  // Of all that was seen.
  uint64_t digest() const { return digest_; }

  template <class... Args>
  void violated(const std::string& rule, fmt::format_string<Args...> text, Args&&... args) {
    add(rule, fmt::format(text, std::forward<Args>(args)...));
  }
  const check::Violations& violations() const { return violations_; }

 private:
  struct Seen {
    uint64_t view = 0;
    uint64_t position = 0;                 // in the order
    std::map<MemberId, uint64_t> numbers;  // delivered of each sender
    uint64_t holding_view = 0;
    Progress held;  // in that view
  };
  struct Sent {
    uint64_t digest = 0;
    std::map<MemberId, uint64_t> after;  // what its sender had delivered
  };

  void writes(const View& next);
  void add(const std::string& rule, std::string what);
  void note(uint64_t what) { digest_ = (digest_ ^ what) * 0x9E3779B97F4A7C15 + static_cast<uint64_t>(clock_.now().us); }
  bool holds(const Seen& seen, uint64_t view, MemberId sender, uint64_t number) const;
  bool all_hold(uint64_t view, MemberId sender, uint64_t number) const;

  const Scheduler& clock_;
  const std::set<std::string> without_;
  const bool all_in_order_;

  std::map<uint64_t, View> written_ = {{0, View()}};
  std::function<void(const View&)> on_view_;
  std::map<MemberId, Seen> seen_;
  std::map<MemberId, std::vector<Sent>> sent_;
  std::set<MemberId> leaving_;
  std::set<MemberId> ended_;
  std::vector<Seen> saved_;
  std::set<std::pair<uint64_t, uint64_t>> passed_;  // by any member: position, and State::in_order
  std::map<MemberId, uint64_t> safe_;               // the last that anybody has delivered
  std::map<std::pair<uint64_t, uint64_t>, std::pair<MemberId, uint64_t>> order_;  // by view and position
  std::map<std::pair<uint64_t, uint64_t>, State> states_;                         // by the same
  std::map<uint64_t, State> beginnings_;                                          // states, by view
  uint64_t sent_count_ = 0;
  uint64_t deliveries_ = 0;
  uint64_t heard_ = 0;
  uint64_t digest_ = 0;
  check::Violations violations_;
};

// A part of its id, as the trace has it.
std::string name_of(MemberId who);

}  // namespace conclave::sim::group
