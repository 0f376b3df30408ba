// Carries out the steps of a scenario: the one place that knows which stages there are.
//
//   engines paxos raft   first of all: the script is for these engines alone (below)
//   cell ...     begins a stage of whole replicas in a virtual world (cell_stage.h)
//   engine ...   begins a stage of bare consensus engines (engine_stage.h)
//   commit, synod, flooding, checkpoints, gossip ...   begins a protocol by itself (protocols/)
//   title TEXT              of the recording; comments right below it are the question that the run answers. A script
//                           with a title ends with the first thing that it waits for and that does not come. In the
//                           laboratory, time then goes on without it
//   say TEXT                a step of its story; comments right below it explain it. $master and the like are what the
//                           stage knows by that name. The drawing begins with the first one, or where the stage says
//   at TIME COMMAND         after so much time of the stage, whatever other commands wait for then
//   with-engine NAME at TIME COMMAND   the same, but runs on other engines skip the line
//   quiet COMMAND           without its output, unless that tells of something wrong
//   for NAME in 1..9 ... end   the commands between, once for each number, $NAME standing for it; each time a scenario
//                              of its own. Neighbours with equal output are shown once
//
// Any other command is for the stage. Equal scripts give equal outputs, on every machine.
#pragma once

#include "sim/scenario/script.h"
#include "sim/scenario/stage.h"
#include "sim/scenario/variant.h"

namespace conclave::sim::scenario {

// The script with its outputs as they are now. Errors name the line.
Result<Script> run(const Script& script, Variant variant = {});

// Has the script something to show with this engine? If it has a cell that names none, unless it says "engines" and
// does not name this one.
bool is_for(const Script& script, consensus::EngineKind engine);

}  // namespace conclave::sim::scenario
