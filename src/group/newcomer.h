// A process that wants to take part: it follows a member, whose state it gets and all messages after it, until a view
// has it as a member. Event in, output out, as Member. Pure.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "group/member.h"
#include "group/message.h"
#include "group/progress.h"
#include "group/view.h"

namespace conclave::group {

class Newcomer {
 public:
  struct Output {
    std::vector<Delivery> deliver;  // to the program, once it has loaded the state
    std::optional<Holds> send;      // to the member that it follows
    std::optional<View> joined;     // it is in this view: go on with a Member
  };

  explicit Newcomer(MemberId self) : id_(self) {}

  // From the member that it follows; Parts of the state go to the program.
  void receive(const Begins& begins);
  void receive(Passed passed);
  void receive(const Began& began);
  // The program has the state, and has nearly caught up.
  void ready() { ready_ = true; }

  Output take_output();
  const Progress& held() const { return held_; }

 private:
  friend class Fold;

  void deliver(const Progress& limit);

  const MemberId id_;
  View view_;
  std::deque<Item> items_;  // that may not count yet
  Progress held_;
  std::optional<Holds> told_;
  bool ready_ = false;
  Output output_;
};

}  // namespace conclave::group
