// The connections for leader election in an ensemble of Apache ZooKeeper: one for each pair of servers. It is opened by
// the server with the larger number. A server with a smaller number closes its connection after the first message, and
// the other one connects back. Only the last unsent message is kept, and it is repeated on every new connection. Loop
// thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "base/alive.h"
#include "base/bytes.h"
#include "base/result.h"
#include "env/executor.h"
#include "env/network.h"
#include "services/ensemble/core/addresses.h"
#include "wire/apache/election.h"

namespace conclave::ensemble {

class ElectionPort {
 public:
  // What `said` points to is valid during the call.
  using OnNotification = std::function<void(int64_t sender, const wire::apache::Notification& said)>;

  struct Settings {
    int64_t self = 0;
    Addresses listen;
    Addresses addresses;                   // as we tell them: whoever has a larger number connects there
    std::map<int64_t, Addresses> servers;  // the election ports of the others
  };
  static constexpr Duration kConnectTimeout = Duration::seconds(5);
  static constexpr Duration kHelloTimeout = Duration::seconds(5);
  static constexpr Duration kCallBackTimeout = Duration::seconds(1);
  static constexpr size_t kStrangersMax = 1'000;

  ElectionPort(env::Executor& executor, env::Network& network, Settings settings, OnNotification on_notification);
  ~ElectionPort();

  Result<> listen();
  void know(std::map<int64_t, Addresses> servers) { settings_.servers = std::move(servers); }
  // Connects if there is no connection.
  void send(int64_t server, const wire::apache::Notification& notification);

 private:
  class Link;

  void accept(std::unique_ptr<env::Stream> stream);
  void connect(int64_t server);
  void on_connected(int64_t server, std::unique_ptr<env::Stream> stream);
  // The other side of an accepted connection has said who it is.
  void on_hello(Link* link, const wire::apache::Hello& hello);
  void keep(int64_t server, std::unique_ptr<Link> link);
  // The caller may be the link itself, so it is destroyed later.
  void close(Link* link);
  std::unique_ptr<Link> take(Link* link);

  env::Executor& executor_;
  env::Network& network_;
  Settings settings_;
  OnNotification on_notification_;
  Listeners listeners_;
  std::map<int64_t, std::unique_ptr<Link>> links_;
  std::vector<std::unique_ptr<Link>> passing_;  // accepted, but who is it; opened, and closing behind the first message
  std::vector<std::unique_ptr<Link>> gone_;
  std::set<int64_t> connecting_;   // or about to be called back by them
  std::map<int64_t, Bytes> last_;  // said to each server
  Alive alive_;
};

}  // namespace conclave::ensemble
