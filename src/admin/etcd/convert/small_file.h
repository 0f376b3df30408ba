// Reads a file with etcd's settings, of at most 256 KiB. The file may be a pipe.
#pragma once

#include <string>

#include "base/result.h"

namespace conclave::cli::etcd_convert {

Result<std::string> read_small_file(const std::string& path);

}  // namespace conclave::cli::etcd_convert
