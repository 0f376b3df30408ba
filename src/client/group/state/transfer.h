// States on their way to newcomers, a few parts a turn: so members hear each other in between. Loop thread only.
#pragma once

#include <cstddef>
#include <deque>
#include <map>

#include "base/bytes.h"
#include "client/group/links.h"
#include "env/executor.h"

namespace conclave::group {

class Transfer {
 public:
  // Both outlive *this.
  Transfer(env::Executor& executor, Links& links) : executor_(executor), links_(links) {}
  ~Transfer() { executor_.cancel(timer_); }
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  // The program is asked for a state. That replaces all earlier states for this receiver, which are of other positions.
  void expect(MemberId newcomer);
  // The program has answered its oldest request for this receiver. False: that state is not wanted any more.
  bool answered(MemberId newcomer);

  void add(MemberId newcomer, std::deque<Blob> parts);
  void remove(MemberId newcomer);
  void clear();

 private:
  struct Requests {
    size_t unanswered = 0;
    bool wanted = false;  // the last of them
  };
  void go_on();

  env::Executor& executor_;
  Links& links_;
  std::map<MemberId, Requests> requests_;
  std::map<MemberId, std::deque<Blob>> states_;  // what is left of them
  env::TimerId timer_ = 0;                       // 0: there are none
};

}  // namespace conclave::group
