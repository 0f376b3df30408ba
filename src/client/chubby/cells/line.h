// The order of a program's calls over several cells. A cell keeps the order of the calls that it gets, so a change has
// to wait only when the program turns to another cell. Loop thread only.
//
//   O1  Calls start in the order in which they were added, except those of Kind::urgent.
//   O2  A change starts when all earlier calls to other cells have been answered. That includes changes that were
//       given up, since they may still take effect.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "base/alive.h"
#include "client/chubby/lock_service.h"
#include "env/executor.h"

namespace conclave::chubby {

// Owned by a call that has started, through all of its steps. The calls behind it go on when it is destroyed.
class Turn {
 public:
  explicit Turn(Task over) : over_(std::move(over)) {}
  ~Turn() { over_(); }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

  // Records the step that is under way, so that it can be cancelled.
  void at(LockService& service, CallId step) {
    service_ = &service;
    step_ = step;
  }

 private:
  friend class Line;
  Task over_;
  LockService* service_ = nullptr;
  CallId step_;
};
using TurnPtr = std::shared_ptr<Turn>;

class Line {
 public:
  enum class Kind {
    read,
    change,
    wait,    // for a lock: starts like a change, and holds up no other call
    urgent,  // decides a transaction, for which earlier calls may be waiting
  };
  struct Call {
    CallId id;
    HandleId handle;
    Kind kind = Kind::read;
    bool closes = false;                // a handle or the session, which has to happen whatever fails before it
    const LockService* cell = nullptr;  // null: it may go to any, or to several
    std::move_only_function<void(const TurnPtr&)> start;
    // Answers the program instead. Null once that was done.
    std::move_only_function<void(const CallError&)> fail;
  };
  using Which = std::function<bool(const Call&)>;

  // `open`: may calls start now?
  Line(env::Executor& executor, std::function<bool()> open) : executor_(executor), open_(std::move(open)) {}

  void add(Call call);
  // Call it when `open` may have become true.
  void advance();
  // The program has the answer of this call, which cannot be given up any more.
  void answered(CallId id);
  // Fails these calls, whether they have started or not. Returns how many.
  size_t give_up(const Which& which, const CallError& why);
  // The same for those that have not started.
  size_t drop(const Which& which, const CallError& why);
  bool waiting() const { return !waiting_.empty(); }

 private:
  struct Started {
    Call call;
    std::weak_ptr<Turn> turn;
  };

  bool must_wait(const Call& call) const;
  void start(Call call);
  void finish(CallId id);

  env::Executor& executor_;
  const std::function<bool()> open_;
  std::deque<Call> waiting_;
  std::map<CallId, Started> started_;
  std::map<const LockService*, size_t> unanswered_;  // never iterated; without waits, and without zeros
  Alive alive_;
};

}  // namespace conclave::chubby
