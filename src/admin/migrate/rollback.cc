// Each replica converts everything in its log, including what it does not know to be committed. Every acknowledged
// write is then in the files of a majority, and ZooKeeper's election chooses the newest data.
//
// Steps, of which the second is the commitment. After it, no replica starts here and the command can be repeated:
//   1. ZooKeeper's new files are written to STAGING/unfinished, and the fence is set.
//   2. Their folder version-2 moves to STAGING, which is server::kRollbackFolder.
//   3. The cell's files and ZooKeeper's outdated ones move to before-rollback-ZXID/, and the new ones take their place.
//   4. The fence and STAGING are removed.
#include "admin/migrate/rollback.h"

#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <map>
#include <optional>
#include <vector>

#include "admin/backup/progress.h"
#include "admin/backup/source/source.h"
#include "admin/migrate/core/fence.h"
#include "admin/migrate/core/write_apache.h"
#include "admin/migrate/export.h"
#include "admin/migrate/zoo_properties.h"
#include "base/server_number.h"
#include "cli/command/output.h"
#include "os/read_file.h"
#include "server/check/check_places.h"
#include "server/configuration.h"
#include "server/replica/foreign_data.h"
#include "server/replica/zookeeper_data.h"
#include "storage/peer_progress.h"
#include "wire/apache/data_files.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;
namespace apache = wire::apache;

constexpr std::string_view kWithoutData =
    "Start the replica and let it catch up. If that is no longer possible, empty this server's directories except for "
    "myid, and start ZooKeeper here only after the other servers have elected a leader";

Result<> sync(const fs::path& directory) {
  const auto files = open_existing_directory(directory);
  return files ? (*files)->sync_directory("") : std::unexpected(files.error());
}

// Does nothing if `from` has been moved before.
Result<> move(const fs::path& from, const fs::path& folder) {
  std::error_code error;
  if (!fs::exists(from, error) && !error) return {};
  if (!error) fs::create_directories(folder, error);
  if (!error) fs::rename(from, folder / from.filename(), error);
  if (error) return fail(ErrorKind::io, fmt::format("cannot move {}: {}", from.string(), error.message()));
  for (const fs::path& directory : {folder, folder.parent_path(), from.parent_path()}) {
    if (auto synced = sync(directory); !synced) return synced;
  }
  return {};
}

std::vector<fs::path> files_in(const fs::path& directory) {
  std::vector<fs::path> files;
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    files.push_back(at->path());
  }
  std::ranges::sort(files);
  return files;
}

// A majority of ZooKeeper's servers must include a majority of the cell's voters.
Result<> check_members(const server::Configuration& configuration, const Source& source, const state::Service& state) {
  const auto identity = backup::read_identity(source.journal());
  if (!identity) return std::unexpected(identity.error());
  const auto stored = consensus::decode_membership(state.membership());
  std::vector<ReplicaId> of_cell, configured;
  for (const consensus::Member& member : stored ? stored->membership.members : identity->founders) {
    if (member.witness) {
      return fail(ErrorKind::unsupported,
                  "ZooKeeper has no witnesses: replace the cell's witness with a full replica, "
                  "or use conclave migrate export");
    }
    if (member.voter) of_cell.push_back(member.id);
  }
  for (const settings::MemberSetting& member : configuration.cell.members) {
    if (member.voter) configured.push_back(replica_id_of(member.id));
  }
  std::ranges::sort(configured);
  // A replica that began with an empty disk knows no members until they change for the first time.
  if (of_cell.empty() || of_cell == configured || !configuration.self().voter) return {};
  std::string names;
  for (const ReplicaId id : of_cell) names += (names.empty() ? "" : ", ") + name_of(id);
  return fail(ErrorKind::invalid_argument,
              fmt::format("the cell's voters are {}, but zoo.cfg lists others: correct its server lines", names));
}

Result<> stage(const server::Configuration& configuration, const Source& source, const fs::path& staging) {
  const std::string foreign = server::cause_of_foreign_data(configuration.cell, configuration.replica) +
                              server::cause_of_outdated_data(configuration.replica);
  if (!foreign.empty()) return fail(ErrorKind::invalid_argument, foreign);
  const auto held = source.read({.undecided = true});
  if (!held) return fail(held.error().kind, fmt::format("{}. {}", held.error().message, kWithoutData));
  if (!held->whole || held->service->cell_secret().empty()) {
    return fail(ErrorKind::corrupt, fmt::format("this replica's data is incomplete. {}", kWithoutData));
  }
  if (auto same = check_members(configuration, source, *held->service); !same) return same;
  std::error_code ignored;  // What is left makes the next step fail.
  fs::remove_all(staging, ignored);
  const auto files = os::Files::open_directory(staging / "unfinished");
  if (!files) return std::unexpected(files.error());
  const auto written =
      migrate::write_apache_files(**files, configuration.replica.id, *held->service, ProgressLines("writing"));
  if (!written) return std::unexpected(written.error());
  for (env::Files* directory : {&source.journal(), &source.data()}) {
    if (migrate::read_fence(*directory).value_or(std::nullopt)) continue;
    if (auto fenced = migrate::write_fence(*directory, {.is_cell = true}); !fenced) return fenced;
  }
  if (auto moved = move(staging / "unfinished" / apache::kVersionFolder, staging); !moved) return moved;
  print_note("converted {} nodes up to transaction {:#x}\n", written->nodes, held->service->last_zxid().value);
  print_losses(*written, *held->service);
  return {};
}

// The new snapshot moves last, so all that is left to do is known from the staged files.
Result<> put_in_place(const server::ReplicaSettings& replica, const fs::path& staged) {
  const std::vector<fs::path> files = files_in(staged);
  const auto snapshot = files.empty() ? std::nullopt : apache::parse_snapshot_name(files.back().filename().string());
  if (!snapshot) return {};
  const std::string attic = fmt::format("before-rollback-{:x}", snapshot->zxid.value);
  const fs::path data = replica.data_directory, logs = replica.journal();
  std::map<fs::path, fs::path> moves = {{logs / storage::kJournalDirectory, logs / attic},
                                        {data / backup::kSnapshotDirectory, data / attic},
                                        {data / storage::kPeerProgressFile, data / attic}};
  for (const fs::path& directory : {data, logs}) {
    for (const fs::path& file : files_in(directory / apache::kVersionFolder)) {
      const std::string name = file.filename();
      const bool is_outdated =
          (name.starts_with("log.") && name != apache::kFenceFile) || name.starts_with("snapshot.");
      if (is_outdated || name.ends_with(".tmp")) moves[file] = directory / attic / apache::kVersionFolder;
    }
  }
  for (const auto& [from, folder] : moves) {
    if (auto moved = move(from, folder); !moved) return moved;
  }
  for (const fs::path& file : files) {
    if (auto moved = move(file, data / apache::kVersionFolder); !moved) return moved;
  }
  print_note("The cell's files are in {}. Delete that folder when ZooKeeper works.\n", (data / attic).string());
  return {};
}

Result<> roll_back(const server::Configuration& configuration) {
  const server::ReplicaSettings& replica = configuration.replica;
  const fs::path staging = fs::path(replica.data_directory) / server::kRollbackFolder;
  std::optional<Source> source;  // It keeps a replica from starting until the rollback is committed.
  if (server::interrupted_rollback(replica).empty()) {
    if (!server::has_cell_data(replica)) {
      return fail(ErrorKind::not_found, replica.data_directory +
                                            " has no data of a cell. If this server was never a "
                                            "replica, or has been rolled back, start ZooKeeper");
    }
    auto opened = Source::open(replica.data_directory, replica.journal_directory);
    if (!opened) return std::unexpected(opened.error());
    source.emplace(*std::move(opened));
    if (source->in_use())
      return fail(ErrorKind::unavailable, "a server is using " + replica.data_directory + ": stop it");
    if (auto staged = stage(configuration, *source, staging); !staged) return staged;
  }
  if (auto placed = put_in_place(replica, staging / apache::kVersionFolder); !placed) return placed;
  for (const std::string& directory : {replica.journal(), replica.data_directory}) {
    const auto files = open_existing_directory(directory);
    if (auto removed = files ? migrate::remove_fence(**files) : std::unexpected(files.error()); !removed)
      return removed;
  }
  std::error_code error;
  if (fs::remove_all(staging, error); error) return fail(ErrorKind::io, staging.string() + ": " + error.message());
  if (auto synced = sync(replica.data_directory); !synced) return synced;
  print_note(
      "Server {} is rolled back. Start ZooKeeper on just a majority of the voters, and on the other servers when it "
      "serves. All sessions will expire.\n",
      replica.id);
  print_json_result(JsonObject().number("server", replica.id).text("directory", replica.data_directory));
  return {};
}

}  // namespace

int run_rollback(const std::string& zoo_cfg) {
  settings::Problems problems;
  const server::Configuration configuration = server::load_zoo_cfg(zoo_cfg, os::read_whole_file, &problems);
  bool is_valid = true;
  for (const settings::Problem& problem : problems.sorted()) {
    if (problem.severity != settings::Problem::Severity::error || problem.is_only_for_cells) continue;
    print_error("{}\n", to_string(problem));
    is_valid = false;
  }
  if (!is_valid) return kExitUsage;
  for (const settings::Property& property : zoo_properties(zoo_cfg)) {
    const std::string_view key = settings::without_prefix(property.key);
    if (!key.starts_with("group.") && key != "oraclePath") continue;
    return refuse(
        fmt::format("{}: ZooKeeper could have a quorum while the cell still has a majority. Remove the "
                    "group, weight and oraclePath lines until all servers run ZooKeeper again",
                    property.key));
  }
  for (const settings::MemberSetting& member : configuration.cell.members) note_number(member.id);
  server::become_owner(configuration.replica.data_directory);  // ZooKeeper must be able to write to the new files.
  return exit_status(roll_back(configuration));
}

}  // namespace conclave::cli
