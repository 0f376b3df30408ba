// What a simulated group needs of a network beyond sim/world: IP multicast, and a firewall that rejects connections.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "env/executor.h"
#include "env/multicast.h"
#include "env/network.h"

namespace conclave::sim::group {

class Network final : public env::Network, public env::Multicast {
 public:
  // A multicast datagram goes to the first `hosts` clients of the world, over the link to each. Connections to the
  // hosts in `rejected` are refused, as if their processes had ended. All references outlive *this.
  Network(env::Network& inner, env::Executor& executor, size_t hosts, const std::set<std::string>& rejected)
      : inner_(inner), executor_(executor), hosts_(hosts), rejected_(rejected) {}

  Result<std::unique_ptr<env::DatagramSocket>> join(const env::Address& group, const std::string& host,
                                                    Receive receive) override;
  void connect(const env::Address& address, Duration timeout, Connected done) override;

  Result<std::unique_ptr<env::Listener>> listen(const env::Address& address, Accept accept) override {
    return inner_.listen(address, std::move(accept));
  }
  void resolve(const env::Address& address, Duration timeout, Resolved done) override {
    inner_.resolve(address, timeout, std::move(done));
  }
  Result<std::unique_ptr<env::DatagramSocket>> open_datagrams(const env::Address& local, Receive receive) override {
    return inner_.open_datagrams(local, std::move(receive));
  }

 private:
  env::Network& inner_;
  env::Executor& executor_;
  const size_t hosts_;
  const std::set<std::string>& rejected_;
};

}  // namespace conclave::sim::group
