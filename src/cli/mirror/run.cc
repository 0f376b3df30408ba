#include <climits>
#include <csignal>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>

#include "cli/mirror/mirror.h"
#include "cli/terminal/print_text.h"
#include "os/log/log_sink.h"
#include "services/mirror/core/mirror.h"

namespace conclave::cli {
namespace {

std::string name_of_process() {
  char host[HOST_NAME_MAX + 1] = {};
  gethostname(host, HOST_NAME_MAX);
  return fmt::format("{}, pid {}", host, getpid());
}

}  // namespace

int run_mirror(mirror::Options options, TlsContext source_tls, TlsContext target_tls) {
  const auto log_file = os::LogFile::open("");
  const auto world = os::World::create({});
  if (!log_file || !world) {
    print_error("conclave mirror: {}\n", (world ? log_file.error() : world.error()).message);
    return kMirrorFailed;
  }
  os::install_log(*log_file, log::Level::info);
  options.process = name_of_process();
  log::info("mirror", "starts", {{"path", options.path}, {"into", options.into}});

  const env::World env = (*world)->env();
  CellNetwork to_source(env, std::move(source_tls));
  CellNetwork to_target(env, std::move(target_tls));
  std::optional<mirror::Mirror> running;
  std::optional<int> exit_code;
  const auto end = [&](int code) {
    if (exit_code) return;  // it is stopping, which takes two seconds at most
    exit_code = code;
    running->stop([&] { (*world)->stop(); });
  };
  running.emplace(mirror::World{.clock = env.clock,
                                .executor = env.executor,
                                .entropy = env.entropy,
                                .to_source = to_source.get(),
                                .to_target = to_target.get()},
                  std::move(options), [&](const Error& error) {
                    log::error("mirror", error.message);
                    end(kMirrorUsage);
                  });
  (*world)->on_signal({SIGINT, SIGTERM}, [&](int signal) {
    log::info("mirror", "stops", {{"signal", signal}});
    end(kMirrorDone);
  });
  (*world)->run();
  return exit_code.value_or(kMirrorFailed);
}

}  // namespace conclave::cli
