#include "cli/gateway/gateway_program.h"

#include <fmt/format.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>
#include <utility>

#include "cli/gateway/grpc_server.h"
#include "os/log/log_line.h"
#include "os/log/log_sink.h"
#include "os/network/namespace.h"
#include "os/open_files.h"
#include "os/private_memory.h"
#include "os/world.h"
#include "services/gateway/core/client_session.h"

namespace conclave::cli {
namespace {

// So long calls under way may take when the gateway is told to stop.
constexpr Duration kStopPatience = Duration::millis(500);
// And so long its members may take to leave their process groups.
constexpr Duration kGroupsPatience = Duration::seconds(2);
// A gateway has many sessions, most of them small.
constexpr size_t kCacheEntriesMax = 1'000;
constexpr size_t kCacheBytesMax = 1 << 20;
// The client's connection, and the session's two sockets to the cell.
constexpr int64_t kFilesPerSession = 3;

chubby::Options client_options(const GatewayProgram& program) {
  chubby::Options out;
  out.replicas = program.servers;
  out.cell = program.cell;
  out.grace = program.settings.grace;
  out.idle_end = Duration();  // the gateway says when a session is over
  out.cache_entries_max = kCacheEntriesMax;
  out.cache_bytes_max = kCacheBytesMax;
  return out;
}

GatewayExit cannot_start(const std::string& why) {
  log::error("gateway", "cannot start", {{"reason", why}});
  return GatewayExit::cannot_start;
}

void stop_when_groups_are_left(os::World& world, const gateway::Gateway& gateway, Instant until) {
  if (!gateway.is_leaving_groups() || world.env().clock.now() >= until) return world.stop();
  world.loop().schedule(Duration::millis(20),
                        [&world, &gateway, until] { stop_when_groups_are_left(world, gateway, until); });
}

}  // namespace

GatewayExit run_gateway(const GatewayProgram& program) {
  if (!program.core_files) os::keep_memory_private();
  auto file = os::LogFile::open(program.log_file);
  if (!file) {
    fmt::print(stderr, "conclave-gateway: {}\n", file.error().message);
    return GatewayExit::cannot_start;
  }
  log::Level level = log::Level::info;
  os::parse_level_name(program.log_level, &level);
  os::install_log(*file, level);

  os::make_room_for_clients("gateway", kFilesPerSession * static_cast<int64_t>(program.settings.sessions_max),
                            "--sessions");
  auto created = os::World::create({});
  if (!created) return cannot_start(created.error().message);
  os::World& world = **created;
  const env::World env = world.env();
  chubby::Options options = client_options(program);
  if (program.cell_tls) {
    auto encryption = blocking::make_encryption(*program.cell_tls);
    if (!encryption) return cannot_start("TLS to the cell: " + encryption.error().message);
    options.encryption = *std::move(encryption);
  }
  gateway::Gateway gateway(
      env.clock, env.executor, env.entropy,
      [&](std::vector<chubby::Credential> credentials) {
        chubby::Options with = options;
        with.credentials = std::move(credentials);
        return std::make_unique<gateway::ClientSession>(env.clock, env.executor, env.network, env.entropy,
                                                        std::move(with));
      },
      program.settings);
  gateway.offer_groups(env.network, program.groups_host, os::network_namespace_id());
  auto server = GrpcServer::start(program.listening, env.executor, gateway);
  if (!server) return cannot_start(server.error().message);

  env::Address at = program.listening.address;
  at.port = (*server)->port();
  log::info("gateway", "serves",
            {{"address", env::to_string(at)},
             {"tls", program.listening.certificate.empty() ? "no" : "yes"},
             {"cell_tls", program.cell_tls ? "yes" : "no"}});

  bool stopping = false;
  world.on_signal({SIGINT, SIGTERM}, [&](int signal) {
    if (std::exchange(stopping, true)) _exit(128 + signal);
    log::info("gateway", "stops", {{"signal", signal}, {"sessions", gateway.sessions()}});
    gateway.stop();
    // It waits for calls, which end on the loop.
    env.snapshot_worker.submit([&] { (*server)->shut_down(kStopPatience); },
                               [&] { stop_when_groups_are_left(world, gateway, env.clock.now() + kGroupsPatience); });
  });
  world.on_signal({SIGHUP}, [&](int) {
    if (auto reopened = (*file)->reopen(); !reopened) {
      log::error("gateway", "cannot reopen the log", {{"reason", reopened.error().message}});
    }
  });
  world.run();
  return GatewayExit::stopped;
}

}  // namespace conclave::cli
