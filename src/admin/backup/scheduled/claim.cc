#include "admin/backup/scheduled/claim.h"

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <fcntl.h>
#include <fmt/format.h>
#include <fstream>
#include <mutex>
#include <sys/file.h>
#include <unistd.h>
#include <utility>

#include "os/error.h"
#include "os/fd.h"

namespace conclave::cli {
namespace {

constexpr std::chrono::milliseconds kRenewEvery{250};
constexpr int kRenewalsMissedMax = 20;

void keep_renewing(const std::stop_token& stop, const os::Fd& file, int64_t replica) {
  std::mutex mutex;
  std::condition_variable_any stopped;
  std::unique_lock lock(mutex);
  for (uint64_t count = 0; !stop.stop_requested(); ++count) {
    const std::string line = fmt::format("{} {} {}\n", replica, ::getpid(), count);
    if (::pwrite(file.get(), line.data(), line.size(), 0) > 0 && count > 0) ::fdatasync(file.get());
    stopped.wait_for(lock, stop, kRenewEvery, [] { return false; });
  }
}

}  // namespace

DirectoryClaim::~DirectoryClaim() {
  if (!renewing_.joinable()) return;
  renewing_ = {};
  ::unlink(path_.c_str());
}

// NFS revalidates its cache when a file is opened.
std::string DirectoryClaim::read() const {
  std::string line;
  std::getline(std::ifstream(path_), line);
  return line;
}

Result<std::optional<std::string>> DirectoryClaim::take(int64_t replica) {
  const std::string found = read();
  std::string holder = found.substr(0, found.find(' '));
  if (::access(path_.c_str(), F_OK) == 0) {
    for (int missed = 0; missed < kRenewalsMissedMax && holder != std::to_string(replica); ++missed) {
      std::this_thread::sleep_for(kRenewEvery);
      if (read() != found || ::access(path_.c_str(), F_OK) != 0) return holder;
    }
    ::unlink(path_.c_str());  // Its holder was killed.
  }
  os::Fd file(::open(path_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file && errno == EEXIST) return holder;
  if (!file && (errno == ENOSPC || errno == EDQUOT)) return std::nullopt;  // The round has to delete old backups.
  if (!file) return os::errno_fail(errno, "create", path_.string());
  renewing_ = std::jthread(keep_renewing, std::move(file), replica);
  return std::nullopt;
}

void unlock_at_sigterm(int descriptor) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::thread([signals, lock = os::Fd(::fcntl(descriptor, F_DUPFD_CLOEXEC, 0))] {
    int received = 0;
    sigwait(&signals, &received);
    ::flock(lock.get(), LOCK_UN);  // The claim keeps other replicas out until the process can no longer write.
    ::kill(::getpid(), SIGKILL);
  }).detach();
}

}  // namespace conclave::cli
