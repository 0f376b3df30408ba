#include "admin/backup/source/fresh_snapshot.h"

#include <algorithm>
#include <chrono>
#include <fcntl.h>
#include <optional>
#include <thread>
#include <utility>

#include "admin/backup/core/archive_writer.h"
#include "os/clock.h"
#include "storage/snapshots/snapshot_format.h"

namespace conclave::cli {
namespace {

constexpr Duration kSnapshotPauseMax = Duration::seconds(15);
constexpr int kSnapshotRequestsMax = 3;

// Returns nothing if no snapshot is being written.
std::optional<uint64_t> bytes_written(env::Files& files) {
  for (const std::string& name : files.list(backup::kSnapshotDirectory).value_or(std::vector<std::string>())) {
    const auto parsed = storage::parse_snapshot_name(name, CellId());
    if (!parsed || parsed->kind != storage::SnapshotNameKind::partial) continue;
    const auto file = files.open(std::string(backup::kSnapshotDirectory) + "/" + name, env::Files::Open::read_only);
    if (file) return (*file)->size().value_or(0);
  }
  return std::nullopt;
}

Result<> request_snapshot(const Source& source, const std::function<void()>& meanwhile) {
  env::Files& files = source.data();
  const auto request = files.open(storage::kSnapshotRequestName, env::Files::Open::create_new);
  if (!request && request.error().kind != ErrorKind::already_exists) {
    return fail(ErrorKind::unsupported, "cannot ask the replica for a snapshot: " + request.error().message);
  }
  const os::Clock clock;
  Instant active_at = clock.now();
  std::optional<uint64_t> written;
  while (files.exists(storage::kSnapshotRequestName).value_or(true)) {
    meanwhile();
    if (const auto now = bytes_written(files); std::exchange(written, now) != now) active_at = clock.now();
    if (clock.now() - active_at > kSnapshotPauseMax) {
      // The request is left in place, because deleting it would block on a disk that hangs.
      if (written)
        return fail(ErrorKind::unavailable,
                    "the snapshot makes no progress: the replica has stopped, or its disk hangs");
      (void)files.remove(storage::kSnapshotRequestName);
      return fail(
          ErrorKind::unsupported,
          "the replica did not begin the requested snapshot; it may run an older release, or its disk may hang");
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  return {};
}

// The request of another command may have been answered instead, with an earlier snapshot.
Result<storage::SnapshotFile> take_fresh_snapshot(const Source& source, const std::function<void()>& meanwhile) {
  for (int attempt = 0; attempt < kSnapshotRequestsMax; ++attempt) {
    const int64_t asked_ms = os::Clock().wall_ms();
    if (auto answered = request_snapshot(source, meanwhile); !answered) return std::unexpected(answered.error());
    const auto snapshots = backup::complete_snapshots(source.data());
    if (!snapshots) return std::unexpected(snapshots.error());
    if (!snapshots->empty() && snapshots->back().meta.taken_ms >= asked_ms) return snapshots->back();
  }
  return fail(ErrorKind::unsupported, "the replica could not take a snapshot; see its log for the reason");
}

}  // namespace

Result<backup::VerifiedState> save_fresh_snapshot(const Source& source, const std::string& target,
                                                  const std::string& name, const std::function<void()>& meanwhile) {
  const auto files = os::Files::open_directory(target);
  if (!files) return std::unexpected(files.error());
  const auto snapshot = take_fresh_snapshot(source, meanwhile);
  if (!snapshot) return fail(snapshot.error().kind, source.directory() + ": " + snapshot.error().message);
  if (auto copied = backup::copy_file(source.data(), backup::snapshot_path(*snapshot), **files, name); !copied) {
    return std::unexpected(copied.error());
  }
  return read_back(target, name);
}

Result<backup::VerifiedState> read_back(const std::string& directory, const std::string& name) {
  const auto files = os::Files::open_directory(directory);
  if (!files) return std::unexpected(files.error());
  posix_fadvise(os::Fd(::open((directory + "/" + name).c_str(), O_RDONLY | O_CLOEXEC)).get(), 0, 0,
                POSIX_FADV_DONTNEED);
  auto state = backup::verify_state(**files, name);
  if (!state) return fail(ErrorKind::io, "the new backup could not be read back: " + state.error().message);
  return state;
}

}  // namespace conclave::cli
