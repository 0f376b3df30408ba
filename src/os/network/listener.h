// A listening TCP socket. When the process or the machine is out of descriptors or memory, it pauses for a moment and
// logs that, instead of spinning on a socket that stays ready. Clients that would take a descriptor of the reserve are
// disconnected at once, so that they try another replica.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "env/network.h"
#include "os/clock.h"
#include "os/loop.h"
#include "os/network/socket.h"

namespace conclave::os {

class TcpListener final : public env::Listener, private Watcher {
 public:
  static constexpr Duration kPause = Duration::millis(100);
  using AcceptCall = std::function<int(int fd, SocketAddress* from)>;  // as accept4; replaceable for tests

  TcpListener(Loop& loop, Fd fd, TcpOptions options, env::Network::Accept accept);
  TcpListener(Loop& loop, Fd fd, TcpOptions options, env::Network::Accept accept, AcceptCall accept_call);
  ~TcpListener() override;
  env::Address local() const override { return local_; }
  void admit_operators() override { admits_operators_ = true; }

 private:
  void on_ready(uint32_t events) override;
  std::unique_ptr<env::Stream> make_stream(Fd fd, env::Address peer);
  void pause(int code);
  void refuse(const SocketAddress& from);

  Loop& loop_;
  Fd fd_;
  TcpOptions options_;
  env::Network::Accept accept_;
  AcceptCall accept_call_;
  env::Address local_;
  bool admits_operators_ = false;
  env::TimerId pause_timer_ = 0;  // not 0: paused
  int pauses_ = 0;                // in a row
  Clock clock_;
  std::optional<Instant> refusal_logged_;
  uint64_t refused_ = 0;  // since then
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace conclave::os
