// env::Network over TCP and UDP: listeners, and connects and look-ups that never block the loop. IPv4 and IPv6.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "env/link/name_cache.h"
#include "env/network.h"
#include "os/clock.h"
#include "os/loop.h"
#include "os/network/resolver.h"
#include "os/network/socket.h"
#include "os/network/stream.h"

namespace conclave::os {

class Network final : public env::Network {
 public:
  explicit Network(Loop& loop) : Network(loop, std::make_unique<Resolver>(loop)) {}
  Network(Loop& loop, std::unique_ptr<Resolver> resolver);
  ~Network() override;  // pending connects and look-ups are dropped without a call

  Result<std::unique_ptr<env::Listener>> listen(const env::Address& address, Accept accept) override;
  void connect(const env::Address& address, Duration timeout, Connected done) override {
    connect(address, timeout, TcpOptions{}, std::move(done));
  }
  void resolve(const env::Address& address, Duration timeout, Resolved done) override;
  Result<std::unique_ptr<env::DatagramSocket>> open_datagrams(const env::Address& local, Receive receive) override;

  // As above, for connections that want more of TCP.
  Result<std::unique_ptr<env::Listener>> listen(const env::Address& address, TcpOptions options, Accept accept);
  void connect(const env::Address& address, Duration timeout, TcpOptions options, Connected done);
  // Where to listen so that names are reached at whichever of their addresses a client tries: each name is replaced by
  // those that this machine has. Waits for DNS.
  Result<std::vector<env::Address>> local_addresses(const std::vector<env::Address>& named) const;
  // Sets a common limit for all later listeners without options of their own. Without this there is no limit.
  void limit_newcomers(NewcomerLimits limits) { newcomers_ = std::make_shared<Newcomers>(limits, "clients"); }
  // The same listeners give their connections to this function (os/threads).
  void serve_clients_with(MakeStream make_stream) { make_stream_ = std::move(make_stream); }
  // Null: there is no limit.
  const Newcomers* newcomers() const { return newcomers_.get(); }
  // Look-ups on their way, those that timed out included.
  size_t lookups_waiting() const { return resolver_->busy(); }
  std::string resolver_trouble(const std::string& name) const { return names_.trouble_with(name); }

 private:
  class Connector;
  struct LookUp {
    Resolved done;
    env::TimerId timer = 0;
  };
  void look_up(const std::string& name, env::NameCache::Done done);
  void finish_look_up(uint64_t id, Result<std::vector<env::Address>> found);

  Loop& loop_;
  std::unique_ptr<Resolver> resolver_;
  Clock clock_;
  env::NameCache names_{clock_, loop_, std::bind_front(&Network::look_up, this)};
  std::shared_ptr<Newcomers> newcomers_;
  MakeStream make_stream_;
  std::map<uint64_t, std::unique_ptr<Connector>> connectors_;
  uint64_t next_connector_ = 1;
  std::map<uint64_t, LookUp> look_ups_;
  uint64_t next_look_up_ = 1;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace conclave::os
