#include "admin/migrate/export.h"

#include <filesystem>
#include <fmt/format.h>
#include <set>

#include "admin/backup/beside.h"
#include "admin/backup/core/held_state.h"
#include "admin/backup/progress.h"
#include "admin/backup/source/source.h"
#include "admin/migrate/core/write_apache.h"
#include "cli/command/output.h"
#include "os/files/files.h"
#include "state/keys/keyspace.h"
#include "storage/snapshots/snapshot_reader.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

// jute.maxbuffer, if nothing else is set.
constexpr uint64_t kDataBytesMax = 1'048'575;

void print_result(const ApacheExportOptions& options, const migrate::WrittenState& written,
                  const state::Service& service) {
  print_note("made {}: {} nodes at transaction {:#x}\n", options.data, written.nodes, service.last_zxid().value);
  print_losses(written, service);
  print_note("\n");
  for (const int64_t server : options.servers) {
    print_note("Server {} begins with dataDir={}{}\n", server, options.data,
               options.servers.size() == 1 ? "" : fmt::format("/{}", server));
  }
}

Result<> export_backup(const ApacheExportOptions& options) {
  if (std::set(options.servers.begin(), options.servers.end()).size() < options.servers.size()) {
    return fail(ErrorKind::invalid_argument, "a server ID is given twice");
  }
  const fs::path backup(options.backup);
  std::error_code error;
  if (fs::is_directory(backup, error)) {
    return fail(ErrorKind::invalid_argument, fmt::format("{}: this is a directory: create a backup file from the "
                                                         "directory first (conclave backup save FILE --from {})",
                                                         options.backup, options.backup));
  }
  const auto from = open_existing_directory(backup.has_parent_path() ? backup.parent_path().string() : ".");
  if (!from) return std::unexpected(from.error());
  state::Service service;
  const std::string name = backup.filename().string();
  if (const auto head = storage::read_snapshot_meta(**from, name); !head && head.error().kind == ErrorKind::corrupt) {
    return fail(ErrorKind::corrupt, options.backup + ": the file is not a backup, or its header is damaged");
  }
  const auto meta = backup::load_state(**from, name, service);
  if (!meta) return fail(meta.error().kind, options.backup + ": " + meta.error().message);

  auto beside = Beside::begin(options.data);
  if (!beside) return std::unexpected(beside.error());
  migrate::WrittenState written;
  for (const int64_t server : options.servers) {
    const auto files = os::Files::open_directory(
        options.servers.size() == 1 ? beside->directory() : fmt::format("{}/{}", beside->directory(), server));
    if (!files) return std::unexpected(files.error());
    const auto done =
        migrate::write_apache_files(**files, server, service, ProgressLines(fmt::format("writing server {}", server)));
    if (!done) return std::unexpected(done.error());
    written = *done;
  }
  if (auto done = beside->finish(beside->directory()); !done) return done;
  print_result(options, written, service);
  print_json_result(JsonObject()
                        .text("directory", options.data)
                        .text("transaction", fmt::format("{:#x}", service.last_zxid().value))
                        .number("nodes", written.nodes)
                        .number("nodes_left_out", written.left_out)
                        .number("keys_left_out", service.keyspace().key_count()));
  return {};
}

}  // namespace

void print_losses(const migrate::WrittenState& written, const state::Service& service) {
  if (written.left_out > 0) print_note("skipped {} ephemeral nodes\n", written.left_out);
  if (written.lock_service_acls > 0) {
    print_note(
        "{} nodes have ACL entries that refer to access lists of the lock service; in ZooKeeper these entries grant no "
        "access\n",
        written.lock_service_acls);
  }
  if (written.ipv6_acls > 0) {
    print_note("{} nodes have permissions for IPv6 addresses, which ZooKeeper grants only from 3.9.4 on\n",
               written.ipv6_acls);
  }
  if (written.longest_data > kDataBytesMax) {
    print_note("a node has {} bytes: the servers need a jute.maxbuffer above that\n", written.longest_data);
  }
  if (const uint64_t keys = service.keyspace().key_count(); keys > 0) {
    fmt::print(stderr, "warning: the {} keys of the etcd v3 API are not exported: ZooKeeper cannot store them\n", keys);
  }
}

int run_apache_export(const ApacheExportOptions& options) {
  return exit_status(export_backup(options));
}

}  // namespace conclave::cli
