#include "services/ensemble/readiness.h"

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>
#include <ranges>

#include "admin/migrate/core/make_state.h"
#include "admin/migrate/core/needed_settings.h"
#include "base/server_number.h"
#include "os/network/socket.h"
#include "os/read_file.h"
#include "server/check/check_files.h"
#include "server/check/check_places.h"
#include "server/replica/zookeeper_data.h"
#include "services/ensemble/cell_start.h"
#include "services/ensemble/ensemble_release.h"

namespace conclave::cli {
namespace {

constexpr uint64_t kJournalBytes = 64 << 20;

// The server that runs now holds the ports for clients and peers.
void check_new_ports(const server::Configuration& c, const settings::SourceLine& where, settings::Problems* problems) {
  const uint16_t peer_port = c.self().peer_addresses.empty() ? 0 : c.self().peer_addresses.front().port;
  const std::vector<server::Places> places = places_of(c);
  for (const server::Place& place : std::views::join(places)) {
    const uint16_t port = place.address.port;
    const bool is_held = port == c.clients.port || port == c.tls.port || port == peer_port;
    if (place.kind != server::Place::Kind::port || !place.required || is_held) continue;
    if (const auto listening = os::listen_on(place.address); !listening) {
      problems->error(where, fmt::format("{}: {}", place.setting, listening.error().message));
    }
  }
}

void check_machine(const server::Configuration& c, const std::string& file, const state::Service& tree,
                   settings::Problems* problems) {
  const settings::SourceLine where{file, 0};
  if (server::has_cell_data(c.replica)) {
    return problems->error(where,
                           "dataDir or dataLogDir already has the folder `journal` or `snapshots` of a cell: "
                           "move it away");
  }
  if (const std::string cause = server::interrupted_rollback(c.replica); !cause.empty()) problems->error(where, cause);
  if (server::is_root_for_another(c.replica.data_directory)) {
    problems->error(where,
                    "the server runs as root, so the owner of dataDir could not read the cell's files: run it as "
                    "that user");
  }
  if (!c.cell.incarnation.empty()) problems->error(where, "remove conclave.cell.incarnation: it is for restored cells");
  server::check_files(c, file, std::time(nullptr), problems);
  server::check_places(c, file, problems, /*with_ports=*/false);
  check_new_ports(c, where, problems);
  const uint64_t bytes = tree.memory_bytes();
  if (c.memory.tree_bytes_max != 0 && bytes > c.memory.tree_bytes_max) {
    problems->error(where,
                    fmt::format("the data takes {} MiB, but a cell would refuse writes above {} MiB: add memory, "
                                "or raise conclave.memory.tree_bytes_max",
                                bytes >> 20, c.memory.tree_bytes_max >> 20));
  }
  std::map<std::string, uint64_t> needed = {{c.replica.data_directory, bytes}};
  needed[c.replica.journal()] += kJournalBytes;
  for (const auto& [directory, wanted] : needed) {
    std::error_code error;
    const uint64_t available = std::filesystem::space(directory, error).available;
    if (error || available >= wanted) continue;
    problems->error(where, fmt::format("{} has {} MiB of free disk space, but a cell needs {} MiB there", directory,
                                       available >> 20, wanted >> 20));
  }
}

// Returns the IDs, with a mark on those of observers.
std::string members_text(const std::map<int64_t, bool>& votes) {
  std::vector<std::string> members;
  members.reserve(votes.size());
  for (const auto& [id, is_voter] : votes) members.push_back(fmt::format("{}{}", id, is_voter ? "" : ":observer"));
  return fmt::to_string(fmt::join(members, ","));
}

void check_release(const server::Configuration& c, const settings::SourceLine& where, settings::Problems* problems) {
  if (!c.clients.zookeeper_release.empty() || stored_release(c)) return;
  const auto release = release_of_local_server(c);
  if (!release) {
    problems->warn(where,
                   "cannot ask ZooKeeper for its release, so the cell would behave like 3.8.0. For a later "
                   "release, add conclave.clients.zookeeper_release to zoo.cfg");
  } else if (*release != wire::zookeeper::kDefaultRelease) {
    problems->error(where, fmt::format("add conclave.clients.zookeeper_release={} to zoo.cfg. Without it, the cell "
                                       "would behave like ZooKeeper 3.8.0",
                                       to_string(*release)));
  }
}

}  // namespace

void check_as_replica(const std::string& file, const state::Service& tree, const wire::apache::QuorumConfig& servers,
                      ensemble::Readiness* readiness) {
  settings::Problems problems;
  const server::Configuration c = server::load_zoo_cfg(file, os::read_whole_file, &problems);
  std::map<int64_t, bool> configured, present;
  for (const settings::MemberSetting& member : c.cell.members) configured[member.id] = member.voter;
  for (const auto& server : servers.members.servers) present[server.id] = !server.observer;
  if (!problems.has_errors() && configured != present) {
    problems.error({file, 0}, fmt::format("the file lists the servers {}, but the ensemble has {}",
                                          members_text(configured), members_text(present)));
  }
  if (!problems.has_errors()) check_machine(c, file, tree, &problems);
  for (const settings::Problem& problem : problems.sorted()) {
    if (problem.severity == settings::Problem::Severity::error) readiness->problems.push_back(to_string(problem));
  }
  readiness->cell =
      fmt::format("the cell \"{}\" of servers {} with the engine {}, data format {}, and {} between peers", c.cell.name,
                  members_text(configured), to_string(c.replica.options.engine), static_cast<int>(kNewestDataFormat),
                  c.peer_tls.connect ? "TLS" : "no TLS");
}

std::string check_before_join(const JoinConfiguration& configuration, bool finishes, settings::Problems* problems) {
  const server::Configuration& c = configuration.server;
  const settings::SourceLine where{configuration.file, 0};
  state::Service tree;
  std::string summary = "an observer, which keeps no data";
  if (c.self().voter) {
    auto found = read_zookeeper_files(c.replica, {});
    if (!found) return problems->error(where, found.error().message), "";
    if (found->snapshot.empty() && !configuration.is_standalone()) {
      problems->error(where, "dataDir has no snapshot, as is usual for ZooKeeper 3.4: use conclave migrate import");
    }
    if (found->strayed != Zxid()) {
      problems->error(where,
                      fmt::format("from transaction {:#x} on, this server's data differs from its leader's: stop "
                                  "it, remove its version-2 directories, and start it while the others run",
                                  found->strayed.value));
    }
    const migrate::PresentSettings present{.request_bytes_max = c.clients.options.limits.frame_bytes_max,
                                           .has_sasl = c.login.sasl_offered(),
                                           .has_tls = c.tls.offered(),
                                           .enforces_quotas = c.replica.options.evaluator.enforce_quota};
    for (const auto& [text, is_required] : migrate::needed_settings(found->tree, present)) {
      is_required ? problems->error(where, text) : problems->warn(where, text);
    }
    summary = fmt::format("{} nodes and {} sessions up to transaction {:#x}", found->tree.nodes().size(),
                          found->tree.sessions().size(), found->last_zxid.value);
    const auto made =
        migrate::make_state(*found, replica_id_of(c.replica.id), tree, {}, [&found] { found->tree = {}; });
    if (!made) problems->error(where, made.error().message);
  }
  if (finishes) {
    check_machine(c, configuration.file, tree, problems);
    check_release(c, where, problems);
  } else {
    server::check_places(c, configuration.file, problems, /*with_ports=*/false);
  }
  return summary;
}

}  // namespace conclave::cli
