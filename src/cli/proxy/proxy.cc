#include "cli/proxy/proxy.h"

#include <fmt/format.h>
#include <memory>
#include <signal.h>
#include <stdio.h>
#include <utility>

#include "cli/terminal/print_text.h"
#include "os/log/log_line.h"
#include "os/log/log_sink.h"
#include "os/open_files.h"
#include "os/private_memory.h"
#include "os/world.h"
#include "security/tls/network.h"
#include "services/proxy/core/proxy.h"

namespace conclave::cli {
namespace {

constexpr Duration kFiguresEvery = Duration::seconds(60);
constexpr Duration kStopLook = Duration::millis(20);
constexpr int kStopLooks = 50;  // so long clients may take to leave

class ProxyProcess {
 public:
  ProxyProcess(os::World& world, ProxyProgram program, std::shared_ptr<os::LogFile> log)
      : world_(world), program_(std::move(program)), log_(std::move(log)) {}

  Result<> start() {
    const env::World env = world_.env();
    proxy::Settings settings = program_.settings;
    if (program_.cell_tls) {
      auto encryption = blocking::make_encryption(*program_.cell_tls);
      if (!encryption) return fail(encryption.error().kind, "TLS to the cell: " + encryption.error().message);
      settings.encryption = *std::move(encryption);
    }
    world_.network().limit_newcomers({});
    if (!program_.tls.certificate.empty()) {
      auto context = context_for_clients(program_.tls);
      if (!context) return fail(context.error().kind, "TLS for clients: " + context.error().message);
      encrypted_.emplace(env.clock, env.executor, env.network, *std::move(context), tls::NetworkSettings());
    }
    auto listen = world_.network().local_addresses(settings.listen);
    if (!listen) return std::unexpected(listen.error());
    settings.listen = *std::move(listen);
    proxy_.emplace(
        proxy::Proxy::Surroundings{
            .clock = env.clock, .executor = env.executor, .network = env.network, .entropy = env.entropy},
        std::move(settings));
    if (auto listening = proxy_->listen(encrypted_ ? *encrypted_ : env.network); !listening) return listening;
    world_.on_signal({SIGINT, SIGTERM}, [this](int number) { stop(number); });
    world_.on_signal({SIGHUP}, [this](int) { read_files_again(); });
    for (const env::Address& address : proxy_->addresses()) {
      log::info("proxy", "listens",
                {{"address", env::to_string(address)},
                 {"tls", encrypted_ ? "yes" : "no"},
                 {"cell_tls", program_.cell_tls ? "yes" : "no"}});
    }
    schedule_figures();
    return {};
  }

 private:
  void read_files_again() {
    if (auto reopened = log_->reopen(); !reopened) log::error("log", reopened.error().message);
    if (!encrypted_) return;
    auto context = context_for_clients(program_.tls);
    if (!context) {
      return log::error("tls", "files cannot be used: those from before count", {{"reason", context.error().message}});
    }
    log::info("tls", "read the certificate again",
              {{"subject", (*context)->subject()}, {"expires", (*context)->expires()}});
    encrypted_->renew(*std::move(context));
  }

  void stop(int signal) {
    if (std::exchange(stopping_, true)) return world_.stop();
    log::info("proxy", "stops", {{"signal", signal}});
    tell_figures();
    proxy_->stop();
    await_clients(kStopLooks);
  }
  void await_clients(int looks) {
    if (looks == 0 || proxy_->connections() == 0) return world_.stop();
    world_.loop().schedule(kStopLook, [this, looks] { await_clients(looks - 1); });
  }

  void schedule_figures() {
    world_.loop().schedule(kFiguresEvery, [this] {
      if (proxy_->connections() > 0) tell_figures();
      schedule_figures();
    });
  }
  void tell_figures() const {
    const proxy::Figures& figures = proxy_->figures();
    log::info("proxy", "figures",
              {{"connections", proxy_->connections()},
               {"cache_bytes", proxy_->cache_bytes()},
               {"links", figures.links},
               {"sessions", figures.sessions},
               {"turned_away", figures.turned_away},
               {"leases", figures.leases},
               {"renewals", figures.renewals},
               {"calls_relayed", figures.calls_relayed},
               {"cache_hits", figures.cache_hits},
               {"drops", figures.drops}});
  }

  os::World& world_;
  const ProxyProgram program_;
  const std::shared_ptr<os::LogFile> log_;
  std::optional<tls::Network> encrypted_;
  std::optional<proxy::Proxy> proxy_;
  bool stopping_ = false;
};

int cannot_start(const Error& why) {
  print_error("conclave proxy: {}\n", why.message);
  return kProxyCannotStart;
}

}  // namespace

int run_proxy(ProxyProgram program) {
  if (!program.core_files) os::keep_memory_private();
  auto file = os::LogFile::open(program.log_file);
  if (!file) return cannot_start(file.error());
  log::Level level = log::Level::info;
  os::parse_level_name(program.log_level, &level);
  os::install_log(*file, level);
  os::make_room_for_clients("proxy", static_cast<int64_t>(program.settings.connections_max), "--connections-max");
  const auto world = os::World::create({});
  if (!world) return cannot_start(world.error());
  ProxyProcess process(**world, std::move(program), *file);
  if (const auto started = process.start(); !started) return cannot_start(started.error());
  (*world)->run();
  return kProxyStopped;
}

}  // namespace conclave::cli
