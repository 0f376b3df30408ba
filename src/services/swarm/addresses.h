// Questions about IP addresses whose answers decide whether libtorrent can reach a tracker or a web server.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace conclave::cli {

// The local address from which the kernel would connect to the host of `url`. It sends no packet. Nothing: the host is
// not a literal address, or there is no route to it.
std::optional<std::string> source_address_for(std::string_view url);

// Refuses the URL of a web server if followers could not fetch the content from it. It may look up the host's name.
Result<> check_web_seed(std::string_view url, bool is_directory);

}  // namespace conclave::cli
