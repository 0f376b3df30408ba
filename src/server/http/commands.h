// The commands of ZooKeeper's AdminServer that only read, with the field names of 3.8. Those that tell of single
// clients are for whoever may ask the four-letter word, which an operator has to allow.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/http/figures.h"
#include "server/http/listings.h"
#include "server/http/process.h"

namespace conclave::server {

// What /commands shows, sorted.
std::vector<std::string_view> command_names();

// The answer in JSON, as ZooKeeper gives it: an unknown command and a server that does not serve are told in its field
// "error". `name` may be a short one, such as mntr. Not on the loop.
HttpAnswer answer_command(std::string_view name, const Figures& figures, const ProcessUsage& process,
                          const frontend::zookeeper::Settings& settings, Listings& listings);

}  // namespace conclave::server
