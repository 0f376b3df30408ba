// The network of a client that can reach the replicas only through a load balancer without health checks. Loop thread
// of its host only.
#pragma once

#include <utility>
#include <vector>

#include "base/random.h"
#include "env/world.h"

namespace conclave::sim {

class Balancer final : public env::Network {
 public:
  static env::Address address() { return {.host = "192.0.2.1", .port = 2190}; }

  // `random` outlives *this.
  Balancer(const env::World& world, std::vector<env::Address> replicas, Random& random)
      : world_(world), replicas_(std::move(replicas)), random_(random) {}

  // A firewall drops the packets to all other addresses.
  void connect(const env::Address& to, Duration timeout, Connected done) override {
    if (to == address())
      return world_.network.connect(replicas_[random_.below(replicas_.size())], timeout, std::move(done));
    world_.executor.schedule(
        timeout, [done = std::move(done)]() mutable { done(fail(ErrorKind::timed_out, "connection timed out")); });
  }
  void resolve(const env::Address& name, Duration, Resolved done) override {
    world_.executor.post([name, done = std::move(done)]() mutable { done(std::vector{name}); });
  }
  Result<std::unique_ptr<env::Listener>> listen(const env::Address& local, Accept accept) override {
    return world_.network.listen(local, std::move(accept));
  }
  Result<std::unique_ptr<env::DatagramSocket>> open_datagrams(const env::Address&, Receive) override {
    return fail(ErrorKind::io, "the load balancer forwards only TCP");
  }

 private:
  env::World world_;
  const std::vector<env::Address> replicas_;
  Random& random_;
};

}  // namespace conclave::sim
