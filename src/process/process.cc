#include "process/process.h"

#include <csignal>
#include <fmt/format.h>
#include <unistd.h>

#include "base/log.h"
#include "base/version/version.h"
#include "env/address.h"
#include "os/log/log_line.h"
#include "os/open_files.h"
#include "os/private_memory.h"
#include "process/systemd.h"

namespace conclave::process {
namespace {

constexpr Duration kDrainPoll = Duration::millis(10);
constexpr size_t kMonitoringConnectionsMax = 32;

}  // namespace

Process::Process(std::string_view name, Options options) : name_(name), options_(std::move(options)) {
  if (!options_.core_files) os::keep_memory_private();
}

Process::~Process() = default;

Result<> Process::open_log() {
  if (log_ != nullptr) return {};
  auto file = os::LogFile::open(options_.log_file);
  if (!file) return std::unexpected(file.error());
  log_ = *std::move(file);
  log::Level level = log::Level::info;
  os::parse_level_name(options_.log_level, &level);
  os::install_log(log_, level);
  return {};
}

Result<> Process::start(os::WorldOptions world_options) {
  if (auto opened = open_log(); !opened) return opened;
  deferred_stop_.emplace();
  auto created = os::World::create(std::move(world_options));
  if (!created) return std::unexpected(created.error());
  world_ = *std::move(created);
  world_->on_signal({SIGHUP}, [this](int) { reload(); });
  if (options_.metrics_listen.empty()) return {};

  const auto address = env::parse_address(options_.metrics_listen);
  if (!address) return fail(ErrorKind::invalid_argument, "--metrics-listen: expected HOST:PORT");
  const auto local = world_->network().local_addresses({*address});
  auto server = local ? http::Server::listen(world_->loop(), world_->network(), local->front(),
                                             [this](const http::Request& request) { return answer(request); },
                                             {.connections_max = kMonitoringConnectionsMax})
                      : std::unexpected(local.error());
  if (!server) return fail(server.error().kind, "--metrics-listen: " + server.error().message);
  monitoring_ = *std::move(server);
  return {};
}

Result<env::Network*> Process::tls_network(Certificates::Source source) {
  if (auto loaded = certificates_.emplace_back(std::move(source), world_->env()).load(); !loaded) {
    certificates_.pop_back();
    return std::unexpected(loaded.error());
  }
  return &certificates_.back().encrypted();
}

void Process::on_stop(std::function<void()> stop, std::function<void()> hurry) {
  world_->on_signal({SIGINT, SIGTERM}, [this, stop = std::move(stop), hurry = std::move(hurry)](int signal) {
    if (!std::exchange(stopping_, true)) {
      notify(notify_socket(), Transition::stopping, "shutting down");
      log::info(name_, "stopping", {{"signal", signal == SIGINT ? "SIGINT" : "SIGTERM"}});
      return stop();
    }
    if (hurry) return hurry();
    log::warning(name_, "received a second stop signal: exiting immediately");
    ::_exit(128 + signal);
  });
  deferred_stop_.reset();
}

void Process::announce() const {
  notify(notify_socket(), Transition::ready, fmt::format("{} is running", name_));
}

void Process::run() {
  announce();
  world_->run();
}

void Process::finish_when(std::function<bool()> is_done, Duration timeout) {
  if (timeout <= Duration() || is_done()) return finish();
  world_->loop().schedule(
      kDrainPoll, [this, is_done = std::move(is_done), timeout] { finish_when(is_done, timeout - kDrainPoll); });
}

void Process::reload() {
  if (const auto reopened = log_->reopen(); !reopened) log::error(name_, reopened.error().message);
  for (Certificates& certificates : certificates_) certificates.reload();
  if (reload_) reload_();
}

http::Response Process::answer(const http::Request& request) const {
  if (request.method != "GET" && request.method != "HEAD")
    return {.status = 405, .body = "use GET\n", .allow = "GET, HEAD"};
  if (request.path == "/health") return {.body = "ok\n"};
  const std::string problem = stopping_ ? "the process is stopping" : problem_ ? problem_() : "";
  if (request.path == "/ready" && problem.empty()) return {.body = "ready\n"};
  if (request.path == "/ready") return {.status = 503, .body = fmt::format("not ready: {}\n", problem)};
  if (request.path != "/metrics") return {.status = 404, .body = "not found; use /health, /ready or /metrics\n"};

  std::vector<Metric> common = usage_metrics(read_usage(), file_descriptors_open(), os::open_files_max());
  common.push_back(gauge("ready", problem.empty() ? 1 : 0, "1 if /ready succeeds"));
  common.push_back(gauge("build_info", 1, "Always 1; the labels identify the build"));
  common.back().labels = fmt::format(R"(build="{}",service="{}")", build_name(), name_);
  return {.type = "text/plain; version=0.0.4; charset=utf-8",
          .body = prometheus_text(common) + (metrics_ ? prometheus_text(metrics_()) : "")};
}

}  // namespace conclave::process
