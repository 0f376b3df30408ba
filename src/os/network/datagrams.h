// env::DatagramSocket over UDP. Datagrams are read in one batch per turn of the loop, which limits the delay that a
// flood causes for streams; the kernel drops those for which it has no room meanwhile.
#pragma once

#include <cstdint>
#include <memory>

#include "env/network.h"
#include "os/loop.h"
#include "os/network/socket.h"

namespace conclave::os {

class UdpSocket final : public env::DatagramSocket, private Watcher {
 public:
  static constexpr size_t kPerTurnMax = 64;
  static constexpr size_t kUdpBytesMax = 65'507;

  // A `send_max` above kBytesMax is for protocols whose clients ask for fragmented datagrams, such as DNS.
  UdpSocket(Loop& loop, Fd fd, env::Network::Receive receive, size_t send_max = kBytesMax);
  ~UdpSocket() override;

  Result<> send(const env::Address& to, BytesView bytes) override;
  uint64_t dropped() const override { return dropped_; }
  const env::Address& local() const override { return local_; }

 private:
  // Outlives a socket that is destroyed by what it received.
  struct Reception {
    env::Network::Receive receive;
    bool open = true;
  };

  void on_ready(uint32_t events) override;
  Result<SocketAddress> reachable(const env::Address& to) const;

  Loop& loop_;
  Fd fd_;
  env::Address local_;
  Families families_;
  size_t send_max_;
  uint64_t dropped_ = 0;
  std::shared_ptr<Reception> reception_;
};

}  // namespace conclave::os
