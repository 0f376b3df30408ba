// The addresses of this machine's network interfaces.
#pragma once

#include <string>
#include <vector>

namespace conclave::os {

// Returns the literal addresses of the interfaces that are up, except for link-local IPv6 addresses.
std::vector<std::string> interface_addresses();

}  // namespace conclave::os
