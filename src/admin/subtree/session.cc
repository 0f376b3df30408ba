#include "admin/subtree/session.h"

#include <algorithm>
#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include "admin/session/ask.h"
#include "cli/command/output.h"

namespace conclave::cli {
namespace {

constexpr Duration kSessionTimeout = Duration::seconds(30);  // a server may be slow with a large transaction
constexpr Duration kPatience = Duration::seconds(10);
constexpr Duration kSilenceMax = Duration::seconds(1);
constexpr Duration kClosePatience = Duration::seconds(1);

}  // namespace

Result<std::unique_ptr<SubtreeSession>> SubtreeSession::open(const SubtreeServers& servers) {
  auto world = os::World::create({});
  if (!world) return std::unexpected(world.error());
  std::unique_ptr<SubtreeSession> session(new SubtreeSession(*std::move(world), servers));
  if (auto reached = session->reach(servers); !reached) return std::unexpected(reached.error());
  for (const std::string& identity : servers.auth) {
    const size_t colon = identity.find(':');
    const auto shown = session->wait<void>([&](auto done) {
      session->client().add_auth(identity.substr(0, colon), identity.substr(colon + 1), std::move(done));
    });
    if (!shown) return fail(ErrorKind::invalid_argument, "the cell refused the credentials of --auth");
  }
  return session;
}

SubtreeSession::SubtreeSession(std::unique_ptr<os::World> world, const SubtreeServers& servers)
    : world_(std::move(world)), network_(world_->env(), servers.tls) {
  world_->on_signal({SIGINT, SIGTERM}, [this](int signal) {
    if (std::exchange(interrupted_, true)) _exit(128 + signal);
    stop();
  });
  const env::World env = world_->env();
  client::Options options;
  options.servers = servers.servers;
  options.session_timeout = kSessionTimeout;
  options.seed = env.entropy.u64();
  client_ = std::make_unique<client::Client>(env.clock, env.executor, network_.get(), std::move(options));
  client_->start([this](client::SessionState) { stop(); });
}

SubtreeSession::~SubtreeSession() {
  bool closed = false;
  client_->close(kClosePatience, [&] {
    closed = true;
    stop();
  });
  while (!closed) run();
}

bool SubtreeSession::connected() const {
  return client_->state() == client::SessionState::connected;
}

void SubtreeSession::wait_connected(Duration patience) {
  bool waiting = true;
  const env::TimerId timer = executor().schedule(patience, [&] {
    waiting = false;
    stop();
  });
  while (waiting && !interrupted_ && client_->state() == client::SessionState::connecting) run();
  executor().cancel(timer);
}

// Without silence for who waits, and without waiting for nothing.
Result<> SubtreeSession::reach(const SubtreeServers& servers) {
  wait_connected(kSilenceMax);
  if (connected()) return {};
  const CellReport cell = ask_replicas(servers.servers, servers.tls, kSilenceMax).value_or(CellReport());
  for (const ReplicaReport& replica : cell.replicas) {
    const std::string problem = env::to_string(replica.address) + ": " + replica.problem();
    if (std::ranges::all_of(cell.replicas, &ReplicaReport::is_foreign)) return fail(ErrorKind::unavailable, problem);
    if (!replica.serves()) refuse(problem);
  }
  wait_connected(kPatience - kSilenceMax);
  if (interrupted_) return fail(ErrorKind::closed, "interrupted");
  if (connected()) return {};
  return fail(ErrorKind::unavailable, "no server could be reached; the last server tried: " + client_->last_failure());
}

}  // namespace conclave::cli
