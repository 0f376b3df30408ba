// What a run is asked for and what it comes to, and the part that all runs share: the checkers of sim/check judge what
// every client saw.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "sim/check/history/history.h"
#include "sim/cluster/run_figures.h"
#include "sim/world/trace.h"

namespace conclave::sim {

enum class Verdict : uint8_t {
  passed,
  unsafe,       // a checker found something
  no_liveness,  // no progress, or no agreement, in time after the faults
};

struct RunResult {
  Verdict verdict = Verdict::passed;
  check::Violations violations;
  uint64_t trace_hash = 0;
  RunFigures figures;
};

// By what name the checkers sign what they find.
inline constexpr std::array kCheckers = {"engine",   "log",          "state",    "atlas",    "model",    "durable",
                                         "linear",   "linearizable", "sessions", "expiry",   "watches",  "resources",
                                         "files",    "locks",        "calls",    "delays",   "disaster", "transfers",
                                         "keys",     "liveness",     "identity", "turns",    "memory",   "repair",
                                         "progress", "diagnosis",    "links",    "readiness"};

class CellObserver;

struct RunOptions {
  // Called with every event of the trace; for printing a run.
  Trace::Listener listener;
  // Of kCheckers: what these find is not heard.
  std::set<std::string> without;
  // Gets the history before it is judged; for tests, and for printing one.
  std::function<void(const check::History&)> on_history;
  // Watches every cell of the run; null: nobody does.
  CellObserver* observer = nullptr;
};

// Adds what the checkers find in the history of a cell, and how much there was to judge.
void judge(const check::History& history, const Plan& plan, RunResult* result);

// When all that was found stands in `result`, but for what was too late.
void conclude(check::Violations liveness, const std::set<std::string>& without, RunResult* result);

}  // namespace conclave::sim
