// The options of each kind of socket, read back. Without them everything works, but slower, and who is gone is noticed
// later or never.
#include <fcntl.h>
#include <fstream>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include "os/peers/peers.h"
#include "os/testing/emulator.h"
#include "os/testing/world.h"

namespace conclave::os::socket_options_test {
namespace {

int option(int fd, int level, int name) {
  int value = -1;
  socklen_t size = sizeof(value);
  EXPECT_EQ(getsockopt(fd, level, name, &value, &size), 0);
  return value;
}

// The sockets of this process whose own port or whose peer's port it is.
std::vector<int> sockets_at(uint16_t port) {
  std::vector<int> found;
  for (int fd = 0; fd < 256; ++fd) {
    SocketAddress peer;
    peer.size = sizeof(peer.storage);
    const bool connected = getpeername(fd, peer.get(), &peer.size) == 0;
    if (local_address(fd).port == port || (connected && peer.numeric().port == port)) found.push_back(fd);
  }
  return found;
}

void expect_never_waits_nor_is_inherited(int fd) {
  EXPECT_TRUE(fcntl(fd, F_GETFL) & O_NONBLOCK);
  EXPECT_TRUE(fcntl(fd, F_GETFD) & FD_CLOEXEC);
}

class Silent final : public env::PeerReceiver {
 public:
  void on_peer_frame(ReplicaId, BytesView) override {}
  void on_peer_up(ReplicaId) override { up = true; }
  void on_peer_down(ReplicaId) override { up = false; }
  bool up = false;
};

TEST(SocketOptions, Listeners) {
  Loop loop;
  Network network(loop);
  const auto listener = network.listen({.host = "127.0.0.1", .port = 0}, [](auto) {}).value();
  const std::vector<int> sockets = sockets_at(listener->local().port);
  ASSERT_EQ(sockets.size(), 1u);
  const int fd = sockets.front();
  expect_never_waits_nor_is_inherited(fd);
  EXPECT_EQ(option(fd, SOL_SOCKET, SO_ACCEPTCONN), 1);
  EXPECT_EQ(option(fd, SOL_SOCKET, SO_REUSEADDR), 1) << "a server that restarts must get its port";
  if (is_emulated()) GTEST_SKIP() << "qemu-user truncates TCP_INFO";
  // Of a listening socket these are its queue and how long that may be.
  tcp_info info{};
  socklen_t size = sizeof(info);
  ASSERT_EQ(getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size), 0);
  uint32_t most = 0;
  std::ifstream("/proc/sys/net/core/somaxconn") >> most;
  EXPECT_EQ(info.tcpi_sacked, std::min<uint32_t>(most, SOMAXCONN)) << "clients come in crowds after a fail-over";
}

TEST(SocketOptions, ConnectionsOfClients) {
  Loop loop;
  Network network(loop);
  std::unique_ptr<env::Stream> accepted, connected;
  const auto listener =
      network.listen({.host = "127.0.0.1", .port = 0}, [&](auto stream) { accepted = std::move(stream); }).value();
  const uint16_t port = listener->local().port;
  network.connect(listener->local(), kHangTimeout, [&](auto stream) { connected = std::move(stream).value(); });
  ASSERT_TRUE(run_until(loop, [&] { return accepted && connected; }));
  const std::vector<int> sockets = sockets_at(port);
  ASSERT_EQ(sockets.size(), 3u) << "the listener and both ends";
  for (const int fd : sockets) {
    expect_never_waits_nor_is_inherited(fd);
    if (option(fd, SOL_SOCKET, SO_ACCEPTCONN) == 0) {
      EXPECT_EQ(option(fd, IPPROTO_TCP, TCP_NODELAY), 1);
    }
    if (local_address(fd).port != port) continue;
    EXPECT_EQ(option(fd, SOL_SOCKET, SO_KEEPALIVE), 1);
    const int idle = option(fd, IPPROTO_TCP, TCP_KEEPIDLE), pause = option(fd, IPPROTO_TCP, TCP_KEEPINTVL);
    EXPECT_EQ(idle + pause * option(fd, IPPROTO_TCP, TCP_KEEPCNT), 300);
    EXPECT_EQ(option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT), 0) << "a client that reads slowly must keep its connection";
  }
}

// The end of a machine shows by nothing else: there is no FIN.
TEST(SocketOptions, ConnectionsOfReplicas) {
  Loop loop;
  Network network(loop);
  Silent here, there;
  const auto start = [&](uint8_t id, env::PeerTable table, Silent* receiver) {
    PeerOptions options;
    options.self = ReplicaId(id);
    options.listen = {.host = "127.0.0.1", .port = 0};
    options.connect_timeout = kHangTimeout;
    auto peers = Peers::create(loop, network, id, std::move(options)).value();
    peers->set_peers(std::move(table));
    peers->open(env::Channel::engine, receiver);
    peers->start();
    return peers;
  };
  const auto one = start(1, {.version = 0, .replicas = {{ReplicaId(2), {}}}}, &here);
  const auto two = start(2, {.version = 0, .replicas = {{ReplicaId(1), one->local()}}}, &there);
  ASSERT_TRUE(run_until(loop, [&] { return here.up && there.up; }));
  size_t connections = 0;
  for (const int fd : sockets_at(one->local().port)) {
    expect_never_waits_nor_is_inherited(fd);
    if (option(fd, SOL_SOCKET, SO_ACCEPTCONN) == 1) continue;
    ++connections;
    EXPECT_EQ(option(fd, IPPROTO_TCP, TCP_NODELAY), 1);
    EXPECT_EQ(option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT), 5000);
    EXPECT_EQ(option(fd, SOL_SOCKET, SO_KEEPALIVE), 1);
    const int idle = option(fd, IPPROTO_TCP, TCP_KEEPIDLE), pause = option(fd, IPPROTO_TCP, TCP_KEEPINTVL);
    EXPECT_LE(idle + pause * option(fd, IPPROTO_TCP, TCP_KEEPCNT), 5) << "seconds until it is called dead";
  }
  EXPECT_EQ(connections, 2u);
}

TEST(SocketOptions, Datagrams) {
  Loop loop;
  Network network(loop);
  const auto socket = network.open_datagrams({.host = "127.0.0.1", .port = 0}, [](auto&&...) {}).value();
  const std::vector<int> sockets = sockets_at(socket->local().port);
  ASSERT_EQ(sockets.size(), 1u);
  expect_never_waits_nor_is_inherited(sockets.front());
  EXPECT_EQ(option(sockets.front(), SOL_SOCKET, SO_REUSEADDR), 0) << "a second socket would take its datagrams";
  int most = 0;
  std::ifstream("/proc/sys/net/core/rmem_max") >> most;
  EXPECT_EQ(option(sockets.front(), SOL_SOCKET, SO_RCVBUF), 2 * std::min(most, 1 << 20));
}

}  // namespace
}  // namespace conclave::os::socket_options_test
