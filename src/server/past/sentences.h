// What is kept of the past, in sentences for an operator. Pure.
#pragma once

#include <string>

#include "server/past/endings.h"
#include "server/past/masters.h"

namespace conclave::server {

// As other commands and ZooKeeper's clients print it: "0x1000a3".
std::string name_of(SessionId session);

// "1.5 s", "230 ms".
std::string time_text(Duration time);

std::string sentence(const MasterChange& change);
// The end of that sentence; empty if the duration is unknown.
std::string outage_text(const MasterChange& change);
std::string sentence(const LeaseExpiry& expiry);
std::string sentence(const SessionEnding& ending);
// `replica`: the one that it was a connection to.
std::string sentence(const ConnectionEnding& ending, ReplicaId replica);
std::string sentence(const LockChange& change);

}  // namespace conclave::server
