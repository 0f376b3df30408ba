#include "server/http/monitoring.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "health/readiness.h"
#include "server/http/commands.h"
#include "server/http/metrics.h"
#include "server/http/proxies.h"

namespace conclave::server {
namespace {

constexpr unsigned kForbidden = 403;
constexpr unsigned kNotFound = 404;
constexpr unsigned kNotAllowed = 405;
constexpr unsigned kUnavailable = 503;
constexpr std::string_view kCommandsPath = "/commands";
constexpr const char* kHtml = "text/html; charset=utf-8";

std::string command_links() {
  std::string out;
  for (const std::string_view name : command_names()) {
    out += fmt::format("<a href=\"{0}/{1}\">{1}</a>\n<br/>\n", kCommandsPath, name);
  }
  return out;
}

// It reuses the memory of `text`, which can be megabytes.
std::string metrics_text(const Figures& figures, const frontend::zookeeper::Settings& settings, std::string text = {}) {
  text.clear();
  text += prometheus_text(metrics_of(figures, process_usage(settings)));
  if (figures.tenant_metrics != nullptr) text += *figures.tenant_metrics;
  return text;
}

}  // namespace

HttpAnswer answer_path(std::string_view path, OnDemand<Figures>& figures, Listings& listings,
                       const frontend::zookeeper::Settings& settings) {
  if (path == kCommandsPath || path == "/commands/") return {.type = kHtml, .body = command_links()};
  const bool command = path.starts_with("/commands/");
  if (!command && path != "/health" && path != "/ready" && path != "/metrics") {
    return {.status = kNotFound,
            .body = "not found; the available paths are /, /health, /ready, /metrics and /commands\n"};
  }
  const std::shared_ptr<const Figures> now = figures.get();
  if (now == nullptr)
    return {
        .status = kUnavailable,
        .body =
            "this server's event loop did not respond in time: the server is overloaded, stalled or shutting down\n"};
  // A restart does not cure a hung or full disk, so the liveness check still succeeds.
  const health::Readiness readiness = health::readiness_of(now->status);
  if (path == "/health") return {.body = now->status.has_failed() ? "running, but " + readiness.text + "\n" : "ok\n"};
  if (path == "/ready") return {.status = readiness.is_ready ? 200 : kUnavailable, .body = readiness.text + "\n"};
  if (command)
    return answer_command(path.substr(kCommandsPath.size() + 1), *now, process_usage(settings), settings, listings);
  return {.type = "text/plain; version=0.0.4; charset=utf-8", .body = metrics_text(*now, settings)};
}

Monitoring::Monitoring(const env::World& world, replica::ReplicaPort& replica,
                       const frontend::zookeeper::Server& clients, frontend::zookeeper::Settings settings,
                       CompleteFigures parts, std::function<std::vector<process::Metric>()> exported,
                       HttpServer::Handler page)
    : settings_(std::move(settings)),
      page_(std::move(page)),
      clock_(world.clock),
      history_(world.clock, replica),
      take_figures_([this, &clock = world.clock, &replica, &clients, started = world.clock.now(),
                     parts = std::move(parts), exported = std::move(exported)] {
        Figures figures = take_figures(replica, clients, settings_, clock.now());
        figures.uptime = clock.now() - started;
        parts(&figures);
        figures.exported = exported();
        figures.history = history_.counts();
        return figures;
      }),
      figures_(world.executor, take_figures_),
      listings_(world.executor, replica, clients) {}

// A thread of HTTP may wait for the loop, which does not turn any more.
Monitoring::~Monitoring() {
  figures_.close();
  listings_.close();
}

void Monitoring::listen(const HttpSettings& http) {
  const auto at = [](const std::string& host, int64_t port) { return env::Address{host, static_cast<uint16_t>(port)}; };
  if (http.enabled) {
    // Several servers of one machine want the usual port: the first one gets it, which needs no warning.
    listen(at(http.address, http.port), http.port == HttpSettings().port,
           [this, proxies = http.proxies](const HttpRequest& request) {
             if (proxies.empty() || request.path == "/health" || request.path == "/ready") return answer(request);
             // A proxy publishes only the console, because metrics and commands require no login.
             const std::string_view protocol = forwarded(request, "X-Forwarded-Proto");
             if (is_from_proxy(request, proxies) && protocol != "https") {
               return HttpAnswer{.status = kForbidden,
                                 .body =
                                     "your address is in http.proxies, so the request needs the header "
                                     "X-Forwarded-Proto: https. To read metrics from it, enable http.exporter\n"};
             }
             return protocol.empty() ? answer(request) : page_(request);
           });
  }
  if (http.exporter) {
    listen(at(http.exporter_address, http.exporter_port), /*usual=*/false, [this](const HttpRequest& request) {
      if (request.path == "/metrics") return answer(request);
      return HttpAnswer{.status = kNotFound, .body = "not found; this port serves only /metrics\n"};
    });
  }
}

HttpAnswer Monitoring::answer(const HttpRequest& request) {
  if (request.path == "/" || request.path.starts_with("/v1/")) return page_(request);
  if (request.method != "GET") return {.status = kNotAllowed, .body = "only GET and HEAD are allowed\n"};
  return answer_path(request.path, figures_, listings_, settings_);
}

void Monitoring::listen(const env::Address& address, bool usual, HttpServer::Handler handler) {
  auto server = HttpServer::listen(address, std::move(handler));
  if (server) {
    servers_.push_back(*std::move(server));
    return;
  }
  log::write(usual ? log::Level::info : log::Level::warning, "http",
             "cannot open the HTTP port; the server runs without it",
             {{"address", env::to_string(address)}, {"reason", server.error().message}});
}

// A few scrapes in quick succession get current values. Beyond those, the page is rebuilt once in each interval.
const std::string& Monitoring::metrics_on_loop() {
  constexpr Duration kInterval = Duration::millis(OnDemand<Figures>::kFresh.count());
  if (clock_.now() + kInterval * 2 < metrics_until_) return metrics_;
  metrics_ = metrics_text(take_figures_(), settings_, std::move(metrics_));
  metrics_until_ = std::max(metrics_until_, clock_.now()) + kInterval;
  return metrics_;
}

std::string Monitoring::addresses() const {
  std::string out;
  for (const auto& server : servers_) out += (out.empty() ? "" : " ") + env::to_string(server->address());
  return out.empty() ? "off" : out;
}

}  // namespace conclave::server
