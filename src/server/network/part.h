// The network threads of a server. They serve the clients of all parts that start later.
#pragma once

#include <memory>
#include <vector>

#include "os/threads/pool.h"
#include "os/world.h"
#include "server/network/settings.h"
#include "server/part.h"

namespace conclave::server {

class NetworkPart final : public Part {
 public:
  NetworkPart(const NetworkSettings& settings, os::World& world)
      : threads_(static_cast<size_t>(settings.threads)), world_(world) {}

  Result<> start() override {
    auto pool = os::threads::Pool::start(world_.loop(), world_.network(), threads_);
    if (!pool) return fail(pool.error().kind, "network.threads: " + pool.error().message);
    pool_ = *std::move(pool);
    return {};
  }

  // REQUIRES: it has started.
  os::threads::Pool& pool() { return *pool_; }

  std::vector<PartFigures> figures() const override {
    return {{.help = "Threads that serve client sockets and TLS", .figures = {{"network_threads", threads_}}}};
  }

 private:
  const size_t threads_;
  os::World& world_;
  std::unique_ptr<os::threads::Pool> pool_;
};

}  // namespace conclave::server
