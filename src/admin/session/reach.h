// The first connection of a session, without silence for who waits and without waiting for nothing.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "admin/session/session_access.h"
#include "base/result.h"
#include "base/time.h"
#include "env/network.h"

namespace conclave::cli {

// Waits until the session is established, which goes by `servers` and `tls`. `say`, if there is one, hears after a
// second what stands in the way. Error, `unavailable`: the time is over, or none of the servers is one of ZooKeeper's
// protocol.
Result<> reach(SessionAccess& access, const std::vector<env::Address>& servers, const TlsContext& tls,
               Duration patience, const std::function<void(const std::string&)>& say);

}  // namespace conclave::cli
