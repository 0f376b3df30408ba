// Serves the etcd v3 API of one server by gRPC, and its JSON on the same port: accepts clients, keeps the limits that
// all of them share, and logs. Loop thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "base/work/log_limit.h"
#include "services/relay/core/connection.h"
#include "services/relay/core/settings.h"

namespace conclave::relay {

class Relay final : private Host {
 public:
  // References outlive it. `to_server`: the network by which the server is reached.
  Relay(const env::Clock& clock, env::Executor& executor, env::Network& to_server, Settings settings);
  ~Relay() override;
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  Result<> listen(env::Network& network);
  // Stops listening. Each connection closes when its calls are answered; those that stream end at once.
  void stop();

  std::vector<env::Address> addresses() const;
  size_t connections() const { return connections_.size(); }

 private:
  static constexpr Duration kLogInterval = Duration::seconds(10);

  void connect_to_server(env::Network::Connected done) override;
  void note_server_answers() override;
  void note_server_trouble(const Error& reason) override;
  void note_client_trouble(const env::Address& client, std::string_view reason) override;

  void accept(std::unique_ptr<env::Stream> stream, const env::Address& local);
  void tick();
  void drop_largest_buffers();

  const env::Clock& clock_;
  env::Executor& executor_;
  env::Network& to_server_;
  const Settings settings_;
  std::map<uint64_t, std::unique_ptr<Connection>> connections_;
  std::vector<std::unique_ptr<env::Listener>> listeners_;
  uint64_t last_connection_ = 0;
  env::TimerId timer_ = 0;
  log::Limit server_lines_{kLogInterval}, client_lines_{kLogInterval};
  bool told_of_server_ = false;
};

}  // namespace conclave::relay
