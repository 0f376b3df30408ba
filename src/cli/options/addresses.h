// Addresses and names of machines on the command line.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/network.h"

namespace conclave::cli {

inline constexpr uint16_t kZooKeeperPort = 2181;

// Parses "HOST[:PORT],HOST[:PORT]".
Result<std::vector<env::Address>> parse_servers(const std::string& text, uint16_t default_port = kZooKeeperPort);

// The value of `option`, HOST or HOST:PORT. Errors name the option.
Result<env::Address> one_address(const char* option, const std::string& text, uint16_t port);

// What this machine is called in the registry and in roll-outs by default: the first label of its host name.
std::string machine_name();

}  // namespace conclave::cli
