#include "admin/backup/interruption.h"

#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

namespace conclave::cli {
namespace {

constexpr int kRemovalsMax = 100;  // somebody is still writing to it
constexpr std::chrono::milliseconds kRemovalPause{5};
constexpr int kOver = SIGUSR1;  // from us: there is nothing to wait for any more

// But for those that whoever started the program wants ignored, as nohup does.
sigset_t interruptions() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction how{};
    if (sigaction(signal, nullptr, &how) == 0 && how.sa_handler != SIG_IGN) sigaddset(&signals, signal);
  }
  return signals;
}

}  // namespace

RemovedWhenInterrupted::RemovedWhenInterrupted(std::string directory)
    : directory_(std::move(directory)), signals_(interruptions()) {
  sigaddset(&signals_, kOver);
  pthread_sigmask(SIG_BLOCK, &signals_, &before_);  // threads begin with what the one that makes them has blocked
  thread_ = std::thread([this] { wait(); });
}

RemovedWhenInterrupted::~RemovedWhenInterrupted() {
  pthread_kill(thread_.native_handle(), kOver);
  thread_.join();
  pthread_sigmask(SIG_SETMASK, &before_, nullptr);
}

void RemovedWhenInterrupted::wait() {
  int signal = 0;
  if (sigwait(&signals_, &signal) != 0 || signal == kOver) return;
  for (int attempt = 0; attempt < kRemovalsMax; ++attempt) {
    std::error_code error;
    std::filesystem::remove_all(directory_, error);
    if (!error) break;
    std::this_thread::sleep_for(kRemovalPause);
  }
  std::signal(signal, SIG_DFL);
  pthread_sigmask(SIG_UNBLOCK, &signals_, nullptr);
  std::raise(signal);
}

}  // namespace conclave::cli
