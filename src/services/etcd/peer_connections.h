// Connections to the peer URLs of other members, for asking for their reports. Loop thread only.
#pragma once

#include <memory>
#include <utility>

#include "base/alive.h"
#include "env/network.h"
#include "os/peers/peer_guard.h"

namespace conclave::takeover {

// Makes connections as a replica does, with its certificate.
class PeerConnections final : public env::Network {
 public:
  PeerConnections(env::Network& plain, os::PeerGuard* guard) : plain_(plain), guard_(guard) {}

  void connect(const env::Address& address, Duration timeout, Connected done) override {
    plain_.connect(address, timeout,
                   alive_.guard([this, host = address.host,
                                 done = std::move(done)](Result<std::unique_ptr<env::Stream>> stream) mutable {
                     if (stream && guard_ != nullptr) stream = guard_->connected(*std::move(stream), host, nullptr);
                     done(std::move(stream));
                   }));
  }
  void resolve(const env::Address& address, Duration timeout, Resolved done) override {
    plain_.resolve(address, timeout, std::move(done));
  }
  Result<std::unique_ptr<env::Listener>> listen(const env::Address&, Accept) override { std::unreachable(); }
  Result<std::unique_ptr<env::DatagramSocket>> open_datagrams(const env::Address&, Receive) override {
    std::unreachable();
  }

 private:
  env::Network& plain_;
  os::PeerGuard* const guard_;
  Alive alive_;
};

}  // namespace conclave::takeover
