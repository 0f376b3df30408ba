// Connections to the other servers of an ensemble of Apache ZooKeeper, on both of their ports: within TLS and behind a
// login, as its zoo.cfg has it. Whoever uses them sees plain streams. Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/world.h"
#include "server/configuration.h"
#include "server/tls/peer_tls.h"
#include "services/ensemble/server_login.h"

namespace conclave::cli {

class EnsembleNetwork final : public env::Network {
 public:
  // Names and addresses at which the servers are found now.
  using Hosts = std::function<std::vector<std::string>()>;

  // `logins`: null if there are none.
  EnsembleNetwork(const server::Configuration& configuration, std::shared_ptr<const ServerLogins> logins,
                  env::World world, Hosts hosts);

  // The files, before any connection. It outlives its listeners and streams.
  Result<> load() { return tls_ ? tls_->load() : Result<>(); }

  Result<std::unique_ptr<env::Listener>> listen(const env::Address& address, Accept accept) override;
  void connect(const env::Address& address, Duration timeout, Connected done) override;
  void resolve(const env::Address& address, Duration timeout, Resolved done) override {
    world_.network.resolve(address, timeout, std::move(done));
  }
  Result<std::unique_ptr<env::DatagramSocket>> open_datagrams(const env::Address& local, Receive receive) override {
    return world_.network.open_datagrams(local, std::move(receive));
  }

 private:
  std::unique_ptr<env::Stream> log_in(std::unique_ptr<env::Stream> stream, LoginSide side);
  os::PeerGuard::Refused log_refusal();

  env::World world_;
  std::optional<server::PeerTls> tls_;
  std::shared_ptr<const ServerLogins> logins_;
  Hosts hosts_;
  std::optional<Instant> logged_;
};

}  // namespace conclave::cli
