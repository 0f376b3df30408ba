// One run, in a process of its own: a simulated replica that breaks an invariant ends the process, and a script can ask
// for a run that never ends. The process opens no file and no connection: the kernel refuses them.
#pragma once

#include <string_view>

#include "page/recording/recording.h"

namespace conclave::cli::lab {

// The argument with which this very program is such a process.
inline constexpr std::string_view kSimulateWord = "__simulate";

// Exit codes of it: standard output has the recording, or says what is wrong with the script.
enum class SimulationExit : int { recorded = 0, wrong_script = 3 };

// Reads standard input to its end: a line with the number that is added to seeds, one with the engine, and the script.
int simulate();

// From now on a broken invariant, before it ends the process, writes the recording to standard output. The reason is on
// standard error.
void show_if_aborted(const recording::Recording& recording);

}  // namespace conclave::cli::lab
