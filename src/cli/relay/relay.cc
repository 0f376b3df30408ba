#include "cli/relay/relay.h"

#include <csignal>
#include <fmt/format.h>
#include <memory>
#include <utility>

#include "base/log.h"
#include "cli/terminal/print_text.h"
#include "os/log/log_line.h"
#include "os/log/log_sink.h"
#include "os/open_files.h"
#include "os/private_memory.h"
#include "os/world.h"
#include "security/tls/alpn.h"
#include "security/tls/network.h"
#include "services/relay/core/relay.h"

namespace conclave::cli {
namespace {

constexpr Duration kStopLook = Duration::millis(10);
constexpr Duration kStopPatience = Duration::seconds(2);  // for the calls under way

class RelayProcess {
 public:
  RelayProcess(os::World& world, RelayProgram program, std::shared_ptr<os::LogFile> log)
      : world_(world), program_(std::move(program)), log_(std::move(log)) {}

  Result<> start() {
    const env::World env = world_.env();
    world_.network().limit_newcomers({});
    if (auto read = read_certificates(); !read) return read;
    relay::Settings settings = program_.settings;
    auto listen = world_.network().local_addresses(settings.listen);
    if (!listen) return std::unexpected(listen.error());
    settings.listen = *std::move(listen);
    relay_.emplace(env.clock, env.executor, to_server_ ? *to_server_ : env.network, std::move(settings));
    if (auto listening = relay_->listen(to_clients_ ? *to_clients_ : env.network); !listening) return listening;
    world_.on_signal({SIGINT, SIGTERM}, [this](int number) { stop(number); });
    world_.on_signal({SIGHUP}, [this](int) { read_files_again(); });
    for (const env::Address& address : relay_->addresses()) {
      log::info("etcd", "listens",
                {{"address", to_string(address)},
                 {"tls", to_clients_ ? "yes" : "no"},
                 {"server", to_string(program_.settings.server)},
                 {"server_tls", to_server_ ? "yes" : "no"}});
    }
    return {};
  }

 private:
  Result<> read_certificates() {
    if (program_.server_tls) {
      auto context = blocking::read_context(*program_.server_tls);
      if (!context) return fail(context.error().kind, "TLS to the server: " + context.error().message);
      use(*std::move(context), &to_server_);
    }
    if (program_.tls.certificate.empty()) return {};
    auto context = context_for_clients(program_.tls);
    if (!context) return fail(context.error().kind, "TLS for clients: " + context.error().message);
    tls::accept_http_protocols(**context);
    log::info("tls", "read the certificate", {{"subject", (*context)->subject()}, {"expires", (*context)->expires()}});
    use(*std::move(context), &to_clients_);
    return {};
  }

  void use(std::shared_ptr<const tls::Context> context, std::optional<tls::Network>* network) {
    if (*network) return (*network)->renew(std::move(context));
    const env::World env = world_.env();
    network->emplace(env.clock, env.executor, env.network, std::move(context), tls::NetworkSettings());
  }

  void read_files_again() {
    if (auto reopened = log_->reopen(); !reopened) log::error("log", reopened.error().message);
    if (auto read = read_certificates(); !read) {
      log::error("tls", "files cannot be used: those from before count", {{"reason", read.error().message}});
    }
  }

  void stop(int signal) {
    if (std::exchange(stopping_, true)) return world_.stop();
    log::info("etcd", "stops", {{"signal", signal}, {"connections", relay_->connections()}});
    relay_->stop();
    world_.loop().schedule(kStopPatience, [this] { world_.stop(); });
    stop_without_clients();
  }
  void stop_without_clients() {
    if (relay_->connections() == 0) return world_.stop();
    world_.loop().schedule(kStopLook, [this] { stop_without_clients(); });
  }

  os::World& world_;
  const RelayProgram program_;
  const std::shared_ptr<os::LogFile> log_;
  std::optional<tls::Network> to_clients_, to_server_;
  std::optional<relay::Relay> relay_;
  bool stopping_ = false;
};

}  // namespace

int run_relay(RelayProgram program) {
  const auto cannot_start = [](const Error& why) {
    print_error("conclave etcd grpc: {}\n", why.message);
    return 1;
  };
  if (!program.core_files) os::keep_memory_private();
  const auto file = os::LogFile::open(program.log_file);
  if (!file) return cannot_start(file.error());
  log::Level level = log::Level::info;
  os::parse_level_name(program.log_level, &level);
  os::install_log(*file, level);
  const size_t sockets = 2 * program.settings.limits.connections_max;
  os::make_room_for_clients("etcd", static_cast<int64_t>(sockets), "--connections-max, twice");
  const auto world = os::World::create({});
  if (!world) return cannot_start(world.error());
  RelayProcess process(**world, std::move(program), *file);
  if (const auto started = process.start(); !started) return cannot_start(started.error());
  (*world)->run();
  return 0;
}

}  // namespace conclave::cli
