#include "admin/cells/backup.h"

#include <chrono>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <thread>

#include "admin/backup/beside.h"
#include "admin/backup/contents.h"
#include "admin/backup/core/cut.h"
#include "admin/backup/core/new_cell.h"
#include "admin/backup/progress.h"
#include "admin/backup/source/source.h"
#include "admin/session/reach.h"
#include "base/printing/json.h"
#include "cli/command/print_text.h"
#include "os/clock.h"

namespace conclave::cli {
namespace {

constexpr Duration kCellPatience = Duration::seconds(10);
// A replica writes down at least once a second what it knows to be committed.
constexpr std::chrono::milliseconds kUntilOnDisk{1100};
constexpr int kReadingsMax = 5;

std::unexpected<Error> of_cell(const LocalCell& cell, const Error& error) {
  return fail(error.kind, fmt::format("cell {}: {}", cell.name, error.message));
}

Result<std::unique_ptr<SessionAccess>> connect_to(const LocalCell& cell, const CellsBackupOptions& options) {
  client::Options session;
  session.is_operator = true;
  session.servers = {cell.local};
  auto access = SessionAccess::open(std::move(session), options.tls, {}, kCellPatience);
  if (!access) return access;
  if (auto reached = reach(**access, {cell.local}, options.tls, kCellPatience, nullptr); !reached) {
    return std::unexpected(reached.error());
  }
  for (const std::string& identity : options.auth) {
    const size_t colon = identity.find(':');
    if (!(*access)->add_auth(identity.substr(0, colon), identity.substr(colon + 1))) {
      return fail(ErrorKind::invalid_argument, "the cell refused the credentials of --auth");
    }
  }
  return access;
}

Result<std::vector<backup::Rounds>> ask_rounds(const std::vector<LocalCell>& cells, const CellsBackupOptions& options) {
  std::vector<std::unique_ptr<SessionAccess>> sessions;
  for (const LocalCell& cell : cells) {
    auto session = connect_to(cell, options);
    if (!session) return of_cell(cell, session.error());
    sessions.push_back(*std::move(session));
  }
  std::vector<backup::Rounds> rounds(cells.size());
  for (const auto round : {&backup::Rounds::floor, &backup::Rounds::ceiling, &backup::Rounds::horizon}) {
    for (size_t i = 0; i < cells.size(); ++i) {
      if (const auto synced = sessions[i]->sync("/"); !synced) {
        return of_cell(cells[i], {ErrorKind::unavailable,
                                  fmt::format("{} could not sync with the master: {}", env::to_string(cells[i].local),
                                              wire::zookeeper::to_string(synced.error()))});
      }
      rounds[i].*round = Zxid(sessions[i]->describe().last_zxid);
    }
  }
  return rounds;
}

// The replica runs: it may not have written everything yet, and may remove a file that is being read.
template <class Read>
auto patiently(const Read& read) {
  auto result = read();
  for (int reading = 1; !result && reading < kReadingsMax; ++reading) {
    std::this_thread::sleep_for(kUntilOnDisk);
    result = read();
  }
  return result;
}

// Writes the backup of one cell into `files`. Returns what is to be said of it.
Result<std::string> save_cell(const LocalCell& cell, const Source& source, const backup::Cut& cut, Zxid zxid,
                              env::Files& files, const CellsBackupOptions& options) {
  auto held = patiently([&]() -> Result<backup::HeldState> {
    auto read = backup::read_held_state(source.data(), source.journal(), {.zxid_max = zxid});
    if (!read || read->at.zxid == zxid) return read;
    return fail(ErrorKind::unavailable,
                "the replica discarded the required part of its log during the backup: try again");
  });
  if (!held) return std::unexpected(held.error());
  if (held->at.cell != cell.id)
    return fail(ErrorKind::invalid_argument,
                cell.data_directory + " has another cell's data, not the data of the configured cell");
  const auto settled = backup::settle(cut, &*held);
  if (!settled) return std::unexpected(settled.error());
  for (const std::string& promise : settled->left) {
    print_text(
        stderr,
        fmt::format("conclave cells backup: cell {}: the cross-cell transaction {} is neither committed nor aborted in "
                    "the backup: none of the backed-up cells has the record of the transaction's outcome\n",
                    cell.name, promise));
  }
  held->at.taken_ms = os::Clock().wall_ms();
  const auto written =
      backup::write_state(files, "state", held->at, *held->service, ProgressLines("writing " + cell.name));
  if (!written) return std::unexpected(written.error());
  const std::string name = cell.name + ".backup";
  if (auto moved = files.rename("state/" + written->name, name); !moved) return std::unexpected(moved.error());
  const std::string file = (std::filesystem::path(options.directory) / name).string();
  if (options.json) {
    return fmt::format(
        R"({{"cell":{},"file":{},"transaction":"{:#x}","bytes":{},"applied":{},"dropped":{},"undecided":{}}})",
        json_string(cell.name), json_string(file), zxid.value, written->size, settled->applied, settled->dropped,
        settled->left.size());
  }
  std::string line = fmt::format("saved {}: {} at transaction {:#x}, {} bytes", file, contents_text(*held->service),
                                 zxid.value, written->size);
  if (settled->applied + settled->dropped != 0) {
    line += fmt::format("; promises: {} applied, {} dropped", settled->applied, settled->dropped);
  }
  return line;
}

Result<std::vector<std::string>> save_cells(const std::vector<LocalCell>& cells, const CellsBackupOptions& options) {
  std::vector<Source> sources;
  for (const LocalCell& cell : cells) {
    if (cell.name.contains('/'))
      return of_cell(
          cell, {ErrorKind::invalid_argument, "the cell's name contains a slash and cannot be used as a file name"});
    auto source = Source::open(cell.data_directory, cell.journal_directory);
    if (!source) return of_cell(cell, source.error());
    if (!source->in_use()) {
      return of_cell(cell, {ErrorKind::unavailable,
                            fmt::format("no replica is using the data directory {}, or you lack permission to read it. "
                                        "Run the backup on a machine that runs a replica of every cell",
                                        cell.data_directory)});
    }
    sources.push_back(*std::move(source));
  }
  auto beside = Beside::begin(options.directory);
  if (!beside) return std::unexpected(beside.error());
  const auto files = os::Files::open_directory(beside->directory());
  if (!files) return std::unexpected(files.error());
  const auto rounds = ask_rounds(cells, options);
  if (!rounds) return std::unexpected(rounds.error());
  sources.front().yield_to_replica();
  std::this_thread::sleep_for(kUntilOnDisk);

  std::vector<backup::Window> windows;
  for (size_t i = 0; i < cells.size(); ++i) {
    auto window = patiently([&] { return backup::read_window(sources[i].data(), sources[i].journal(), (*rounds)[i]); });
    if (!window)
      return of_cell(cells[i], {window.error().kind, cells[i].data_directory + ": " + window.error().message});
    windows.push_back(*std::move(window));
  }
  const backup::Cut cut = backup::find_cut(windows);
  std::vector<std::string> saved;
  for (size_t i = 0; i < cells.size(); ++i) {
    auto line = save_cell(cells[i], sources[i], cut, cut.zxids[i], **files, options);
    if (!line) return of_cell(cells[i], line.error());
    saved.push_back(*std::move(line));
    std::error_code ignored;
    std::filesystem::remove_all(beside->directory() + "/state", ignored);
  }
  if (auto synced = (*files)->sync_directory(""); !synced) return std::unexpected(synced.error());
  if (auto done = beside->finish(beside->directory()); !done) return std::unexpected(done.error());
  return saved;
}

}  // namespace

int run_cells_backup(const std::vector<LocalCell>& cells, const CellsBackupOptions& options) {
  const auto saved = save_cells(cells, options);
  if (!saved) {
    print_text(stderr, fmt::format("conclave cells backup: {}\n", saved.error().message));
    return 1;
  }
  print_text(stdout, options.json ? fmt::format("[{}]\n", fmt::join(*saved, ",\n "))
                                  : fmt::format("{}\n", fmt::join(*saved, "\n")));
  return 0;
}

}  // namespace conclave::cli
