#include "cli/backup/source.h"

#include <cerrno>
#include <chrono>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <sys/file.h>
#include <sys/resource.h>
#include <thread>

#include "base/server_number.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

// A running replica writes down at least every second what it knows to be committed.
constexpr std::chrono::milliseconds kUntilWritten{1500};
constexpr std::chrono::milliseconds kPause{100};
constexpr int kAttemptsMax = 10;
constexpr int kLowPriority = 10;  // as of nice: a tenth of what others get

}  // namespace

Result<std::unique_ptr<os::Files>> open_existing_directory(const std::string& path) {
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (status.type() == fs::file_type::not_found)
    return fail(ErrorKind::not_found, path + ": there is no such directory");
  if (status.type() != fs::file_type::directory) return fail(ErrorKind::invalid_argument, path + ": not a directory");
  return os::Files::open_directory(path);
}

Result<Source> Source::open(const std::string& data, const std::string& journal) {
  Source source;
  source.directory_ = data;
  auto files = open_existing_directory(data);
  if (!files) return std::unexpected(files.error());
  source.data_ = *std::move(files);
  if (!journal.empty()) {
    auto apart = open_existing_directory(journal);
    if (!apart) return std::unexpected(apart.error());
    source.journal_ = *std::move(apart);
  }
  if (auto full = backup::refuse_witness(source.journal()); !full) {
    return fail(full.error().kind, data + ": " + full.error().message);
  }
  source.lock_ = os::Fd(::open((data + "/LOCK").c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
  source.in_use_ = source.lock_ && flock(source.lock_.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  return source;
}

Result<backup::HeldState> Source::read(const backup::Extent& extent) const {
  if (in_use_) std::this_thread::sleep_for(kUntilWritten);
  for (int attempt = 1;; ++attempt) {
    auto held = backup::read_held_state(*data_, journal(), extent);
    if ((!held || !held->whole) && in_use_ && attempt < kAttemptsMax) {
      std::this_thread::sleep_for(kPause);
      continue;
    }
    if (!held) return fail(held.error().kind, directory_ + ": " + held.error().message);
    return held;
  }
}

void Source::yield_to_replica() const {
  if (in_use_) setpriority(PRIO_PROCESS, 0, kLowPriority);
}

int64_t Source::number(ReplicaId replica) const {
  int64_t number = 0;
  std::ifstream myid(directory_ + "/myid");
  return myid >> number && replica_id_of(number) == replica ? number : replica.value;
}

}  // namespace conclave::cli
