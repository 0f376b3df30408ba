#include "admin/backup/source/source.h"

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
constexpr int kReadAttemptsMax = 10;
constexpr int kLowPriority = 10;  // as of nice: a tenth of what others get

// A running replica may delete a file that is being read, which looks like damage.
template <class Read, class IsGood>
auto read_repeatedly(const Source& source, const Read& read, const IsGood& is_good) {
  auto result = read();
  for (int attempt = 1; !(result && is_good(*result)) && source.in_use() && attempt < kReadAttemptsMax; ++attempt) {
    std::this_thread::sleep_for(kPause);
    result = read();
  }
  if (!result) result.error().message.insert(0, source.directory() + ": ");
  return result;
}

// All segments of a journal are open while it is read, and an archive may have thousands.
void raise_open_files_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

bool is_whole(const backup::HeldState& held) {
  return held.whole;
}

}  // namespace

Result<std::unique_ptr<os::Files>> open_existing_directory(const std::string& path) {
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (status.type() == fs::file_type::not_found)
    return fail(ErrorKind::not_found, path + ": there is no such directory");
  if (status.type() != fs::file_type::directory) return fail(ErrorKind::invalid_argument, path + ": not a directory");
  return os::Files::open_directory(path);
}

Result<Source> Source::open(const std::string& data, const std::string& journal, Sleep sleep) {
  raise_open_files_limit();
  Source source;
  source.directory_ = data;
  source.sleep_ = std::move(sleep);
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

void Source::sleep_in_real_time(std::chrono::milliseconds time) {
  std::this_thread::sleep_for(time);
}

void Source::wait_until_written() const {
  if (in_use_) sleep_(kUntilWritten);
}

Result<backup::HeldState> Source::read(const backup::Extent& extent) const {
  wait_until_written();
  return read_repeatedly(*this, [&] { return backup::read_held_state(data(), journal(), extent); }, is_whole);
}

Result<backup::HeldState> Source::read_at(const backup::Extent& moment) const {
  return read_repeatedly(*this, [&] { return backup::read_state_at(data(), journal(), moment); }, is_whole);
}

Result<backup::History> Source::history(backup::CheckSnapshots check) const {
  return read_repeatedly(
      *this, [&] { return backup::read_history(data(), journal(), check); },
      [](const backup::History& history) { return history.complete && history.damage.empty(); });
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
