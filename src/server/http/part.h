// HTTP for monitoring.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/jobs.h"
#include "os/world.h"
#include "server/clients/part.h"
#include "server/http/console_tls.h"
#include "server/http/monitoring.h"
#include "server/http/secure_console.h"
#include "server/http/settings.h"
#include "server/part.h"
#include "server/replica/part.h"
#include "server/tls/part.h"

namespace conclave::server {

class HttpPart final : public Part {
 public:
  // `figures` and `exported` cover all parts. References outlive *this.
  HttpPart(const HttpSettings& settings, const TlsSettings& tls_settings, os::World& world, ReplicaPart& replica,
           const ClientsPart& clients, const TlsPart& tls, CompleteFigures figures,
           std::function<std::vector<process::Metric>()> exported, HttpServer::Handler page)
      : settings_(settings),
        tls_settings_(tls_settings),
        world_(world),
        replica_(replica),
        clients_(clients),
        tls_(tls),
        figures_(std::move(figures)),
        exported_(std::move(exported)),
        page_(std::move(page)) {}

  Result<> start() override {
    monitoring_ = std::make_unique<Monitoring>(world_.env(), replica_.replica(), clients_.server(), clients_.settings(),
                                               figures_, exported_, page_);
    monitoring_->listen(settings_);
    if (settings_.tls_port == 0) return {};
    secure_.emplace(world_.loop(), [this] { return console_tls(tls_.context(), tls_settings_); });
    return secure_->listen({settings_.tls_address, static_cast<uint16_t>(settings_.tls_port)}, page_);
  }

  // REQUIRES: started.
  std::string addresses() const { return monitoring_->addresses(); }
  const std::string& metrics() {
    const std::string& text = monitoring_->metrics_on_loop();
    world_.loop().jobs().charge(text.size() * cost::kByte);
    return text;
  }

 private:
  const HttpSettings& settings_;
  const TlsSettings& tls_settings_;
  os::World& world_;
  ReplicaPart& replica_;
  const ClientsPart& clients_;
  const TlsPart& tls_;
  CompleteFigures figures_;
  std::function<std::vector<process::Metric>()> exported_;
  HttpServer::Handler page_;
  std::unique_ptr<Monitoring> monitoring_;
  std::optional<SecureConsole> secure_;
};

}  // namespace conclave::server
