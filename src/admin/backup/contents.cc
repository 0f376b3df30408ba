#include "admin/backup/contents.h"

#include <fmt/format.h>

#include "state/keys/keyspace.h"

namespace conclave::cli {

std::string contents_text(const state::Service& service) {
  const keys::Keyspace& keyspace = service.keyspace();
  return contents_text(state::Summary{.last_zxid = service.last_zxid(),
                                      .nodes = service.node_count(),
                                      .keys = keyspace.is_open() ? std::optional(keyspace.key_count()) : std::nullopt});
}

std::string contents_text(const state::Summary& summary) {
  return fmt::format("{} nodes{}", summary.nodes, summary.keys ? fmt::format(", {} keys", *summary.keys) : "");
}

}  // namespace conclave::cli
