#include "sim/lab/simulation.h"

#include <csignal>
#include <cstdint>
#include <cstdio>
#include <poll.h>
#include <string>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/codec/text.h"
#include "consensus/factory/factory.h"
#include "page/recording/recording.h"
#include "sim/cluster/plan/plan.h"
#include "sim/recording/plan_run.h"
#include "sim/scenario/interpreter.h"

namespace conclave::cli::lab {
namespace {

constexpr rlim_t kMemoryMax = 1 << 30;

void limit(int resource, rlim_t most) {
  const rlimit both{.rlim_cur = most, .rlim_max = most};
  setrlimit(static_cast<__rlimit_resource>(resource), &both);
}

std::string read_all() {
  std::string text;
  char piece[16 << 10];
  for (ssize_t n = 0; (n = read(STDIN_FILENO, piece, sizeof piece)) > 0;) text.append(piece, static_cast<size_t>(n));
  return text;
}

int end_with(SimulationExit exit, const std::string& text) {
  std::fwrite(text.data(), 1, text.size(), stdout);
  std::fflush(stdout);
  return static_cast<int>(exit);
}

const recording::Recording* shown = nullptr;

// As `conclave sim` writes them when a seed fails: comments, then the seed.
bool is_plan(std::string_view text) {
  std::string_view line;
  do {
    line = trimmed(take_line(&text));
  } while (!text.empty() && (line.empty() || line.starts_with('#')));
  return line.starts_with("seed ");
}

}  // namespace

void show_if_aborted(const recording::Recording& recording) {
  shown = &recording;
  struct sigaction once{};
  once.sa_handler = [](int /*signal*/) { end_with(SimulationExit::recorded, shown->text()); };
  once.sa_flags = static_cast<int>(SA_RESETHAND);
  sigaction(SIGABRT, &once, nullptr);
}

int simulate() {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  limit(RLIMIT_DATA, kMemoryMax);
  limit(RLIMIT_CORE, 0);
  const std::string job = read_all();
  pollfd out{.fd = STDOUT_FILENO, .events = 0, .revents = 0};
  if (poll(&out, 1, 0) > 0) return 0;  // the laboratory had gone before the first line
  limit(RLIMIT_NOFILE, STDERR_FILENO + 1);

  std::string_view script = job;
  const int64_t more_seed = parse_number<int64_t>(take_line(&script)).value_or(0);
  const auto engine = consensus::parse_engine_kind(take_line(&script)).value_or(consensus::kDefaultEngine);
  recording::Recording recording;
  recording.set("script", std::string(script));
  show_if_aborted(recording);
  if (is_plan(script)) {
    auto plan = sim::parse_plan(script);
    if (!plan) return end_with(SimulationExit::wrong_script, plan.error().message);
    plan->seed += more_seed;
    sim::run_recorded(*plan, recording);
    return end_with(SimulationExit::recorded, recording.text());
  }
  const auto parsed = sim::scenario::parse_script(script, sim::scenario::Outputs::optional);
  const auto ran =
      parsed ? sim::scenario::run(*parsed,
                                  {.more_seed = more_seed, .engine = engine, .recording = &recording, .goes_on = true})
             : parsed;
  if (!ran) return end_with(SimulationExit::wrong_script, ran.error().message);
  return end_with(SimulationExit::recorded, recording.text());
}

}  // namespace conclave::cli::lab
