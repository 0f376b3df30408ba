// `conclave etcd snapshot`: writes a snapshot for `etcdutl snapshot restore` without a running cell.
#include <fmt/format.h>

#include "admin/backup/source/source.h"
#include "cli/command/command_line.h"
#include "env/whole_file.h"
#include "frontend/etcd/calls/database_file.h"
#include "services/etcd/directory.h"
#include "wire/bolt/sha256.h"

namespace conclave::cli {
namespace {

struct SnapshotArguments {
  std::string file, data_dir, wal_dir, backup;
};

Result<std::unique_ptr<os::Files>> directory_of(const std::filesystem::path& file) {
  return open_existing_directory(file.has_parent_path() ? file.parent_path() : ".");
}

Result<backup::HeldState> read_backup(const std::filesystem::path& file) {
  const auto files = directory_of(file);
  if (!files) return std::unexpected(files.error());
  backup::HeldState held;
  held.service = std::make_unique<state::Service>();
  const auto meta = backup::load_state(**files, file.filename(), *held.service);
  if (!meta) return std::unexpected(meta.error());
  held.at = *meta;
  return held;
}

// A follower's last entries may have been acknowledged, although it does not know that they are committed.
Result<backup::HeldState> read_member(const takeover::Directory& directory) {
  const auto source = Source::open(directory.replica(), directory.journal());
  if (!source) return std::unexpected(source.error());
  auto held = source->read({.undecided = true});
  if (held && !held->whole) {
    return fail(ErrorKind::corrupt, "this member's log is damaged, or it has no snapshot yet: use another member");
  }
  return held;
}

Result<> write_snapshot(const backup::HeldState& held, const std::filesystem::path& path) {
  frontend::etcd::DatabaseFile database(held.service->keyspace(),
                                        {.index = held.at.index.value, .keeps_authentication = true});
  const auto files = directory_of(path);
  if (!files) return std::unexpected(files.error());
  const std::string name = path.filename(), unfinished = name + ".part";
  const auto file = env::create_with_directory(**files, unfinished);
  if (!file) return std::unexpected(file.error());
  const Budget slice(10'000'000);  // It bounds the part of the file that is in memory.
  for (Budget budget = slice; !database.prepare(budget);) budget = slice;
  bolt::Sha256 hash;
  for (uint64_t size = 0; database.bytes_left() > 0;) {
    Budget budget = slice;
    Bytes bytes = database.next(budget);
    hash.add(bytes);
    if (database.bytes_left() == 0) bytes += hash.finish();
    if (auto written = (*file)->write_at(std::exchange(size, size + bytes.size()), bytes); !written) return written;
  }
  if (auto synced = (*file)->sync(); !synced) return synced;
  return env::put_in_place(**files, unfinished, name);
}

int save(const SnapshotArguments& arguments) {
  if (arguments.data_dir.empty() == arguments.backup.empty()) return refuse("give either --data-dir or --backup");
  if (std::error_code ignored; std::filesystem::exists(arguments.file, ignored))
    return refuse(arguments.file + " already exists");
  const auto held =
      arguments.backup.empty() ? read_member({arguments.data_dir, arguments.wal_dir}) : read_backup(arguments.backup);
  if (!held) return refuse(held.error(), kExitFailed);
  const keys::Keyspace& keyspace = held->service->keyspace();
  if (!keyspace.is_open()) return refuse(Error{ErrorKind::not_found, "this cell has no etcd keyspace"}, kExitFailed);
  if (const auto written = write_snapshot(*held, arguments.file); !written) return refuse(written.error(), kExitFailed);
  print_note("Saved {} keys at revision {} to {}.\n", keyspace.key_count(), keyspace.revision(), arguments.file);
  print_json_result(JsonObject().text("file", arguments.file).number("revision", keyspace.revision()));
  return 0;
}

}  // namespace

void declare_etcd_snapshot(CommandLine* command) {
  auto* arguments = command->make<SnapshotArguments>();
  command->add_option("file", arguments->file, "snapshot file to create")->required()->not_empty();
  command
      ->add_option("--data-dir", arguments->data_dir, "read the data directory of a member of `conclave etcd server`")
      ->value_name("DIR");
  command->add_option("--wal-dir", arguments->wal_dir, "the member's WAL directory, if it has its own")
      ->value_name("DIR");
  command->add_option("--backup", arguments->backup, "read this file from `conclave backup save`")->value_name("FILE");
  add_json_option(command);
  command->footer =
      "It needs no quorum and no login. A member can lack the newest writes, so use the one with the highest revision. "
      "Restore the file with `etcdutl snapshot restore`.\nExit codes: 0 done; 1 failed; 2 bad arguments.";
  command->example = "keys.db --data-dir /var/lib/etcd";
  command->run = [=] { return save(*arguments); };
}

}  // namespace conclave::cli
