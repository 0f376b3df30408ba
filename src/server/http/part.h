// HTTP for monitoring.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "os/world.h"
#include "server/clients/part.h"
#include "server/http/monitoring.h"
#include "server/http/settings.h"
#include "server/part.h"
#include "server/replica/part.h"

namespace conclave::server {

class HttpPart final : public Part {
 public:
  // `figures`: of all parts. References outlive *this.
  HttpPart(const HttpSettings& settings, os::World& world, ReplicaPart& replica, const ClientsPart& clients,
           std::function<std::vector<PartFigures>()> figures, HttpServer::Handler page)
      : settings_(settings),
        world_(world),
        replica_(replica),
        clients_(clients),
        figures_(std::move(figures)),
        page_(std::move(page)) {}

  Result<> start() override {
    monitoring_ = std::make_unique<Monitoring>(world_.env(), replica_.replica(), clients_.server(), clients_.settings(),
                                               figures_, page_);
    monitoring_->listen(settings_);
    return {};
  }

  // REQUIRES: started.
  std::string addresses() const { return monitoring_->addresses(); }
  const std::string& metrics() { return monitoring_->metrics_on_loop(); }

 private:
  const HttpSettings& settings_;
  os::World& world_;
  ReplicaPart& replica_;
  const ClientsPart& clients_;
  std::function<std::vector<PartFigures>()> figures_;
  HttpServer::Handler page_;
  std::unique_ptr<Monitoring> monitoring_;
};

}  // namespace conclave::server
