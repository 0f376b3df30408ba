// What a saved state holds, in the words of the commands that sum it up. Pure.
#pragma once

#include <string>

#include "state/service/service.h"
#include "state/service/summary/summary.h"

namespace conclave::cli {

// "12 nodes", or "12 nodes, 300 keys" if the cell has the keyspace of the etcd v3 API.
std::string contents_text(const state::Service& service);
std::string contents_text(const state::Summary& summary);

}  // namespace conclave::cli
