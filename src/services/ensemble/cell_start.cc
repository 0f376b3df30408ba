#include "services/ensemble/cell_start.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "admin/backup/core/held_state.h"
#include "admin/backup/source/source.h"
#include "admin/migrate/core/make_state.h"
#include "base/log.h"
#include "base/server_number.h"
#include "consensus/factory/factory.h"
#include "os/read_file.h"
#include "server/replica/zookeeper_data.h"
#include "services/ensemble/core/finish/first_state.h"
#include "services/ensemble/core/herald.h"
#include "services/ensemble/core/member.h"
#include "services/ensemble/ensemble_network.h"
#include "services/ensemble/zoo_cfg.h"

namespace conclave::cli {
namespace {

using ensemble::FinishPlan;

constexpr const char* kUnfinishedJournal = "journal.new";

// Returns whether this server must begin with the state of the plan: it is a founder, and no snapshot has that state.
// A founder that has lost its journal has forgotten its votes, and must not found the cell again.
bool needs_first_state(const server::ReplicaSettings& replica, const env::World& world, const FinishPlan& plan,
                       bool was_replica) {
  const auto self = std::ranges::find(plan.founders, replica.id, &FinishPlan::Founder::server);
  if (self == plan.founders.end() || self->disk == 0) return false;
  if (!was_replica && !server::has_cell_data(replica)) return true;
  const auto identity = backup::read_identity(world.journal_files);
  const auto snapshots = backup::complete_snapshots(world.files);
  return identity && identity->disk.value == self->disk && snapshots && snapshots->empty();
}

std::unique_ptr<state::Service> load_tree(const server::ReplicaSettings& replica, const FinishPlan& plan) {
  auto tree = std::make_unique<state::Service>();
  auto found = read_zookeeper_files(replica, plan.last_before());
  const auto made = found ? migrate::make_state(*found, replica_id_of(replica.id), *tree, {}, [&] { found->tree = {}; })
                          : std::unexpected(found.error());
  if (made && is_continued_by(*tree, plan)) return tree;
  log::warning("server", "this replica lacks the data that its cell started from, and needs it from the other replicas",
               {{"reason", made ? "ZooKeeper's files end at another transaction" : made.error().message}});
  return nullptr;
}

// The journal appears whole or not at all.
Result<> make_journal(const server::Configuration& configuration, const env::World& world, backup::NewCell cell) {
  if (backup::is_data_directory(world.journal_files)) return {};
  cell.at.cell = configuration.cell.id();
  cell.engine = consensus::number_of(configuration.replica.options.engine);
  std::error_code ignored;  // What is left makes the next step fail.
  std::filesystem::remove_all(std::filesystem::path(configuration.replica.journal()) / kUnfinishedJournal, ignored);
  const ReplicaId self = replica_id_of(configuration.replica.id);
  if (auto made = backup::make_journal(world.journal_files, kUnfinishedJournal, cell, self, world.clock); !made) {
    return made;
  }
  if (auto moved = world.journal_files.rename(kUnfinishedJournal, storage::kJournalDirectory); !moved) return moved;
  return world.journal_files.sync_directory("");
}

// The fence exists before the journal does. It says `cell` after that, and before the replica takes part in anything.
Result<server::Inheritance> prepare(const server::Configuration& configuration, const env::World& world,
                                    CellStart* start) {
  if (auto locked = world.files.lock(); !locked) return std::unexpected(locked.error());
  if (auto fenced = write_fence(world.journal_files, start->fence); !fenced) return std::unexpected(fenced.error());
  server::Inheritance inheritance;
  const auto plan = ensemble::decode_finish_plan(start->fence.transaction);
  if (plan && needs_first_state(configuration.replica, world, *plan, start->fence.is_cell)) {
    if (start->tree != nullptr && is_continued_by(*start->tree, *plan)) {
      inheritance = {.state = {.service = std::move(start->tree), .index = {}, .ballot = {}},
                     .clients = std::move(start->clients)};
    } else {
      start->clients.server.reset();
      start->tree.reset();
      inheritance.state.service = load_tree(configuration.replica, *plan);
    }
  }
  if (inheritance.state.service != nullptr) {
    const backup::NewCell cell = begin_cell(*inheritance.state.service, *plan);
    if (auto made = make_journal(configuration, world, cell); !made) return std::unexpected(made.error());
    inheritance.state.index = cell.at.index;
    inheritance.state.ballot = cell.at.ballot;
  }
  start->clients.server.reset();
  start->tree.reset();
  start->fence.is_cell = true;
  for (env::Files* files : {&world.journal_files, &world.files}) {
    if (auto fenced = write_fence(*files, start->fence); !fenced) return std::unexpected(fenced.error());
  }
  return inheritance;
}

// It does nothing if zoo.cfg no longer describes an ensemble.
class ListeningHerald {
 public:
  ListeningHerald(const std::string& file, const env::World& world, const Bytes& plan) {
    settings::Problems problems;
    configuration_ = read_join_configuration(file, /*finishes=*/true, &problems);
    if (problems.has_errors() || configuration_.is_standalone() || plan.empty()) return;
    network_.emplace(configuration_.server, nullptr, world, [this] { return hosts_of(configuration_.member); });
    Result<> listening = network_->load();
    if (listening) {
      herald_.emplace(world.executor, *network_, election_port_settings(configuration_.member), plan);
      listening = herald_->listen();
    }
    if (listening) return;
    log::warning("server", "cannot listen on the election port, where servers that missed the migration learn of it",
                 {{"reason", listening.error().message}});
  }

 private:
  JoinConfiguration configuration_;
  std::optional<EnsembleNetwork> network_;
  std::optional<ensemble::Herald> herald_;
};

}  // namespace

Result<std::optional<migrate::Fence>> fence_of_replica(const server::Configuration& configuration) {
  const server::ReplicaSettings& replica = configuration.replica;
  for (const std::string& directory : {replica.journal(), replica.data_directory}) {
    if (std::error_code ignored; !std::filesystem::is_directory(directory, ignored)) continue;
    const auto files = open_existing_directory(directory);
    if (!files) return std::unexpected(files.error());
    auto fence = migrate::read_fence(**files);
    if (!fence) return fail(fence.error().kind, directory + ": " + fence.error().message);
    if (*fence) return (*fence)->is_cell || configuration.cell.members.size() < 2 ? *std::move(fence) : std::nullopt;
  }
  const bool has_cell_data = server::has_cell_data(replica);
  if (!server::has_zookeeper_data(replica)) {  // After a restore, for example, there is no fence.
    const bool is_replica = has_cell_data || !configuration.cell.incarnation.empty();
    return is_replica ? std::optional(migrate::Fence{.is_cell = true}) : std::nullopt;
  }
  if (!has_cell_data) return std::nullopt;
  return fail(ErrorKind::invalid_argument,
              replica.data_directory +
                  " has the data of both ZooKeeper and a cell, and one of them is outdated. If the ensemble has become "
                  "a cell, move the folders version-2 away, and otherwise the folders journal and snapshots");
}

Result<migrate::ApacheState> read_zookeeper_files(const server::ReplicaSettings& replica, std::optional<Zxid> until) {
  const auto data = open_existing_directory(replica.data_directory);
  const auto logs = open_existing_directory(replica.journal());
  if (!data || !logs) return std::unexpected(data ? logs.error() : data.error());
  auto state = migrate::read_apache_state(**data, **logs, {}, {.until = until, .on_transaction = {}});
  if (!state) return fail(state.error().kind, replica.data_directory + ": " + state.error().message);
  return state;
}

server::ServerExit run_as_replica(const std::string& file, wire::zookeeper::Release release, CellStart start,
                                  process::Process& process) {
  settings::Problems problems;
  server::Configuration configuration = server::load_zoo_cfg(file, os::read_whole_file, &problems);
  if (problems.has_errors()) {
    for (const settings::Problem& problem : problems.sorted()) log::error("config", to_string(problem));
    return server::ServerExit::configuration;
  }
  if (configuration.clients.zookeeper_release.empty()) configuration.clients.options.release = release;
  const env::World world = process.world().env();
  auto inheritance = prepare(configuration, world, &start);
  if (!inheritance) {
    log::error("server", "cannot start as a replica of the cell", {{"reason", inheritance.error().message}});
    return server::ServerExit::cannot_start;
  }
  const ListeningHerald herald(file, world, start.fence.transaction);
  return server::run_server(configuration, process, *std::move(inheritance));
}

}  // namespace conclave::cli
