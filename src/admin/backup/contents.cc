#include "admin/backup/contents.h"

#include <fmt/format.h>

#include "state/keys/keyspace.h"

namespace conclave::cli {

std::string contents_text(const state::Service& service) {
  const keys::Keyspace& keyspace = service.keyspace();
  return fmt::format("{} nodes{}", service.node_count(),
                     keyspace.is_open() ? fmt::format(", {} keys", keyspace.key_count()) : "");
}

}  // namespace conclave::cli
