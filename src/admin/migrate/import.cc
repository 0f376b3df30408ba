#include "admin/migrate/import.h"

#include <cerrno>
#include <fcntl.h>
#include <fmt/format.h>
#include <optional>

#include "admin/backup/new_cell.h"
#include "admin/backup/progress.h"
#include "admin/backup/source/source.h"
#include "admin/migrate/core/apache_files.h"
#include "admin/migrate/core/make_state.h"
#include "admin/migrate/core/needed_settings.h"
#include "base/printing/json.h"
#include "base/server_number.h"
#include "cli/command/output.h"
#include "os/fd.h"
#include "os/log/log_line.h"
#include "wire/apache/data_files.h"

namespace conclave::cli {
namespace {

const std::string& logs_of(const ApacheImportOptions& options) {
  return options.logs.empty() ? options.from : options.logs;
}

Result<migrate::ApacheState> read_files(const ApacheImportOptions& options) {
  const std::string& log_directory = logs_of(options);
  const auto data = open_existing_directory(options.from);
  if (!data) return std::unexpected(data.error());
  const auto logs = open_existing_directory(log_directory);
  if (!logs) return std::unexpected(logs.error());
  auto state = migrate::read_apache_state(**data, **logs, ProgressLines("reading", "bytes"));
  if (!state) {
    const std::string both = log_directory == options.from ? "" : " and " + log_directory;
    return fail(state.error().kind, options.from + both + ": " + state.error().message);
  }
  if (state->is_fenced) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("{}: these files may be outdated, because the ensemble has been migrated to a cell: see {}",
                            log_directory, wire::apache::kFenceFile));
  }
  if (state->log.empty() && options.logs != options.from) {
    return fail(
        ErrorKind::not_found,
        fmt::format(
            "{}: there are no transaction logs (log.*), so the latest writes would be missing. Give the server's "
            "dataLogDir with --zookeeper-logs. If the server never wrote a log, give --zookeeper-logs {}",
            log_directory, options.from));
  }
  return state;
}

// Whether a server has the log open: a read lease (fcntl(2)) is granted only where nobody has the file open for
// writing. Its owner and root may ask; nobody else hears of it.
bool is_written(const std::string& log) {
  const os::Fd file(::open(log.c_str(), O_RDONLY | O_CLOEXEC));
  return file && ::fcntl(file.get(), F_SETLEASE, F_RDLCK) != 0 && errno == EAGAIN;
}

std::string cut_off_text(const migrate::ApacheState& found) {
  return found.torn_at ? fmt::format("{}, in a transaction at byte {}", found.log, *found.torn_at) : "";
}

void print_findings(const std::string& from, const migrate::ApacheState& found, bool runs) {
  print_note("{} has the state of an Apache ZooKeeper server\n", from);
  print_note("  last transaction  {:#x} of {}\n", found.last_zxid.value, os::format_utc(found.last_time_ms));
  print_note("  read from         {} and {} transactions in logs\n",
             found.snapshot.empty() ? "no snapshot" : found.snapshot, found.transactions);
  print_note("  nodes             {}\n", found.tree.nodes().size());
  print_note("  sessions          {}, which will end, along with their ephemeral nodes\n",
             found.tree.sessions().size());
  for (const auto& passed : found.passed) print_note("  left aside        {}\n", passed);
  if (found.torn_at) print_note("  cut off           {}\n", cut_off_text(found));
  if (runs) print_note("  running           the server is still running, and its later writes are not included\n");
  if (found.strayed != Zxid()) {
    print_note(
        "\nFrom transaction {:#x} on, this server's tree differed from its leader's: compare the data with another "
        "server's before you use it.\n",
        found.strayed.value);
  }
  print_note("\nConclave does not read JVM flags. Copy ZooKeeper's -D properties into the cell's configuration.\n");
  for (const std::string& needed : migrate::needed_settings(found.tree)) print_note("  {}\n", needed);
  print_note("\nUse the files of the server that has the latest transaction.\n");
}

void print_json(const std::string& from, const migrate::ApacheState& found, bool runs) {
  print_json_result(JsonObject()
                        .text("directory", from)
                        .text("transaction", fmt::format("{:#x}", found.last_zxid.value))
                        .text("time", os::format_utc(found.last_time_ms))
                        .text("snapshot", found.snapshot)
                        .number("logged", found.transactions)
                        .number("nodes", found.tree.nodes().size())
                        .number("sessions", found.tree.sessions().size())
                        .raw("left_aside", json_strings(found.passed))
                        .raw("needed_settings", json_strings(migrate::needed_settings(found.tree)))
                        .text("cut_off", cut_off_text(found))
                        .boolean("strayed", found.strayed != Zxid())
                        .boolean("running", runs));
}

Result<> import_files(const ApacheImportOptions& options) {
  if (auto fine = check_founders(options.founders); !fine) return fine;
  auto found = read_files(options);
  if (!found) return std::unexpected(found.error());
  const bool runs = is_written(logs_of(options) + "/" + found->log);
  if (invocation().json && options.data.empty()) return print_json(options.from, *found, runs), Result<>();
  print_findings(options.from, *found, runs);
  if (options.data.empty()) return {};
  if (runs)
    return fail(ErrorKind::unavailable, options.from + ": a server is using this directory. Stop that server first");

  state::Service service;
  const auto made =
      migrate::make_state(*found, replica_id_of(options.founders.front()), service, {}, [&found] { found->tree = {}; });
  if (!made) return std::unexpected(made.error());
  if (made->abandoned > 0) print_note("Skipped {} ephemeral nodes of sessions that had ended.\n", made->abandoned);
  print_note("\n");
  const storage::SnapshotMeta at{.index = Index(1), .zxid = found->last_zxid, .taken_ms = found->last_time_ms};
  return make_cell({.directory = options.data, .founders = options.founders, .engine = options.engine}, service, at,
                   {});
}

}  // namespace

int run_apache_import(const ApacheImportOptions& options) {
  return exit_status(import_files(options));
}

}  // namespace conclave::cli
