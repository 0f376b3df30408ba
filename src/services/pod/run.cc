#include "services/pod/run.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstring>
#include <fmt/format.h>
#include <mutex>
#include <signal.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>
#include <utility>

#include "base/log.h"
#include "cli/command/output.h"
#include "cli/command/print_text.h"
#include "os/process/own_program.h"
#include "os/process/spawn.h"
#include "os/read_file.h"
#include "process/process.h"
#include "services/pod/probe.h"
#include "services/pod/steward.h"
#include "storage/identity.h"

namespace conclave::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto kSoon = 300ms;
constexpr auto kLater = 5s;
constexpr int kCannotStart = 1, kRefused = 2;  // as of the server
constexpr int kBySignal = 128;

// They are blocked in all threads, and taken by next_signal.
sigset_t pod_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGCHLD}) sigaddset(&signals, number);
  return signals;
}

// Negative: none came.
int next_signal(std::chrono::milliseconds patience) {
  const sigset_t signals = pod_signals();
  const timespec time{.tv_sec = patience / 1s, .tv_nsec = (patience % 1s) / 1ns};
  return ::sigtimedwait(&signals, nullptr, &time);
}

// A server whose disk has been a member founds no cell, whatever its configuration lists.
bool has_been_member(const std::string& data_directory) {
  const auto bytes = os::read_whole_file(fmt::format("{}/{}/identity", data_directory, storage::kJournalDirectory));
  if (!bytes) return false;
  const auto identity = storage::decode_identity(*bytes);
  return !identity || identity->listed || !identity->founders.empty();  // the server reports a damaged one
}

struct Beginning {
  int64_t listed = 0;
  bool may_vote = false;
  bool may_found = false;
};

// Error: the server must not start yet. A pod with data does without the API of Kubernetes.
Result<Beginning> decide_beginning(const PodRun& run) {
  const auto size = run.set ? run.set->size() : StatefulSetSize{.wanted = run.replicas, .present = run.replicas};
  const int64_t listed = std::max(run.pod.ordinal + 1, size ? std::max(size->wanted, size->present) : 2);
  if (has_been_member(run.settings.data_directory)) return Beginning{.listed = listed, .may_vote = true};
  if (!size) return std::unexpected(size.error());
  auto founded = run.set ? run.set->founded() : false;
  if (!founded) return std::unexpected(founded.error());
  if (!*founded && run.settings.incarnation.empty()) return Beginning{listed, true, true};
  if (listed > 1) return Beginning{.listed = listed};
  return fail(ErrorKind::unavailable, "the cell was already bootstrapped, but its only pod has no data in " +
                                          run.settings.data_directory + ": restore a backup");
}

class Supervisor {
 public:
  Supervisor(pid_t server, Steward& steward, Duration stop_timeout)
      : server_(server), steward_(steward), stop_timeout_(stop_timeout.us) {}

  // The steward may be in a call then, and is not waited for.
  [[noreturn]] void run() {
    std::thread([this] { attend(); }).detach();
    std::optional<std::chrono::steady_clock::time_point> deadline;
    for (bool told = false;;) {
      const int signal = next_signal(deadline ? 50ms : 1s);
      if (signal == SIGHUP) ::kill(server_, SIGHUP);
      const auto now = std::chrono::steady_clock::now();
      if (signal == SIGTERM || signal == SIGINT) {
        deadline = deadline ? now : now + stop_timeout_;  // the second time it waits for nothing
        begin_to_stop();
      }
      if (!told && (may_stop_ || (deadline && now >= *deadline))) {
        if (!may_stop_) log::warning("pod", "timed out waiting until the pod could shut down safely; stopping anyway");
        told = true;
        ::kill(server_, SIGTERM);
      }
      reap();
    }
  }

 private:
  void begin_to_stop() {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    wake_.notify_all();
  }

  // Process 1 inherits the orphans of its container.
  void reap() const {
    int status = 0;
    for (pid_t child = 0; (child = ::waitpid(-1, &status, WNOHANG)) > 0;) {
      if (child != server_) continue;
      if (WIFSIGNALED(status)) log::error("pod", "the server was killed by a signal", {{"signal", WTERMSIG(status)}});
      ::_exit(WIFSIGNALED(status) ? kBySignal + WTERMSIG(status) : WEXITSTATUS(status));
    }
  }

  void attend() {
    for (;;) {
      const Steward::Next next = steward_.attend();
      if (next == Steward::Next::restart) {
        log::info("pod", "the StatefulSet was scaled before the cell was bootstrapped; restarting the pod");
        break;
      }
      std::unique_lock lock(mutex_);
      if (!wake_.wait_for(lock, next == Steward::Next::soon ? kSoon : kLater, [this] { return stopping_; })) continue;
      lock.unlock();
      while (!steward_.may_stop()) std::this_thread::sleep_for(kSoon);
      break;
    }
    may_stop_ = true;
  }

  const pid_t server_;
  Steward& steward_;
  const std::chrono::microseconds stop_timeout_;
  std::mutex mutex_;
  std::condition_variable wake_;
  bool stopping_ = false;  // guarded by mutex_
  std::atomic<bool> may_stop_ = false;
};

}  // namespace

int run_pod(PodRun run) {
  const sigset_t signals = pod_signals();
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);
  process::Process process("pod", {});  // without a loop: the server handles monitoring and reloads
  const auto config = configure_pod(run.pod, run.settings);
  if (!config) return refuse(config.error(), kRefused);
  run.pod.client_port = config->client_port;
  if (!config->tls_port) run.read_tls = []() -> Result<TlsContext> { return nullptr; };
  const std::string file = run.run_directory + "/conclave.toml";
  if (auto written = replace_file(file, config->text); !written) return refuse(written.error(), kCannotStart);

  ::dup2(STDOUT_FILENO, STDERR_FILENO);
  if (const auto opened = process.open_log(); !opened) return exit_status(opened);
  PodState state(run.run_directory, config->http);
  state.wait_for("the pod is starting");
  auto beginning = decide_beginning(run);
  for (; !beginning; beginning = decide_beginning(run)) {
    state.wait_for(beginning.error().message);
    if (const int signal = next_signal(1s); signal == SIGTERM || signal == SIGINT) return 0;
  }
  const std::string members = members_text(run.pod, beginning->listed, beginning->may_vote);
  if (auto written = replace_file(file, config->text + members); !written) {
    return refuse(written.error(), kCannotStart);
  }
  const os::ProgramStart start(run.program, {run.program, "server", "--config", file});
  const auto server = os::spawn({.arguments = start.arguments(), .file = start.file()});
  if (!server) return refuse(server.error(), kCannotStart);
  Steward steward({.pod = run.pod,
                   .set = run.set,
                   .listed = beginning->listed,
                   .may_found = beginning->may_found,
                   .tls_port = config->tls_port,
                   .read_tls = run.read_tls,
                   .password = run.settings.password},
                  state);
  Supervisor(*server, steward, run.stop_timeout).run();
}

int become(const std::vector<std::string>& command) {
  const os::ProgramStart start(command.front(), command);
  ::dup2(STDOUT_FILENO, STDERR_FILENO);
  start.exec();
  print_error("conclave pod: cannot run {}: {}\n", command.front(), std::strerror(errno));
  return kCannotStart;
}

}  // namespace conclave::cli
