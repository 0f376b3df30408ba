// What a server shows to monitoring over HTTP: /health, /ready, /metrics and /commands. docs/operate/monitoring.md is
// its manual. Loop thread only, but for the threads of its own.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "env/world.h"
#include "server/http/figures.h"
#include "server/http/history.h"
#include "server/http/http_server.h"
#include "server/http/listings.h"
#include "server/http/on_demand.h"
#include "server/http/settings.h"

namespace conclave::server {

// What there is at a path.
HttpAnswer answer_path(std::string_view path, OnDemand<Figures>& figures, Listings& listings,
                       const frontend::zookeeper::Settings& settings);

class Monitoring {
 public:
  // `settings` are those of `clients`. Replica and clients outlive it. `parts`: what all parts of the server tell.
  // `exported` returns their Part::exported_metrics(). `page`: answers at / and below /v1/.
  Monitoring(const env::World& world, replica::ReplicaPort& replica, const frontend::zookeeper::Server& clients,
             frontend::zookeeper::Settings settings, CompleteFigures parts,
             std::function<std::vector<process::Metric>()> exported, HttpServer::Handler page);
  ~Monitoring();

  // Where it cannot listen it says so in the log: a server is worth more than its figures.
  void listen(const HttpSettings& http);
  // Where it does, separated by spaces; "off".
  std::string addresses() const;
  // Returns the body of /metrics, for the ports that the loop serves itself.
  const std::string& metrics_on_loop();

 private:
  HttpAnswer answer(const HttpRequest& request);
  void listen(const env::Address& address, bool usual, HttpServer::Handler handler);

  const frontend::zookeeper::Settings settings_;
  const HttpServer::Handler page_;
  const env::Clock& clock_;
  History history_;
  const std::function<Figures()> take_figures_;
  OnDemand<Figures> figures_;
  Listings listings_;
  std::string metrics_;
  Instant metrics_until_{INT64_MIN};
  std::vector<std::unique_ptr<HttpServer>> servers_;
};

}  // namespace conclave::server
