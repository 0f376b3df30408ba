// What this process and its machine look like from outside, for the four-letter words and for HTTP. Any thread.
#pragma once

#include <string>
#include <vector>

namespace conclave::server {

// "key=value", for envi.
std::vector<std::string> environment_lines();

}  // namespace conclave::server
