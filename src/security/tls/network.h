// env::Network with encrypted connections: it adds TLS to the streams of another network. Names and datagrams are
// passed through unchanged. Loop thread only.
//
// It may be destroyed before its listeners and streams.
#pragma once

#include <memory>
#include <utility>

#include "env/clock.h"
#include "env/executor.h"
#include "env/network.h"
#include "security/tls/context.h"

namespace conclave::tls {

struct NetworkSettings {
  Duration patience = Duration::seconds(5);  // until a handshake is complete
  bool plain_too = false;                    // clients that do not begin with TLS are served as they are
};

class Network final : public env::Network {
 public:
  Network(env::Clock& clock, env::Executor& executor, env::Network& under, std::shared_ptr<const Context> context,
          NetworkSettings settings);

  // For connections made from now on.
  void renew(std::shared_ptr<const Context> context);

  Result<std::unique_ptr<env::Listener>> listen(const env::Address& address, Accept accept) override;
  // The certificate must be for the host of `address`. What is wrong with it shows when the stream has a handler.
  void connect(const env::Address& address, Duration timeout, Connected done) override;
  void resolve(const env::Address& address, Duration timeout, Resolved done) override {
    under_.resolve(address, timeout, std::move(done));
  }
  Result<std::unique_ptr<env::DatagramSocket>> open_datagrams(const env::Address& local, Receive receive) override {
    return under_.open_datagrams(local, std::move(receive));
  }

 private:
  struct Shared;  // with what it accepts

  env::Network& under_;
  std::shared_ptr<Shared> shared_;
};

}  // namespace conclave::tls
