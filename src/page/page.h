// The page as a file, and the rules under which it is served. Pure.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"

namespace conclave::page {

// As gzip, and as it is.
BytesView packed();
std::string plain();

// With a recording (docs/internals/formats/recording.md) inside, which it shows at once: a file to keep and to send.
std::string with_recording(std::string_view recording);

// Headers of the page. The first says that its own script and style may run, and nothing else.
std::vector<std::pair<std::string, std::string>> headers();

}  // namespace conclave::page
