// Where the signals that os::Signals handles have come from. Any thread.
#pragma once

#include <cstdint>

namespace conclave::os {

// The kernel is the origin of the signals that a terminal sends to its foreground process group.
enum class SignalOrigin : uint8_t { none, process, kernel };

// Returns the origin of the last arrival of `signal`, even if its handler has not run yet.
SignalOrigin last_origin(int signal);

}  // namespace conclave::os
