#include "services/etcd/directory.h"

#include <algorithm>
#include <fmt/format.h>

#include "env/whole_file.h"
#include "os/files/files.h"
#include "os/read_file.h"
#include "server/replica/zookeeper_data.h"

namespace conclave::takeover {
namespace {

namespace fs = std::filesystem;

constexpr const char* kReplicaFolder = "conclave";
constexpr const char* kRolledBackFile = "ROLLED_BACK";
constexpr const char* kRetiredFile = "ETCD_DATABASE_RETIRED";

std::unexpected<Error> failure(const fs::path& path, const std::error_code& error) {
  return fail(ErrorKind::io, fmt::format("{}: {}", path.string(), error.message()));
}

}  // namespace

Directory::Directory(const std::string& data_dir, const std::string& wal_dir) {
  const fs::path member = fs::path(data_dir) / "member";
  snap_ = member / "snap";
  wal_ = wal_dir.empty() ? member / "wal" : fs::path(wal_dir);
  replica_ = member / kReplicaFolder;
  if (!wal_dir.empty()) journal_ = wal_ / kReplicaFolder;
}

Result<std::vector<fs::path>> Directory::wal_files() const {
  std::vector<fs::path> files;
  std::error_code error;
  for (fs::directory_iterator at(wal_, error), end; !error && at != end; at.increment(error)) {
    if (at->path().extension() == ".wal" && at->path().filename() != kFenceFile) files.push_back(at->path());
  }
  if (error && error != std::errc::no_such_file_or_directory) return failure(wal_, error);
  std::ranges::sort(files);
  return files;
}

// A journal in the WAL directory is only a remnant once the replica's own directory has been deleted.
bool Directory::has_replica_data() const {
  if (std::error_code ignored; !fs::exists(replica_, ignored)) return false;
  server::ReplicaSettings settings;
  settings.data_directory = replica_;
  settings.journal_directory = journal_;
  return server::has_cell_data(settings);
}

// The mark of a rollback goes last, so that a crash leaves no files without it.
Result<> Directory::remove_replica_data() const {
  for (const fs::path& folder : {journal_, replica_}) {
    std::error_code error;
    if (!fs::exists(folder, error)) continue;
    const auto files = os::Files::open_directory(folder);
    if (!files) return std::unexpected(files.error());
    for (const char* const name :
         {"snapshots", "journal", "journal.new", "peer_progress", kRetiredFile, kRolledBackFile}) {
      if (fs::remove_all(folder / name, error); error) return failure(folder / name, error);
      if (auto synced = (*files)->sync_directory(""); !synced) return synced;
    }
  }
  return {};
}

Result<> Directory::retire_database() const {
  std::error_code error;
  if (fs::exists(database(), error)) {
    const auto files = os::Files::open_directory(snap_);
    if (!files) return std::unexpected(files.error());
    if (auto renamed = env::put_in_place(**files, "db", "db.outdated"); !renamed) return renamed;
  }
  return write_file(replica_ / kRetiredFile, "");
}

bool Directory::has_retired_database() const {
  std::error_code ignored;
  return fs::exists(replica_ / kRetiredFile, ignored);
}

// The folders stay, because they may be links or mount points.
Result<> Directory::remove_etcd_files() const {
  auto outdated = wal_files();
  if (!outdated) return std::unexpected(outdated.error());
  std::error_code error;
  for (fs::directory_iterator at(snap_, error), end; !error && at != end; at.increment(error)) {
    if (!at->is_directory(error)) outdated->push_back(at->path());
  }
  outdated->push_back(replica_ / kRetiredFile);
  for (const fs::path& path : *outdated) {
    if (fs::remove(path, error); error) return failure(path, error);
  }
  const auto files = os::Files::open_directory(replica_);
  return files ? (*files)->sync_directory("") : std::unexpected(files.error());
}

Result<std::optional<Record>> Directory::read_record() const {
  const fs::path path = wal_ / kFenceFile;
  std::error_code error;
  if (!fs::exists(path, error)) return error ? failure(path, error) : Result<std::optional<Record>>();
  const auto bytes = os::read_whole_file(path);
  if (!bytes)
    return fail(
        ErrorKind::io,
        fmt::format(
            "{} {}. If another user has run the server, correct the owner of the data directory with `chown -R`",
            path.string(), bytes.error().message));
  if (auto record = decode_record(*bytes)) return record;
  return fail(ErrorKind::corrupt, path.string() +
                                      " is damaged, or was written by a later release: remove this member, and add it "
                                      "again with an empty data directory");
}

Result<> Directory::write_record(const Record& record) const {
  return write_file(wal_ / kFenceFile, encode(record));
}

Result<> Directory::remove_fence() const {
  const auto fence = os::read_whole_file(wal_ / kFenceFile);
  if (fence || !was_rolled_back()) {
    if (auto marked = write_file(replica_ / kRolledBackFile, fence.value_or("")); !marked) return marked;
  }
  const auto files = os::Files::open_directory(wal_);
  if (!files) return std::unexpected(files.error());
  std::error_code error;
  if (fs::remove(wal_ / kFenceFile, error); error) return failure(wal_ / kFenceFile, error);
  return (*files)->sync_directory("");
}

bool Directory::was_rolled_back() const {
  std::error_code ignored;
  return fs::exists(replica_ / kRolledBackFile, ignored);
}

std::optional<Record> Directory::read_former_record() const {
  auto record = decode_record(os::read_whole_file(replica_ / kRolledBackFile).value_or(""));
  if (!record || !record->is_cell || !has_replica_data()) return std::nullopt;
  record->is_rolled_back = true;
  return record;
}

Result<> write_file(const fs::path& path, BytesView bytes) {
  const auto files = os::Files::open_directory(path.parent_path());
  return files ? env::write_whole(**files, path.filename().string(), bytes) : std::unexpected(files.error());
}

}  // namespace conclave::takeover
