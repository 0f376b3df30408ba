// The order in which a newcomer or a listener asks others for the state, and how long it waits for it. A donor whose
// service hangs still sends heartbeats, so only a timeout reveals it. The timeout doubles each time it expires, so that
// a save() of any length succeeds in the end. Pure.
#pragma once

#include <algorithm>
#include <deque>
#include <vector>

#include "base/time.h"
#include "group/view.h"

namespace conclave::group {

class Donors {
 public:
  // `answer_timeout`: for a process that does not answer at all.
  explicit Donors(Duration answer_timeout) : timeout_(answer_timeout * 5) {}

  // The youngest member first, since it has the least to do. Those that timed out come last, the latest at the end.
  std::deque<Identity> in_order(const View& view) const {
    std::deque<Identity> order;
    for (const Listed& listed : view.members) {
      if (!has_timed_out(listed.who.id)) order.push_front(listed.who);
    }
    for (const MemberId id : timed_out_) {
      if (const auto place = view.place(id)) order.push_back(view.members[*place].who);
    }
    return order;
  }
  bool has_timed_out(MemberId donor) const { return std::ranges::find(timed_out_, donor) != timed_out_.end(); }

  // For the first part of a state, and between two parts.
  Duration timeout() const { return timeout_; }
  void timed_out(MemberId donor) {
    std::erase(timed_out_, donor);
    timed_out_.push_back(donor);
    timeout_ = timeout_ * 2;
  }

 private:
  Duration timeout_;
  std::vector<MemberId> timed_out_;
};

}  // namespace conclave::group
