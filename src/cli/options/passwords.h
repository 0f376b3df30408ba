// Passwords that commands are told. None is an argument: every process can see those.
#pragma once

#include <string>

#include "base/result.h"

namespace conclave::cli {

// Asked for on the terminal, which does not show it, and twice if it is a new one; where standard input is none, its
// first line. Never empty.
Result<std::string> ask_password(const std::string& user, bool is_new);

// The first line of a file. Others may not read it. Never empty.
Result<std::string> read_password_file(const std::string& path);

}  // namespace conclave::cli
