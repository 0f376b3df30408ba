// What this process and its machine look like from outside, for the four-letter words and for HTTP. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace conclave::server {

// Sum of the sizes of the files directly in the directory; 0 if there is none.
uint64_t directory_bytes(const std::string& directory);
// "key=value", for envi.
std::vector<std::string> environment_lines();

}  // namespace conclave::server
