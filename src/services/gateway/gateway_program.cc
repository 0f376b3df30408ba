#include "services/gateway/gateway_program.h"

#include <fmt/format.h>
#include <stdio.h>
#include <utility>

#include "base/log.h"
#include "os/network/namespace.h"
#include "os/open_files.h"
#include "os/world.h"
#include "process/process.h"
#include "services/gateway/core/client_session.h"
#include "services/gateway/core/member_watch.h"
#include "services/gateway/grpc_server.h"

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
  out.members = std::make_shared<chubby::KnownMembers>();
  return out;
}

}  // namespace

Result<> run_gateway(const GatewayProgram& program) {
  process::Process process("gateway", program.process);
  if (auto started = process.start(); !started) return started;
  os::make_room_for_clients("gateway", kFilesPerSession * static_cast<int64_t>(program.settings.sessions_max),
                            "--sessions");
  const env::World env = process.world().env();
  chubby::Options options = client_options(program);
  if (program.cell_tls) {
    auto encryption = blocking::make_encryption(*program.cell_tls);
    if (!encryption) return fail(encryption.error().kind, "TLS to the cell: " + encryption.error().message);
    options.encryption = *std::move(encryption);
  }
  gateway::MemberWatch member_watch(env, options);
  gateway::Gateway gateway(
      env.clock, env.executor, env.entropy,
      [&](std::vector<chubby::Credential> credentials, Duration ttl) {
        chubby::Options with = options;
        with.ttl = ttl;
        with.credentials = std::move(credentials);
        return std::make_unique<gateway::ClientSession>(env.clock, env.executor, env.network, env.entropy,
                                                        std::move(with));
      },
      program.settings);
  gateway.offer_groups(env.network, program.groups_host, os::network_namespace_id());
  auto server = GrpcServer::start(program.listening, env.executor, gateway);
  if (!server) return std::unexpected(server.error());

  process.on_stop([&] {
    gateway.stop();
    // It waits for calls, which end on the loop.
    env.snapshot_worker.submit(
        [&] { (*server)->shut_down(kStopPatience); },
        [&] { process.finish_when([&] { return !gateway.is_leaving_groups(); }, kGroupsPatience); });
  });
  process.on_metrics(
      [&] { return std::vector{process::gauge("gateway_sessions", gateway.sessions(), "Open client sessions")}; });
  env::Address at = program.listening.address;
  at.port = (*server)->port();
  log::info("gateway", "serves",
            {{"address", env::to_string(at)},
             {"tls", program.listening.certificate.empty() ? "no" : "yes"},
             {"cell_tls", program.cell_tls ? "yes" : "no"}});

  process.run();
  return {};
}

}  // namespace conclave::cli
