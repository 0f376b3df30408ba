// One process of a flow, as a pure state machine: events in, output out; no clock, no disk, no network. Its driver
// gives it the events of a turn of the loop, then takes the output and carries it out. README.md has what the driver
// promises.
//
// Promises (docs/internals/protocols/flows.md):
//   L1  The program is told a message at once. What it sends leaves when it cannot be undone that it was sent: under
//       Keep::log when the journal has its cause. (Under `line` and `own` this holds for what leaves the flow.)
//   L2  A message is kept by its sender, in checkpoints too, until its receiver need never ask for it again. Both
//       count: sent twice, told once.
//   L3  Under Keep::line no program is told a message that was sent after a checkpoint which its own process has yet to
//       take. So each round of checkpoints is a line, and nobody stops for it.
//   L4  The line is what the record in the cell says. What is needed to go back there, and no more, stays on the disks.
//   L5  Of two processes of one name the former is refused by the others, and ends when it reads the record.
//   L6  What is unacknowledged is bounded: while a process keeps too much nobody lets anything new into the flow.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"
#include "flow/checkpoints.h"
#include "flow/message.h"
#include "flow/peers.h"
#include "flow/process.h"
#include "flow/program.h"
#include "flow/record.h"
#include "flow/state.h"
#include "flow/timers.h"

namespace conclave::flow {

struct Config {
  Name name;
  std::string address;   // where others reach this process
  uint64_t life = 0;     // the generation of the lock on its name
  uint64_t place = 0;    // its directory, by a number that was drawn when that was made
  bool has_run = false;  // under `line` and `own`: the directory has more than the checkpoint of the beginning
  Keep keep = Keep::log;
  uint64_t seed = 0;  // from env::Entropy. It counts in the first life alone
  Bytes key;          // the same. It counts if this process makes the record

  // Between two checkpoints that the machine takes by itself, if anything has happened. Under `own` it takes them only
  // when something waits for the line: what leaves the flow, or Full.
  Duration checkpoint_every = Duration::seconds(5);
  // Under `log` a checkpoint is taken when the journal has so much behind the last one, and not by time.
  uint64_t log_bytes_max = uint64_t{64} << 20;
  // Of messages that are not acknowledged (L6).
  uint64_t kept_bytes_max = uint64_t{4} << 20;
};

// --- events

// What the record says: at the start, after Output::propose and Output::read, and whenever it has changed.
struct Chosen {
  Record record;  // one without processes, if there is no file
};
struct Connected {  // to the address that the record has; a former connection to that process is gone
  Name peer;
};
struct Disconnected {
  Name peer;
};
struct Received {
  Name from;
  PeerMessage message;
};
// From outside the flow. Any but the one behind posts().counted is ignored, and all while the machine does not run.
struct Posted {
  uint64_t number = 0;
  Blob bytes;
};
struct Taken {  // the outside has what left the flow up to this number, and need not get it again
  uint64_t number = 0;
};
struct Synced {  // the journal has Output::log up to this position on stable storage
  Index position;
};
struct Saved {  // Output::save, likewise
  CheckpointId checkpoint;
};
struct Loaded {  // what Output::load asked for
  Checkpoint checkpoint;
};
struct Tick {};  // at wake_ms(). Earlier ones do nothing
// An orderly stop: the program gets no more inputs. Under Keep::log a checkpoint is taken, so that the next start has
// nothing to replay and may run another version of the program. See has_stopped().
struct Stop {};

using Event = std::variant<Chosen, Connected, Disconnected, Received, Posted, Taken, Synced, Saved, Loaded, Tick, Stop>;

// --- output

struct Output {
  std::vector<Input> log;
  std::vector<Checkpoint> save;
  std::vector<Envelope> send;
  std::vector<Leaving> leave;  // to the outside. After a restart perhaps again, with the same number
  std::vector<Name> disconnect;
  std::optional<Needed> needed;
  std::optional<CheckpointId> load;
  std::optional<Record> propose;  // write it over the record that Chosen told last, and tell Chosen what is there then
  bool read = false;              // tell Chosen what is there now
  std::optional<Error> failure;   // it cannot go on, and does nothing more
};

// Numbers of what came from outside.
struct Posts {
  uint64_t counted = 0;  // the program was told all up to this one. Falls when all go back
  uint64_t settled = 0;  // and nothing can undo that
};

// --- the machine

class Machine {
 public:
  // `process` outlives it, and has the state in which programs begin.
  Machine(Config config, Process& process);
  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;

  // Under Keep::log, before all events: the newest checkpoint on the disk, if there is one, and then each input behind
  // it. An error names the first input at which the program did something else than then; what comes out of the flow
  // would not be right.
  void load(const Checkpoint& checkpoint);
  [[nodiscard]] Result<> replay(const Input& input);

  // `now_ms` and wake_ms() are on the monotonic clock.
  void handle(int64_t now_ms, Event event);
  // The wall clock reads `ahead_ms` more than the monotonic clock. It is used for Context::now_ms(), not for timers.
  void see_wall_clock(int64_t ahead_ms) { timers_.see_wall_clock(ahead_ms); }
  [[nodiscard]] Output finish_turn();

  int64_t wake_ms() const;                                      // when it wants a Tick
  bool is_running() const { return phase_ == Phase::running; }  // it has its state, and takes part
  // Whether it should be given something from outside now: no process of the flow keeps too much.
  bool accepts() const { return is_running() && !peers_.any_is_full(); }
  // Whether it keeps messages for a process to which it has no working connection.
  bool waits_for(const Name& peer) const {
    return is_running() && !peers_.counts(peer) && !program_.link(peer).kept.empty();
  }
  // Whether the process may exit after Stop.
  bool has_stopped() const { return phase_ == Phase::stopping && !(is_logged() && checkpoints_.is_saving()); }
  Posts posts() const;
  const State& state() const { return program_.state(); }
  const Record& record() const { return record_; }

 private:
  enum class Phase : uint8_t {
    joining,  // until the record has this process, with this life
    loading,  // of the checkpoint in the line
    running,
    stopping,
    ended,  // by a failure
  };

  // --- machine.cc: the program and the other processes
  void take(const Chosen& event);
  void take(const Connected& event) { peers_.connected(event.peer); }
  void take(const Disconnected& event) { peers_.disconnected(event.peer); }
  void take(const Received& event);
  void take(const Posted& event);
  void take(const Taken& event) { peers_.taken(event.number); }
  void take(Synced event) { peers_.settle(event.position); }
  void take(Saved event);
  void take(const Loaded& event);
  void take(Tick event);
  void take(Stop event);
  bool is_logged() const { return config_.keep == Keep::log; }
  void greeted(const Hello& hello);
  void receive(const Name& from, const Data& data);
  Index tell(Input::Kind kind, std::string_view from, uint64_t number, Blob bytes);
  bool is_own(const Checkpoint& checkpoint);  // otherwise it ends
  void end(Error error);

  // --- rounds.cc: checkpoints, and the record that has them
  void go_back();
  void run();
  void follow(const Entry& own);
  void take_checkpoint();
  void save_as_asked();
  void join_round(uint64_t round);
  void take_due_checkpoint();
  std::optional<int64_t> next_round_ms() const;
  bool is_outdated(const Record& there) const;
  std::optional<Record> wanted_record() const;

  const Config config_;
  Program program_;
  Peers peers_;
  Checkpoints checkpoints_;
  Phase phase_ = Phase::joining;
  Timers timers_;
  Record record_;           // as it was chosen last
  uint32_t era_ = 0;        // of the state that the program has, or that is being loaded
  uint64_t round_ = 0;      // in which it took a checkpoint last, in this era
  int64_t round_ms_ = 0;    // and when
  uint64_t log_bytes_ = 0;  // in the journal behind the last checkpoint
  Output output_;
};

}  // namespace conclave::flow
