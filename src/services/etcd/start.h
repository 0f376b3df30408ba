// `conclave etcd server`: finds out what the data directory holds, meets the other members if the cell does not exist
// yet, and then runs the replica (docs/internals/design/from-etcd.md).
#pragma once

#include <cstdint>

#include "admin/etcd/convert/convert.h"
#include "server/server.h"

namespace conclave::takeover {

// `admin_port` is 0 for the first free one from 2181 on.
server::ServerExit run_member(cli::etcd_convert::Options options, int64_t admin_port);

}  // namespace conclave::takeover
