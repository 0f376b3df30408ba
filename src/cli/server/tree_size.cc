#include "cli/server/tree_size.h"

#include <cstdint>

#include "admin/backup/source/source.h"
#include "admin/session/ask.h"
#include "base/printing/tree_limit.h"

namespace conclave::cli {
namespace {

// Returns 0 if the server does not report it.
uint64_t tree_bytes_of_running(const server::Configuration& configuration) {
  if (configuration.tls.only) return 0;
  const std::string& host = configuration.clients.address;
  const env::Address address{.host = host.empty() || host == "0.0.0.0" || host == "::" ? "127.0.0.1" : host,
                             .port = static_cast<uint16_t>(configuration.clients.port)};
  const auto cell = ask_replicas({address}, nullptr, Duration::seconds(2));
  return cell ? cell->replicas.front().status.memory.bytes : 0;
}

// A running server is asked, because a second copy of its tree could exhaust the memory of its container.
uint64_t tree_bytes_of(const server::Configuration& configuration) {
  const auto source = Source::open(configuration.replica.data_directory, configuration.replica.journal_directory);
  if (!source) return 0;
  if (source->in_use()) return tree_bytes_of_running(configuration);
  const auto held = source->read({.undecided = true});
  return held ? held->service->counted_bytes() : 0;
}

}  // namespace

void check_tree_size(const server::Configuration& configuration, const std::string& file,
                     settings::Problems* problems) {
  const std::string warning =
      tree_limit_warning({.bytes = tree_bytes_of(configuration), .limit = configuration.memory.tree_bytes_max});
  if (!warning.empty()) problems->warn({file, 0}, warning);
}

}  // namespace conclave::cli
