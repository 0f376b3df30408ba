// Runs the machine of one process of a flow: carries out what it says at streams, at the disk and in the cell, as
// flow/README.md demands of drivers (D2 to D6). From the moment in which it has the lock of its name until that is
// lost. Loop thread only; the program is called on it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/alive.h"
#include "base/result.h"
#include "base/task.h"
#include "client/chubby/types.h"
#include "client/flow/cell.h"
#include "client/flow/disk.h"
#include "client/flow/outside.h"
#include "client/flow/reachability.h"
#include "client/flow/streams.h"
#include "env/world.h"
#include "flow/machine.h"

namespace conclave::flow {

class Driver final : Streams::Events {
 public:
  // All outlive *this. `program` has the state in which programs begin. `failed` is called once, when the process
  // cannot go on; it may destroy *this.
  struct Parts {
    env::World world;
    Disk& disk;
    Cell& cell;
    Process& program;
    Outside* outside;  // null: there is nobody
    std::move_only_function<void(Error)> failed;
    std::string network = {};  // Seat::Taker::network
    std::function<void(const std::string&)> undeliverable = nullptr;
  };

  // `config`: without address, place, seed and key.
  Driver(Parts parts, Config config);
  ~Driver() override;
  Driver(const Driver&) = delete;
  Driver& operator=(const Driver&) = delete;

  // `address`: where to listen, and where others reach this process. Under Keep::log it replays the journal first, and
  // waits for that. Errors: as Disk::recover(), Machine::replay(), and an address that cannot be had.
  Result<> begin(const std::string& address);
  // The part of begin() that needs neither the cell nor the network. Call it instead of begin() if only stop() follows.
  Result<> recover();
  void on_record(const chubby::Outcome<chubby::Contents>& there);
  // There may be something to post.
  void wake() { turn_soon(); }
  // Stops in order (flow::Stop), then calls `done`, or `failed` instead. Once. Requires begin() or recover().
  void stop(Task done);

  const Machine& machine() const { return *machine_; }

 private:
  int64_t now_ms() const { return parts_.world.clock.now().us / 1000; }
  void step(Event event);
  void handle(Event event);
  void turn_soon();
  void turn();
  // Whether there may be more.
  bool take_posts();
  void carry_out(Output output);
  void set_timer(bool has_more_posts);
  void fail_with(Error error);

  void on_connected(const Name& peer) override { handle(Connected{peer}); }
  void on_disconnected(const Name& peer) override { handle(Disconnected{peer}); }
  void on_message(const Name& peer, PeerMessage message) override { handle(Received{peer, std::move(message)}); }
  void check(std::string sequencer, std::move_only_function<void(bool)> done) override {
    parts_.cell.check(std::move(sequencer), alive_.guard(std::move(done)));
  }

  Parts parts_;
  env::Executor& executor_;
  Config config_;
  std::unique_ptr<Machine> machine_;
  Streams streams_;
  Reachability reachability_;
  Task stopped_;
  uint64_t generation_ = 0;  // of the record that the machine knows
  uint64_t settled_ = 0;     // that the outside was told of
  bool has_turn_ = false;
  bool has_failed_ = false;
  env::TimerId timer_ = 0;
  Alive alive_;
};

}  // namespace conclave::flow
