// The lock service. It is there even where it does not listen: as the master, this replica waits for caches that
// another one has let clients fill.
#pragma once

#include <memory>
#include <vector>

#include "frontend/chubby/server.h"
#include "os/world.h"
#include "server/audit/part.h"
#include "server/login/part.h"
#include "server/part.h"
#include "server/past/part.h"
#include "server/replica/part.h"
#include "server/tls/part.h"

namespace conclave::server {

class LocksPart final : public Part {
 public:
  // `settings`: complete but for other parts. References outlive *this.
  LocksPart(frontend::chubby::Settings settings, os::World& world, ReplicaPart& replica, PastPart& past,
            AuditPart& audit, TlsPart& tls, LoginPart& login);

  Result<> start() override;
  void stop() override { server_->stop(); }
  bool refuses_connections() const override;
  std::vector<PartFigures> figures() const override;
  std::vector<process::Metric> exported_metrics() const override;

  // REQUIRES of both: started.
  const frontend::chubby::Server& server() const { return *server_; }
  std::vector<env::Address> addresses() const { return server_->addresses(); }

 private:
  frontend::chubby::Settings settings_;
  os::World& world_;
  ReplicaPart& replica_;
  PastPart& past_;
  AuditPart& audit_;
  TlsPart& tls_;
  LoginPart& login_;
  std::unique_ptr<frontend::chubby::Server> server_;
};

}  // namespace conclave::server
