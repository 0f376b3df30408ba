// Programs that send each other messages and survive kill -9 with exactly the right result: as if none had ever ended.
// docs/addons/flows.md is for users.
//
//   struct Count : flow::Process {
//     void receive(const flow::Message& message, flow::Context& context) override { ... context.send("sum", bytes); }
//     Bytes save() override { ... }
//     void load(BytesView state) override { ... }
//   };
//   Count count;
//   auto ended = flow::run(*client, "/flows/words", "count", count, {.directory = "/var/lib/count"});
//   if (!ended) complain(ended.error().message);
#pragma once

#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "client/blocking/client.h"
#include "client/flow/outside.h"
#include "flow/process.h"
#include "flow/state.h"

namespace conclave::flow {

struct Options {
  // Of this process alone, on a disk that keeps what is synced. It is made if it is not there.
  std::string directory = {};
  // HOST:PORT to listen on, at which the other processes reach this one. Port 0 picks one. The default works only
  // if all processes run on one machine.
  std::string address = "127.0.0.1:0";
  // What is written, and so what a crash costs. The same for all processes of a flow.
  Keep keep = Keep::log;
  // The way into the flow and out of it, if this process has one. What it sends to kOutside is dropped without.
  Outside* outside = nullptr;

  // Two ways to end run() in order. Under `log` that takes a checkpoint, after which the program may be changed.
  std::stop_token stop = {};
  // Signals, such as SIGTERM, that do so while it runs; for one run() of a program. Not needed for the result: without
  // them the program ends at once, as by kill -9.
  std::vector<int> stop_signals = {};

  // Under `line` and `own`: between two checkpoints.
  Duration checkpoint_every = Duration::seconds(5);
  // Under `log`: what the journal takes until there is a checkpoint, and so how much is replayed at a start.
  uint64_t log_bytes_max = uint64_t{64} << 20;
};

// Runs the process `name` of the flow in the file `flow`, "/flows/NAME", until it is stopped. The program is called on
// this thread. While the cell cannot be reached the flow goes on; if that lasts until the session is over the process
// stands still, and goes on when the cell is back.
//
// With CONCLAVE_FLOW_REPLAY in the environment it repeats instead what the process did (`conclave flow replay`).
// With CONCLAVE_FLOW_CHECKPOINT=1 it only takes the checkpoint of an orderly stop, and returns.
//
// Errors: another process has the directory or the name; something that was on the disk is not there any more; the
// program did something else in a replay than then; the disk fails; the program sent an invalid message; a loopback
// address is used across machines. What the flow has is safe then, too.
[[nodiscard]] Result<> run(const blocking::Client& client, std::string_view flow, std::string_view name,
                           Process& process, const Options& options);

}  // namespace conclave::flow
