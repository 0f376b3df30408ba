#include "server/http/figures.h"

namespace conclave::server {

uint64_t Figures::of_part(std::string_view name) const {
  for (const PartFigures& part : parts) {
    for (const auto& [known, value] : part.figures) {
      if (known == name) return value;
    }
  }
  return 0;
}

Figures take_figures(const replica::ReplicaPort& replica, const frontend::zookeeper::Server& clients,
                     const frontend::zookeeper::Settings& settings, Instant now) {
  const state::Service& state = replica.state();
  Figures figures;
  figures.replica = replica.status();
  figures.serving = replica.serving();
  figures.mode =
      frontend::zookeeper::server_mode(figures.replica, settings.read_only_mode_enabled && !figures.serving &&
                                                            !replica.healing() && !figures.replica.is_withdrawn);
  figures.clients = clients.statistics();
  figures.reads = clients.request_times().reads.summary(now);
  figures.updates = clients.request_times().updates.summary(now);
  figures.connections = clients.connection_count();
  figures.local_sessions = clients.local_session_count();
  figures.watches = clients.watch_count();
  figures.watching_connections = clients.watches().watcher_count();
  figures.watched_paths = clients.watches().path_count();
  figures.nodes = state.node_count();
  figures.ephemerals = state.ephemeral_count();
  figures.data_bytes = state.approximate_data_bytes();
  figures.digest = state.digest();
  if (const auto members = state.get("/zookeeper/config", state::super_identities())) figures.members = members->data;
  return figures;
}

}  // namespace conclave::server
