#include "sim/lab/worker.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <string>
#include <sys/wait.h>
#include <unistd.h>

#include "base/codec/text.h"
#include "os/fd.h"
#include "os/process/own_program.h"
#include "os/process/spawn.h"
#include "sim/lab/simulation.h"

namespace conclave::cli::lab {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr size_t kLastWordsMax = 4'000;
constexpr milliseconds kLookForStop{100};

struct Pipe {
  os::Fd read, write;
};

bool make(Pipe* pipe) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return false;
  *pipe = {.read = os::Fd(ends[0]), .write = os::Fd(ends[1])};
  return true;
}

Outcome failed(std::string why) {
  return {.recording = {}, .error = std::move(why)};
}

// The process, which is killed and waited for at the latest when this goes.
class Process {
 public:
  ~Process() { wait(); }

  Result<> start(const Pipe& in, const Pipe& out, const Pipe& errors) {
    const os::ProgramStart self("", {"conclave", "lab", std::string(kSimulateWord)});
    const auto pid = os::spawn({.arguments = self.arguments(),
                                .file = self.file(),
                                .standard_fds = {in.read.get(), out.write.get(), errors.write.get()}});
    if (!pid) return std::unexpected(pid.error());
    pid_ = *pid;
    return {};
  }
  void kill() const { ::kill(pid_, SIGKILL); }
  // As of waitpid().
  int wait() {
    int status = 0;
    if (pid_ < 0) return status;
    while (waitpid(pid_, &status, 0) < 0 && errno == EINTR) {
    }
    pid_ = -1;
    return status;
  }

 private:
  pid_t pid_ = -1;
};

// The process reads all before it does anything else.
void write_all(os::Fd to, std::string_view text) {
  while (!text.empty()) {
    const ssize_t n = ::write(to.get(), text.data(), text.size());
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return;  // it has ended, which shows below
    text.remove_prefix(static_cast<size_t>(n));
  }
}

// False at the end of it.
bool read_some(const os::Fd& from, std::string* to) {
  char piece[64 << 10];
  const ssize_t n = read(from.get(), piece, sizeof piece);
  if (n < 0) return errno == EINTR;
  to->append(piece, static_cast<size_t>(n));
  return n > 0;
}

Outcome outcome_of(int status, std::string said, std::string last_words) {
  if (WIFEXITED(status)) {
    const int code = WEXITSTATUS(status);
    if (code == static_cast<int>(SimulationExit::recorded)) return {.recording = std::move(said)};
    if (code == static_cast<int>(SimulationExit::wrong_script)) return wrong_script(said);
    return failed(fmt::format("The simulation ended with exit code {}. {}", code, last_words));
  }
  if (last_words.contains("std::bad_alloc")) {
    return failed("The run needs more memory than a simulation may have, which is 1 GiB: make it smaller.");
  }
  const std::string why = last_words.contains("broken invariant")
                              ? fmt::format("A replica broke an invariant and stopped: {}", last_words)
                              : fmt::format("The simulation crashed: signal {} ({}). {}", WTERMSIG(status),
                                            strsignal(WTERMSIG(status)), last_words);
  return said.empty() ? failed(why) : broken_off(std::move(said), why);
}

}  // namespace

Outcome run_in_worker(const Job& job, const std::stop_token& stop, const WorkerLimits& limits) {
  Pipe in, out, errors;
  if (!make(&in) || !make(&out) || !make(&errors)) return failed(fmt::format("no simulation: {}", strerror(errno)));
  Process process;
  if (const auto started = process.start(in, out, errors); !started)
    return failed("no simulation: " + started.error().message);
  for (os::Fd* theirs : {&in.read, &out.write, &errors.write}) theirs->reset();
  write_all(std::move(in.write), fmt::format("{}\n{}\n{}", job.more_seed, to_string(job.engine), job.script));

  const auto end = Clock::now() + limits.time;
  std::string said, last_words;
  const auto give_up = [&](std::string why) {
    process.kill();
    return failed(std::move(why));
  };
  while (out.read || errors.read) {
    const auto left = std::chrono::ceil<milliseconds>(end - Clock::now());
    if (stop.stop_requested()) return give_up("The laboratory ends.");
    if (left.count() <= 0) {
      return give_up(
          fmt::format("The run was stopped after {} s. Make it shorter, or allow more: conclave lab --seconds N.",
                      std::chrono::duration<double>(limits.time).count()));
    }
    std::array<pollfd, 2> ready{{{out.read.get(), POLLIN, 0}, {errors.read.get(), POLLIN, 0}}};
    if (poll(ready.data(), ready.size(), static_cast<int>(std::min(left, kLookForStop).count())) <= 0) continue;
    if (ready[0].revents != 0 && !read_some(out.read, &said)) out.read.reset();
    if (ready[1].revents != 0 && !read_some(errors.read, &last_words)) errors.read.reset();
    if (last_words.size() > 2 * kLastWordsMax) last_words.erase(0, last_words.size() - kLastWordsMax);
    if (said.size() > limits.recording_bytes) {
      return give_up(fmt::format("The recording has more than {} MiB: make the run shorter, or smaller.",
                                 limits.recording_bytes >> 20));
    }
  }
  if (last_words.size() > kLastWordsMax) last_words.erase(0, last_words.find('\n', last_words.size() - kLastWordsMax));
  return outcome_of(process.wait(), std::move(said), std::string(trimmed(last_words, " \n")));
}

}  // namespace conclave::cli::lab
