// Keeps child processes from inheriting descriptors that a library has opened without O_CLOEXEC.
#pragma once

namespace conclave::os {

// Sets FD_CLOEXEC on every open descriptor except the standard three.
void close_all_on_exec();

}  // namespace conclave::os
