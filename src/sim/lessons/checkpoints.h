// Checkpoints: a process saves its state now and then, and after a crash goes back to the last one. What it did since
// has never happened, so whoever received a message of that time goes back as well, and so on (CK-01). One process,
// without clock, disk and network; what the processes work on is the driver's.
//
// Independent checkpoints (CK-02) are taken whenever a process likes, by Save. In the worst case one crash takes all
// back to the start: the domino effect. Coordinated ones (CK-03) are taken by all together, when one of them gets
// SaveTogether: nobody sends before all have saved, so no message runs from behind that line to before it.
//
// Promises, if no message between processes that run is lost, and they crash one at a time:
//   CP1  When all have heard of a crash, nobody has received what was never sent.
//   CP2  Nobody went back further than that takes.
//   CP3  Nobody went back behind the last checkpoint that all took together while nobody crashed.
//   CP4  Nobody waits for ever, once all run: a crash ends what they were about to do together.
// What was sent before the line and arrives behind it is lost with what is undone: programs send it again.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "sim/lessons/process.h"

namespace conclave::lessons {

// Work between two checkpoints. Checkpoint n begins interval n, and the start is checkpoint 0.
using Interval = uint32_t;

// Travels with every message of the program: when it was sent. A life ends when its process goes back.
struct Stamp {
  uint32_t life = 0;
  Interval interval = 0;
  friend bool operator==(const Stamp&, const Stamp&) = default;
};

// --- messages between the processes themselves

struct Undone {  // from this interval on nothing that I did in this life or before has happened
  Stamp since;
  friend bool operator==(const Undone&, const Undone&) = default;
};
struct SaveNow {  // then send nothing, and report
  Stamp request;  // names it: the asker's, when it saved
  friend bool operator==(const SaveNow&, const SaveNow&) = default;
};
struct Saved {
  Stamp request;
  friend bool operator==(const Saved&, const Saved&) = default;
};
struct GoOn {
  Stamp request;
  friend bool operator==(const GoOn&, const GoOn&) = default;
};
using CheckpointMessage = std::variant<Undone, SaveNow, Saved, GoOn>;

struct Envelope {
  Process to;
  CheckpointMessage message;
};

// --- events

struct Save {};
struct SaveTogether {};  // always at the same process
struct Delivered {       // a message of the program
  Process from;
  Stamp stamp;
};
struct Told {
  Process from;
  CheckpointMessage message;
};
struct Crashed {};  // and runs again: it has its checkpoints, and nothing newer
using CheckpointEvent = std::variant<Save, SaveTogether, Delivered, Told, Crashed>;

class Checkpoints {
 public:
  struct Output {
    std::vector<Envelope> send;
    std::optional<Interval> save;     // as this checkpoint
    std::optional<Interval> go_back;  // to this one
    bool drop = false;                // the message was sent in a time that is undone: the program must not see it
  };

  Checkpoints(Process self, uint8_t processes) : self_(self), processes_(processes) {}

  [[nodiscard]] Output step(const CheckpointEvent& event);
  // For the next message of the program. Nothing: not before all have saved.
  std::optional<Stamp> stamp() const { return request_ ? std::nullopt : std::optional(now_); }
  Interval interval() const { return now_.interval; }

 private:
  void save();
  void go_back(Interval to);
  void told(Process from, const CheckpointMessage& message);
  void go_on();
  void send_to_others(const CheckpointMessage& message);
  bool is_undone(Process from, Stamp stamp) const;

  const Process self_;
  const uint8_t processes_;
  Stamp now_;
  // Of what was received: by whom and when it was sent, for each own interval (stored with the next checkpoint).
  std::map<Interval, std::vector<std::pair<Process, Stamp>>> received_;
  std::map<Process, std::vector<Stamp>> undone_;  // what others have told
  std::optional<Stamp> request_;                  // it has saved for this one, and waits until all have
  std::set<Process> reported_;                    // to this one, which asked
  Output output_;                                 // of the event under way
};

}  // namespace conclave::lessons
