#include "sim/group/network.h"

#include "sim/world/world.h"

namespace conclave::sim::group {
namespace {

class MulticastSocket final : public env::DatagramSocket {
 public:
  MulticastSocket(std::unique_ptr<env::DatagramSocket> inner, size_t hosts) : inner_(std::move(inner)), hosts_(hosts) {}

  Result<> send(const env::Address& to, BytesView bytes) override {
    for (uint32_t host = 0; host < hosts_; ++host) {
      if (auto sent = inner_->send(World::address(World::kFirstClient + host, to.port), bytes); !sent) return sent;
    }
    return {};
  }
  uint64_t dropped() const override { return inner_->dropped(); }
  const env::Address& local() const override { return inner_->local(); }

 private:
  const std::unique_ptr<env::DatagramSocket> inner_;
  const size_t hosts_;
};

}  // namespace

Result<std::unique_ptr<env::DatagramSocket>> Network::join(const env::Address& group, const std::string& host,
                                                           Receive receive) {
  auto socket = inner_.open_datagrams({.host = host, .port = group.port}, std::move(receive));
  if (!socket) return socket;
  return std::make_unique<MulticastSocket>(*std::move(socket), hosts_);
}

void Network::connect(const env::Address& address, Duration timeout, Connected done) {
  if (!rejected_.contains(address.host)) return inner_.connect(address, timeout, std::move(done));
  executor_.post([done = std::move(done)]() mutable { done(fail(ErrorKind::not_found, "Connection refused")); });
}

}  // namespace conclave::sim::group
