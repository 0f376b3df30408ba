// What every long-running program shares: private memory, the log, the event loop, signals, certificates, systemd
// notifications and monitoring. A program has one, which outlives its service. Loop thread only.
//
//   Process process("echo", options);
//   if (auto started = process.start(); !started) return started;
//   Echo echo(process.world().env());
//   process.on_stop([&] { process.finish(); });
//   process.run();
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "os/log/log_sink.h"
#include "os/process/deferred_stop.h"
#include "os/world.h"
#include "process/certificates.h"
#include "process/metrics.h"
#include "process/options.h"
#include "wire/http/server.h"

namespace conclave::process {

class Process {
 public:
  // `name` is a literal that identifies the program in the log and in metrics.
  Process(std::string_view name, Options options);
  ~Process();
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;

  // start() calls this, unless the program has to log earlier.
  Result<> open_log();
  // Creates the event loop and opens the monitoring port. The functions below require that it has succeeded.
  // From here on, SIGINT and SIGTERM are postponed until the program calls on_stop().
  Result<> start(os::WorldOptions world_options = {});

  bool has_started() const { return world_ != nullptr; }

  os::World& world() { return *world_; }
  // Returns a network with TLS, whose files are read again when they change and on SIGHUP.
  Result<env::Network*> tls_network(Certificates::Source source);

  // The first SIGINT or SIGTERM calls `stop`, which must eventually stop the loop. Further ones call `hurry`, or
  // without it end the process at once with 128 plus the signal's number.
  void on_stop(std::function<void()> stop, std::function<void()> hurry = nullptr);
  // SIGHUP reopens the log, reads the certificates again, and then calls `reload`.
  void on_reload(std::function<void()> reload) { reload_ = std::move(reload); }
  // `problem` returns why the service cannot do its work, or an empty string. It decides the answer of /ready.
  void on_readiness(std::function<std::string()> problem) { problem_ = std::move(problem); }
  void on_metrics(std::function<std::vector<Metric>()> metrics) { metrics_ = std::move(metrics); }

  // Tells systemd that the service has started.
  void announce() const;
  // Announces the service, and runs the loop until it is stopped.
  void run();
  void finish() { world_->stop(); }
  // Finishes as soon as `is_done` returns true, or after `timeout`.
  void finish_when(std::function<bool()> is_done, Duration timeout);

 private:
  void reload();
  http::Response answer(const http::Request& request) const;

  const std::string_view name_;
  const Options options_;
  std::shared_ptr<os::LogFile> log_;
  std::optional<os::DeferredStop> deferred_stop_;  // from start() to on_stop()
  std::unique_ptr<os::World> world_;
  std::list<Certificates> certificates_;
  std::unique_ptr<http::Server> monitoring_;
  std::function<void()> reload_;
  std::function<std::string()> problem_;
  std::function<std::vector<Metric>()> metrics_;
  bool stopping_ = false;
};

}  // namespace conclave::process
