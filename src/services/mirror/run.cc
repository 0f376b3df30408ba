#include <climits>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>

#include "base/log.h"
#include "cli/command/output.h"
#include "cli/options/tls_files.h"
#include "cli/options/tls_networks.h"
#include "process/process.h"
#include "services/mirror/core/mirror.h"
#include "services/mirror/mirror.h"

namespace conclave::cli {
namespace {

std::string name_of_process() {
  char host[HOST_NAME_MAX + 1] = {};
  gethostname(host, HOST_NAME_MAX);
  return fmt::format("{}, pid {}", host, getpid());
}

}  // namespace

int run_mirror(mirror::Options options, const TlsFiles& source_tls, const TlsFiles& target_tls,
               const process::Options& process_options) {
  process::Process process("mirror", process_options);
  if (const auto started = process.start(); !started) return exit_status(started);
  const auto to_source = network_to_servers(process, source_tls), to_target = network_to_servers(process, target_tls);
  if (!to_source || !to_target) return refuse(to_source ? to_target.error() : to_source.error());
  options.process = name_of_process();
  log::info("mirror", "starts", {{"path", options.path}, {"into", options.into}});

  const env::World env = process.world().env();
  std::optional<mirror::Mirror> running;
  std::optional<int> exit_code;
  const auto end = [&](int code) {
    if (exit_code) return;  // it is stopping, which takes two seconds at most
    exit_code = code;
    running->stop([&] { process.finish(); });
  };
  running.emplace(mirror::World{.clock = env.clock,
                                .executor = env.executor,
                                .entropy = env.entropy,
                                .to_source = **to_source,
                                .to_target = **to_target},
                  std::move(options), [&](const Error& error) {
                    log::error("mirror", error.message);
                    end(kMirrorUsage);
                  });
  process.on_stop([&] { end(kMirrorDone); }, [] {});
  process.on_readiness([&] {
    return running->is_following() ? "" : "this process is not currently mirroring; see conclave mirror status";
  });
  process.run();
  return exit_code.value_or(kMirrorFailed);
}

}  // namespace conclave::cli
