// What happened in a run, event by event, as text: docs/internals/formats/recording.md. Who records decides on words
// and looks; the page that draws them knows no protocol. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/time.h"

namespace conclave::recording {

// A line of the drawing: a replica, a program, a site of a transaction.
struct Place {
  std::string name;             // as events and scripts call it: "1", "a"
  std::string title;            // "Replica 1"
  std::string note = {};        // below the title: "behind the lock"
  std::string may_suffer = {};  // commands of scripts with which it can be broken: "kill power-cut pause isolate"
};

// How a place is drawn from now on.
enum class Look : uint8_t {
  line,    // it is there, or follows
  lead,    // it leads, it coordinates
  seek,    // it wants to lead
  join,    // it leads soon, or catches up
  hold,    // it has the lock
  wait,    // it waits for it
  belief,  // it thinks that it has it, and is wrong
  stuck,   // it cannot go on by itself
  still,   // it stands still
  off,     // it is down
  done,    // decided: committed
  undone,  // decided: aborted
};

struct State {
  std::string is;  // "follower", "READY"
  Look look = Look::line;
  std::string ballot = {};  // gives the colour
  std::string why = {};
  friend bool operator==(const State&, const State&) = default;
};

struct Message {
  std::string from, to;     // names of places
  std::string type;         // in a word or two: "Prepare"
  std::string text = {};    // all of it
  std::string ballot = {};  // gives the colour
  bool background = false;  // heartbeats and the like: drawn if asked for
  bool refusal = false;     // no to what was asked: drawn dashed
};

// What happens at a place in one moment.
enum class Mark : uint8_t {
  kill,
  start,
  chosen,  // a decision, a majority
  refused,
  saved,    // a checkpoint
  suspect,  // it takes somebody for dead
  request,  // of a client
};

struct Lock {
  std::string holder = {};  // empty: nobody
  std::vector<std::string> waiting = {};
  std::string generation = {};
  std::string note = {};  // "lock-delay, 2 s"
  friend bool operator==(const Lock&, const Lock&) = default;
};

class Recording {
 public:
  // If there are more, messages in the background are left out, all of them; if there are still more, the later ones.
  // The story and what is found stay.
  static constexpr size_t kEventsMax = 200'000;

  // --- the head
  void set_title(std::string title, std::string question) {
    title_ = std::move(title), question_ = std::move(question);
  }
  // "engine", "seed", "hash", "script" ...: whatever the reader should know of the run.
  void set(const std::string& name, std::string value) { head_[name] = std::move(value); }
  // In the order of the drawing, or before the place that is `before` by now. One that is known gets the new titles.
  void add_place(Place place, size_t before = SIZE_MAX);
  // Times of `at` in scripts count from here, and those of the story from the first call.
  void begin(Instant now) {
    begun_ = now;
    if (!begin_) begin_ = now + before_;
  }
  std::optional<Instant> begun() const { return begun_; }
  // The run went on until then, even if nothing happened any more.
  void end(Instant now) { last_ = std::max(last_, now + before_); }
  // Another world begins, with places and a time of its own: what it tells comes after all that was told so far.
  // Nothing is left of the world before it.
  void next_world();

  // --- events, in the order of time
  uint64_t send(Instant now, const Message& message);
  void got(Instant now, uint64_t message);
  void lost(Instant now, uint64_t message);
  void becomes(Instant now, std::string_view at, const State& state);
  void mark(Instant now, std::string_view at, Mark mark, std::string_view text = {});
  // The disk of `at` has so much to write; nothing is left of it.
  void writes(Instant now, std::string_view at, uint64_t number);
  void durable(Instant now, std::string_view at, uint64_t number);
  // `at` has this entry now, in place of any other at the index.
  void entry(Instant now, std::string_view at, uint64_t index, std::string_view ballot, std::string_view text = {});
  // It has none from `index` on.
  void cut_log(Instant now, std::string_view at, uint64_t index);
  // It has applied, or given out, all up to `index`.
  void applied(Instant now, std::string_view at, uint64_t index);
  void lock(Instant now, std::string_view path, const Lock& lock);
  // Nothing gets from one to the other; it does again.
  void link(Instant now, std::string_view from, std::string_view to, bool cut);
  // A sentence of the story, and what explains it.
  void say(Instant now, std::string_view title, std::string_view text);
  // Likewise of an event that is not part of the story.
  void note(Instant now, std::string_view title, std::string_view text);
  // What follows has no story. `why` is empty if the story was told to its end.
  void story_ends(Instant now, std::string_view why);
  // Something is wrong, or what was waited for has not come.
  void found(Instant now, std::string_view text);
  // Of a curve beside the drawing.
  void point(Instant now, std::string_view curve, double value);

  // The time of the newest event.
  Instant last() const { return last_ - before_; }
  // Head and events.
  std::string text() const;

 private:
  enum class Weight : uint8_t { background, usual, story };
  struct Event {
    std::string text;
    Weight weight = Weight::usual;
  };
  void add(Instant now, const std::string& event, Weight weight = Weight::usual);
  Weight weight_of(uint64_t message) const { return background_.at(message) ? Weight::background : Weight::usual; }

  std::string title_, question_;
  std::map<std::string, std::string> head_;
  std::vector<Place> places_;
  std::optional<Instant> begin_;
  std::vector<Event> events_;
  Duration before_;               // all worlds that have ended
  std::optional<Instant> begun_;  // in the time of this one
  std::set<uint64_t> under_way_;  // messages
  std::set<std::pair<std::string, std::string>> cut_;
  std::set<std::string> logs_;   // places that have entries
  std::set<std::string> locks_;  // that somebody has or waits for
  bool has_background_ = true;
  size_t left_out_ = 0;
  std::vector<bool> background_ = {false};  // by the number of the message, from 1
  Instant last_;                            // in the time of the recording
};

std::string_view to_string(Look look);
std::string_view to_string(Mark mark);

}  // namespace conclave::recording
