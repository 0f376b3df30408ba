// Clients of ZooKeeper's protocol.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "frontend/zookeeper/server.h"
#include "os/world.h"
#include "server/audit/part.h"
#include "server/clients/handover_port.h"
#include "server/login/part.h"
#include "server/part.h"
#include "server/past/part.h"
#include "server/replica/part.h"
#include "server/tls/part.h"

namespace conclave::server {

// A front end that is already serving, and the detached port that it was made with. Both are set, or neither.
struct InheritedClients {
  std::unique_ptr<HandoverPort> port;
  std::unique_ptr<frontend::zookeeper::Server> server;
};

class ClientsPart final : public Part {
 public:
  // `settings`: complete but for other parts. `secure`: where to listen for clients within TLS. `figures`: of all
  // parts, for the four-letter word mntr. References outlive *this.
  ClientsPart(frontend::zookeeper::Settings settings, std::vector<env::Address> secure, os::World& world,
              ReplicaPart& replica, PastPart& past, AuditPart& audit, TlsPart& tls, LoginPart& login,
              std::function<std::vector<PartFigures>()> figures, InheritedClients inherited);

  Result<> start() override;
  void stop() override { server_->stop(); }
  void describe(wire::admin::ReplicaStatus* status) const override;
  bool refuses_connections() const override;
  std::vector<PartFigures> figures() const override;
  std::vector<process::Metric> exported_metrics() const override;

  // REQUIRES: started.
  const frontend::zookeeper::Server& server() const { return *server_; }
  frontend::zookeeper::Server& server() { return *server_; }
  const frontend::zookeeper::Settings& settings() const { return settings_; }
  std::vector<env::Address> plain_addresses() const;

 private:
  const frontend::zookeeper::Settings settings_;
  std::vector<env::Address> secure_;
  os::World& world_;
  ReplicaPart& replica_;
  PastPart& past_;
  AuditPart& audit_;
  TlsPart& tls_;
  LoginPart& login_;
  std::function<std::vector<PartFigures>()> figures_;
  std::unique_ptr<HandoverPort> handover_;  // null, unless the server was inherited
  std::unique_ptr<frontend::zookeeper::Server> server_;
};

}  // namespace conclave::server
