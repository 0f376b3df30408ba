// Some commands are separate programs, such as conclave-sim, so that a server does not load their code and libraries.
#pragma once

#include "cli/table.h"

namespace conclave::cli {

// Replaces this process with the command's program, which is next to this one or where `cmake --install` puts it. The
// arguments stay as they are. Returns an exit code only if the program cannot be started.
int become_program(const TableRow& command, char** argv);

}  // namespace conclave::cli
