// The executor and network of one client among thousands in a process. They keep the others from changing what that
// client sees, apart from making it slower. Loop thread only.
//
// - A client on its own reads its socket before its timers run. The shared loop can be seconds behind with its input,
//   and clients would then time out while their answers wait in their sockets. So each timer first reads the socket.
// - Each socket has another local address. The kernel searches for long when the ports of one address run short, as
//   they do while all clients reconnect.
#pragma once

#include <cerrno>
#include <fmt/format.h>
#include <memory>
#include <netinet/in.h>
#include <string>
#include <utility>

#include "env/address.h"
#include "os/error.h"
#include "os/world.h"

namespace conclave::measure {

// The clients of a process share this.
struct Sources {
  std::string prefix;  // of the addresses PREFIX.1 to PREFIX.250
  size_t sockets = 0;
  size_t connections = 0;

  env::Address next() { return {.host = fmt::format("{}.{}", prefix, 1 + sockets++ % 250), .port = 0}; }
};

class ClientHost final : public env::Executor, public env::Network {
 public:
  ClientHost(os::World& world, Sources& sources) : world_(world), sources_(sources) {}

  void post(Task task) override { world_.loop().post(std::move(task)); }
  env::TimerId schedule(Duration delay, Task task) override {
    auto id = std::make_shared<env::TimerId>();
    return *id = world_.loop().schedule(delay, [this, id, task = std::move(task)]() mutable {
      due_ = *id;
      if (const auto socket = socket_.lock()) socket->read_now();
      if (std::exchange(due_, 0) != 0) task();
    });
  }
  void cancel(env::TimerId timer) override {
    if (timer == due_) due_ = 0;
    world_.loop().cancel(timer);
  }

  // A connection that fails shows as a stream that closes. REQUIRES: `address` is literal.
  void connect(const env::Address& address, Duration, Connected done) override {
    ++sources_.connections;
    post([stream = open(address), done = std::move(done)]() mutable { done(std::move(stream)); });
  }
  void resolve(const env::Address& address, Duration, Resolved done) override {
    post([address, done = std::move(done)]() mutable { done(std::vector{address}); });
  }
  Result<std::unique_ptr<env::Listener>> listen(const env::Address& address, Accept accept) override {
    return world_.network().listen(address, std::move(accept));
  }
  Result<std::unique_ptr<env::DatagramSocket>> open_datagrams(const env::Address&, Receive receive) override {
    return world_.network().open_datagrams(sources_.next(), std::move(receive));
  }

 private:
  class SharedStream final : public env::Stream {
   public:
    explicit SharedStream(std::shared_ptr<os::TcpStream> socket) : socket_(std::move(socket)) {}

    void set_handler(env::StreamHandler* handler) override { socket_->set_handler(handler); }
    void write(Bytes bytes) override { socket_->write(std::move(bytes)); }
    size_t unsent_bytes() const override { return socket_->unsent_bytes(); }
    void pause_reading() override { socket_->pause_reading(); }
    void resume_reading() override { socket_->resume_reading(); }
    void end_data() override { socket_->end_data(); }
    void close_after_writes() override { socket_->close_after_writes(); }
    const env::Address& peer() const override { return socket_->peer(); }

   private:
    const std::shared_ptr<os::TcpStream> socket_;
  };

  Result<std::unique_ptr<env::Stream>> open(const env::Address& address) {
    const os::SocketAddress to = os::resolve_literal(address).at(0);
    const os::SocketAddress from = os::resolve_literal(sources_.next()).at(0);
    os::Fd fd(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const int on = 1;
    if (!fd || setsockopt(fd.get(), IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on) != 0 ||
        bind(fd.get(), from.get(), from.size) != 0 ||
        (::connect(fd.get(), to.get(), to.size) != 0 && errno != EINPROGRESS)) {
      return std::unexpected(os::errno_error(errno, "connect", to_string(address)));
    }
    os::set_tcp_options(fd.get(), {});
    auto stream = std::make_shared<os::TcpStream>(world_.loop(), std::move(fd), address);
    // Otherwise the input of thousands of sessions starves their timers and tasks.
    stream->set_priority(env::Priority::client);
    socket_ = stream;
    return std::make_unique<SharedStream>(std::move(stream));
  }

  os::World& world_;
  Sources& sources_;
  std::weak_ptr<os::TcpStream> socket_;  // the latest
  env::TimerId due_ = 0;                 // the timer that waits for the socket to be read, unless that cancels it
};

}  // namespace conclave::measure
