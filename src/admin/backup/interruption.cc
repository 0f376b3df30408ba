#include "admin/backup/interruption.h"

#include <atomic>
#include <cerrno>
#include <dirent.h>
#include <fcntl.h>
#include <pthread.h>
#include <string_view>
#include <unistd.h>
#include <utility>

#include "base/assert.h"
#include "os/fd.h"

namespace conclave::cli {
namespace {

constexpr int kRemovalsMax = 100;  // a worker thread may still be adding files

std::atomic<const RemovedWhenInterrupted*> innermost_removal{nullptr};
std::atomic<pthread_t> removing_thread;

// Returns whether the path is gone. Unlike std::filesystem::remove_all(), it is async-signal-safe. It does not follow
// symbolic links.
bool unlink_recursively(int parent, const char* name) {
  if (unlinkat(parent, name, 0) == 0 || errno == ENOENT) return true;
  const os::Fd directory(openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (!directory) return false;
  alignas(dirent64) char entries[4096];
  for (ssize_t size = 0; (size = getdents64(directory.get(), entries, sizeof entries)) > 0;) {
    for (ssize_t at = 0; at < size;) {
      const auto* entry = reinterpret_cast<const dirent64*>(entries + at);
      const std::string_view child = entry->d_name;
      if (child != "." && child != "..") unlink_recursively(directory.get(), entry->d_name);
      at += entry->d_reclen;
    }
  }
  return unlinkat(parent, name, AT_REMOVEDIR) == 0;
}

}  // namespace

RemovedWhenInterrupted::RemovedWhenInterrupted(std::string path) : path_(std::move(path)), outer_(innermost_removal) {
  removing_thread = pthread_self();
  innermost_removal = this;
  struct sigaction action{};
  action.sa_handler = on_signal;
  action.sa_flags = SA_RESTART;
  sigfillset(&action.sa_mask);
  for (size_t i = 0; i < kSignals.size(); ++i) {
    sigaction(kSignals[i], nullptr, &previous_[i]);
    if (previous_[i].sa_handler != SIG_IGN) sigaction(kSignals[i], &action, nullptr);
  }
}

RemovedWhenInterrupted::~RemovedWhenInterrupted() {
  CONCLAVE_ASSERT(innermost_removal == this);
  for (size_t i = 0; i < kSignals.size(); ++i) sigaction(kSignals[i], &previous_[i], nullptr);
  innermost_removal = outer_;
}

void RemovedWhenInterrupted::on_signal(int signal) {
  if (pthread_equal(pthread_self(), removing_thread) == 0) {
    pthread_kill(removing_thread, signal);
    return;
  }
  for (const RemovedWhenInterrupted* each = innermost_removal; each != nullptr; each = each->outer_) {
    for (int attempt = 0; attempt < kRemovalsMax; ++attempt) {
      if (unlink_recursively(AT_FDCWD, each->path_.c_str())) break;
    }
  }
  std::signal(signal, SIG_DFL);
  sigset_t own;
  sigemptyset(&own);
  sigaddset(&own, signal);
  pthread_sigmask(SIG_UNBLOCK, &own, nullptr);
  std::raise(signal);
  _exit(128 + signal);  // the default action does not terminate process 1 of a container
}

}  // namespace conclave::cli
