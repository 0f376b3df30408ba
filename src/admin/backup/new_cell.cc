#include "admin/backup/new_cell.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>

#include "admin/backup/beside.h"
#include "admin/backup/progress.h"
#include "base/server_number.h"
#include "cli/command/output.h"
#include "os/clock.h"
#include "os/files/files.h"
#include "os/log/log_line.h"
#include "state/keys/keyspace.h"

namespace conclave::cli {
namespace {

// ZooKeeper's configuration finds the number of the replica there.
Result<> write_myid(env::Files& files, int64_t number) {
  auto file = files.open("myid", env::Files::Open::create_new);
  if (!file) return std::unexpected(file.error());
  if (auto written = (*file)->write_and_sync(0, fmt::format("{}\n", number)); !written) return written;
  return files.sync_directory("");
}

void print_next_steps(const WantedCell& wanted, CellId cell) {
  const bool alone = wanted.founders.size() == 1;
  print_note("made {}, a new incarnation of the cell\n\n", wanted.directory);
  print_note("In the configuration of every replica:    [cell] incarnation = \"{:016x}\"\n", cell.value);
  print_note("                            in zoo.cfg:    conclave.cell.incarnation={:016x}\n", cell.value);
  for (const int64_t number : wanted.founders) {
    print_note("Replica {} begins with the data directory {}{}\n", number, wanted.directory,
               alone ? "" : fmt::format("/{}", number));
  }
  print_note(
      "{}\n"
      "The new cell refuses replicas of the old cell. To add a replica, start it with an empty data directory\n"
      "and run conclave member add.\n",
      alone ? "This replica serves clients on its own."
            : "The cell serves clients once a majority of these replicas is running.");
}

}  // namespace

Result<> check_founders(const std::vector<int64_t>& founders) {
  std::map<ReplicaId, int64_t> seen;
  for (const int64_t number : founders) {
    if (number < 0) return fail(ErrorKind::invalid_argument, fmt::format("the replica ID {} is negative", number));
    const auto [other, is_new] = seen.emplace(replica_id_of(number), number);
    if (!is_new) {
      return fail(ErrorKind::invalid_argument,
                  fmt::format("the replica IDs {} and {} map to the same internal ID and cannot be in one cell",
                              other->second, number));
    }
  }
  return {};
}

Result<> make_cell(const WantedCell& wanted, state::Service& service, const storage::SnapshotMeta& at,
                   consensus::Ballot promised) {
  auto beside = Beside::begin(wanted.directory);
  if (!beside) return std::unexpected(beside.error());
  os::Clock clock;
  os::Entropy entropy;
  std::vector<ReplicaId> founders;
  founders.reserve(wanted.founders.size());
  for (const int64_t number : wanted.founders) founders.push_back(replica_id_of(number));
  std::vector<JsonObject> replicas;
  const int64_t last_write_ms = service.last_time_ms();
  auto cell = backup::begin_incarnation(service, at, promised, wanted.engine, founders, clock, entropy);
  if (!cell) return std::unexpected(cell.error());
  if (wanted.identity != CellId()) cell->at.cell = wanted.identity;
  for (const int64_t number : wanted.founders) {
    const std::string directory =
        founders.size() == 1 ? beside->directory() : fmt::format("{}/{}", beside->directory(), number);
    auto files = os::Files::open_directory(directory);
    if (!files) return std::unexpected(files.error());
    const auto made = backup::make_data_directory(**files, *cell, replica_id_of(number), service, clock,
                                                  ProgressLines(fmt::format("writing replica {}", number)));
    if (!made) return made;
    replicas.push_back(JsonObject()
                           .number("id", number)
                           .text("directory", founders.size() == 1 ? wanted.directory
                                                                   : fmt::format("{}/{}", wanted.directory, number)));
    if (auto written = write_myid(**files, number); !written) return written;
    if (auto added = wanted.add_files ? wanted.add_files(directory) : Result<>(); !added) return added;
  }
  if (auto done = beside->finish(beside->directory()); !done) return done;
  print_next_steps(wanted, cell->at.cell);
  print_json_result(JsonObject()
                        .text("incarnation", fmt::format("{:016x}", cell->at.cell.value))
                        .text("transaction", fmt::format("{:#x}", at.zxid.value))
                        .text("time", os::format_utc(last_write_ms))
                        .number("nodes", service.node_count())
                        .number("keys", service.keyspace().key_count())
                        .objects("replicas", replicas));
  if (service.keyspace().is_open()) {
    print_note("The etcd v3 API continues at revision {}: watches get the error `compacted`, and lease TTLs restart.\n",
               service.keyspace().revision());
  }
  return {};
}

}  // namespace conclave::cli
