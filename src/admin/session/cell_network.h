// The network by which a command reaches the replicas of a cell: that of this machine, or within TLS.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "env/world.h"
#include "security/tls/network.h"

namespace conclave::cli {

// Whom a command trusts, and what it shows. Null: it speaks without TLS.
using TlsContext = std::shared_ptr<const tls::Context>;

// It may be destroyed before its streams; the world may not.
class CellNetwork {
 public:
  CellNetwork(env::World world, TlsContext context) : plain_(world.network) {
    if (context == nullptr) return;
    encrypted_.emplace(world.clock, world.executor, world.network, std::move(context), tls::NetworkSettings());
  }

  env::Network& get() { return encrypted_ ? *encrypted_ : plain_; }

 private:
  env::Network& plain_;
  std::optional<tls::Network> encrypted_;
};

}  // namespace conclave::cli
