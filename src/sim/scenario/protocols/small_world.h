// Places on a network in virtual time, for state machines that need neither disks nor connections: sites of a
// transaction, proposers and acceptors, members of a group. What happens is told to the script and recorded.
//
// Places are known by the names that scripts use. Equal seeds give equal runs; a fault that is added changes nothing
// before its time.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "base/task.h"
#include "page/recording/recording.h"
#include "sim/scenario/stage.h"
#include "sim/world/scheduler.h"
#include "sim/world/trace.h"

namespace conclave::sim::scenario {

class SmallWorld {
 public:
  // How long something takes: so long at least and at most.
  struct Span {
    Duration min, max;
  };

  SmallWorld(int64_t seed, recording::Recording* recording)
      : random_(static_cast<uint64_t>(seed)), recording_(recording != nullptr ? *recording : unread_) {
    recording_.next_world();
  }
  SmallWorld(const SmallWorld&) = delete;
  SmallWorld& operator=(const SmallWorld&) = delete;

  Instant now() const { return scheduler_.now(); }
  void run_for(Duration time) { scheduler_.run_until(now() + time); }
  // False: not within `limit`.
  bool run_until(const std::function<bool()>& reached, Duration limit);
  // Whatever happens to the places until then.
  void at(Instant time, Task task) { scheduler_.at(time, std::move(task)); }

  // --- places
  void add(const recording::Place& place, const recording::State& state);
  const std::vector<std::string>& places() const { return order_; }
  bool knows(const std::string& name) const { return places_.contains(name); }
  const recording::State& state(const std::string& name) const { return places_.at(name).state; }
  bool is_up(const std::string& name) const { return places_.at(name).up; }
  void kill(const std::string& name);
  void start(const std::string& name);

  // --- what they do
  // Nothing comes of it if the place goes down before.
  void after(const std::string& at, Duration time, Task task);
  Duration draw(Span span);
  Random& random() { return random_; }
  // Who is down does not get it, nor does anybody behind a link that is cut when it should arrive.
  void send(const recording::Message& message, Task arrives);
  void becomes(const std::string& at, const recording::State& state);
  void mark(const std::string& at, recording::Mark mark, const std::string& text = {});
  // How many of this type were sent.
  uint64_t sent(const std::string& from, const std::string& to, const std::string& type) const;

  // --- the network
  void cut(const std::string& from, const std::string& to);
  void heal(const std::string& from, const std::string& to);
  // What goes there arrives when the time is over.
  void clog(const std::string& from, const std::string& to, Duration time) { clogged_[{from, to}] = now() + time; }
  void set_latency(Span latency) { latency_ = latency; }

  // --- who looks on
  recording::Recording& recording() { return recording_; }
  void tell(std::string line) { told_.push_back(std::move(line)); }
  // Places are so many that the script gets no line for each of their states.
  void tell_no_states() { tells_states_ = false; }
  Output take_told() { return std::exchange(told_, {}); }
  uint64_t hash() const { return trace_.hash(); }

 private:
  using Link = std::pair<std::string, std::string>;
  struct Somewhere {
    recording::State state;
    bool up = true;
    uint64_t life = 0;  // counts its starts
  };

  void arrive(uint64_t id, const Link& link, Task task);

  Random random_;
  recording::Recording unread_;  // if nobody wants one
  recording::Recording& recording_;
  std::map<std::string, Somewhere> places_;
  std::vector<std::string> order_;
  std::set<Link> cut_;
  std::map<Link, Instant> clogged_;
  std::map<std::pair<Link, std::string>, uint64_t> sent_;
  Span latency_{Duration::micros(300), Duration::micros(500)};
  Output told_;
  bool tells_states_ = true;
  Trace trace_;
  Scheduler scheduler_;  // last: its tasks go first
};

}  // namespace conclave::sim::scenario
