#include "server/replica/foreign_data.h"

#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <optional>
#include <system_error>

#include "base/server_number.h"
#include "consensus/factory/factory.h"
#include "os/read_file.h"
#include "settings/load.h"
#include "storage/identity.h"
#include "storage/peer_progress.h"
#include "storage/segments/journal_format.h"

namespace conclave::server {
namespace {

Result<storage::Identity> identity_on_disk(const ReplicaSettings& replica) {
  const auto bytes = os::read_whole_file(fmt::format("{}/{}/identity", replica.journal(), storage::kJournalDirectory));
  return bytes ? storage::decode_identity(*bytes) : std::unexpected(bytes.error());
}

// All segments have the same engine, so any readable header will do, also while the server runs.
std::optional<EngineNumber> engine_on_disk(const ReplicaSettings& replica) {
  std::error_code error;
  std::filesystem::directory_iterator file(fmt::format("{}/{}", replica.journal(), storage::kJournalDirectory), error);
  for (; !error && file != end(file); file.increment(error)) {
    if (!storage::parse_segment_name(file->path().filename().string())) continue;
    Bytes start(storage::kSegmentHeaderSize, '\0');
    std::ifstream(file->path(), std::ios::binary).read(start.data(), std::ssize(start));
    if (const auto header = storage::decode_segment_header(start).value_or(std::nullopt)) return header->engine;
  }
  return std::nullopt;
}

}  // namespace

std::string cause_of_wrong_engine(const ReplicaSettings& replica) {
  const EngineNumber configured = consensus::number_of(replica.options.engine);
  const EngineNumber found = engine_on_disk(replica).value_or(configured);
  if (found == configured) return {};
  return fmt::format(
      "consensus.engine: the journal in {} was written by {}, but this replica is configured for {}. A cell "
      "cannot change its engine",
      replica.journal(), consensus::title_of(found), consensus::title_of(configured));
}

std::string cause_of_outdated_data(const ReplicaSettings& replica) {
  const auto found = identity_on_disk(replica);
  return found && found->outdated ? fmt::format("{}: {}", replica.journal(), storage::kOutdatedDisk) : std::string();
}

bool lacks_restored_data(const CellSettings& cell, const ReplicaSettings& replica) {
  const auto found = identity_on_disk(replica);
  return !cell.incarnation.empty() && (!found || (found->founders.empty() && !found->listed));
}

std::string warning_of_lone_cell(const CellSettings& cell, const ReplicaSettings& replica) {
  const auto found = identity_on_disk(replica);
  if (!found || found->founders.size() != 1 || cell.members.size() <= 1) return {};
  std::error_code error;
  if (std::filesystem::exists(fmt::format("{}/{}", replica.data_directory, storage::kPeerProgressFile), error))
    return {};
  return fmt::format(
      "{} was bootstrapped as a cell of one replica, but the configuration lists {} members. The membership stored in "
      "the data directory takes precedence. Ignore this warning if conclave member list already shows all members. To "
      "join an existing cell or to bootstrap a new one, move the directory away first. To keep its data, add the other "
      "replicas with conclave member add",
      replica.data_directory, cell.members.size());
}

std::string cause_of_foreign_data(const CellSettings& cell, const ReplicaSettings& replica) {
  const std::string& journal = replica.journal();
  const auto found = identity_on_disk(replica);
  if (!found) return {};

  CellSettings first = cell;
  first.incarnation.clear();
  const std::string wanted = fmt::format("cell.incarnation = \"{:016x}\"", found->cell.value);
  if (found->cell == cell.id()) {
    if (found->replica == replica_id_of(replica.id)) return {};
    return fmt::format(
        "{} has the data of replica {}, but this server is configured as replica {}: check replica.id (myid)", journal,
        number_of(found->replica), replica.id);
  }
  if (cell.incarnation.empty()) {
    return fmt::format(
        "{} has the data of a cell that was restored or recovered, but cell.incarnation is not set: set {}, as printed "
        "by the restore or recovery command. If the cell was never restored, check cell.name",
        journal, wanted);
  }
  if (found->cell == first.id()) {
    return fmt::format(
        "{} has data from before the cell was restored or recovered, according to cell.incarnation. Use an empty "
        "directory, or the directory that the restore or recovery created",
        journal);
  }
  return fmt::format(
      "{} has data from a different restore or recovery of the cell: check whether the configuration should have {}",
      journal, wanted);
}

}  // namespace conclave::server
