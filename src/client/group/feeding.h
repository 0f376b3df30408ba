// What a member does for the processes that listen to it (group/feed). Loop thread only.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "client/group/broadcast.h"
#include "client/group/links.h"
#include "client/group/state/transfer.h"
#include "group/feed/parent.h"
#include "group/member.h"

namespace conclave::group {

class Feeding {
 public:
  // All outlive *this. `broadcast` is null unless `options.datagrams` is set.
  Feeding(const Member& member, const feed::Options& options, Links& links, Transfer& transfer, Broadcast* broadcast);

  // From a process that listens, or wants to.
  void receive(MemberId from, const Listen& listen);
  void receive(MemberId from, const Complaint& complaint);
  // That was told to all.
  void hear(Instant now, const Message& message);
  void left(MemberId listener);
  // The state that settle() asked for. False: it is for somebody else.
  bool saved(MemberId listener, std::deque<Blob>* parts);

  // The end of a turn: tells the listeners what no view can leave out any more. `deliveries`, which go to the program
  // next, get a Save for each that needs the state. Returns when the next turn is due at the latest.
  Instant settle(Instant now, std::vector<Delivery>* deliveries);

 private:
  struct State {
    Progress at;
    std::optional<std::deque<Blob>> parts;  // nothing: the program has not given it yet
  };
  void begin();
  void note(const Delivery& delivery);
  void pass_settled();

  const Member& member_;
  const feed::Options options_;
  Links& links_;
  Transfer& transfer_;
  Broadcast* const broadcast_;
  std::map<MemberId, Listen> requests_;  // of this turn
  std::optional<feed::Parent> parent_;   // as long as anybody may listen
  uint64_t view_ = 0;                    // that the program knows
  uint64_t order_ = 0;                   // position of the last in delivered_
  std::deque<Settled> delivered_;        // that are not settled yet
  std::map<MemberId, State> states_;     // that may hold what is not settled yet
};

}  // namespace conclave::group
