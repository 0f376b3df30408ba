// Files that are read and written as a whole.
#pragma once

#include <cstddef>
#include <cstdio>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace conclave::cli {

inline constexpr size_t kInputBytesMax = size_t{4} << 30;

// "-" is standard input. `take` gets one piece after the other. Errors: that of `take`, which is the last call then;
// `limit`, it is longer than kInputBytesMax; `io`.
Result<> read_pieces(const std::string& file, const std::function<Result<>(std::string_view)>& take);

// "-" is standard output. A file is there whole or as it was before: until it is written it stands beside its place, as
// FILE.unfinished. It is for its owner alone if it is new. Error: `io`, `no_space`.
Result<> write_whole(const std::string& file, const std::function<void(FILE*)>& write);

}  // namespace conclave::cli
