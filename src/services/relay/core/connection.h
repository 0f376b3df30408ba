// One client and its connection to the server, which is opened once the client's first bytes have told its protocol.
// HTTP/2 goes through a Session, all else through unchanged. Neither side is read while the other does not take what
// it is sent. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "base/alive.h"
#include "env/clock.h"
#include "env/executor.h"
#include "env/network.h"
#include "services/relay/core/settings.h"
#include "wire/http2/session.h"

namespace conclave::relay {

// What all connections have in common.
class Host {
 public:
  virtual ~Host() = default;
  virtual void connect_to_server(env::Network::Connected done) = 0;
  virtual void note_server_answers() = 0;
  virtual void note_server_trouble(const Error& reason) = 0;
  virtual void note_client_trouble(const env::Address& client, std::string_view reason) = 0;
};

class Connection {
 public:
  struct Surroundings {
    const env::Clock& clock;
    env::Executor& executor;
    Host& host;
    const Limits& limits;
  };

  // `local`: where the client has connected to. `closed` destroys *this.
  Connection(Surroundings surroundings, std::unique_ptr<env::Stream> client, env::Address local,
             std::function<void()> closed);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Takes no more calls, and closes when those under way are answered.
  void stop();
  // False: the connection is to be dropped.
  bool on_tick(Instant now);
  size_t buffered_bytes() const;
  const env::Address& client() const { return client_->peer(); }

 private:
  enum class State : uint8_t { greeting, connecting, open, closing };
  struct ClientSide final : env::StreamHandler {
    explicit ClientSide(Connection& connection) : owner(connection) {}
    void on_data(BytesView bytes) override { owner.from_client(bytes); }
    bool on_data_end() override { return owner.on_client_end(); }
    void on_closed(const Error& /*reason*/) override { std::function(owner.closed_)(); }
    Connection& owner;
    bool paused = false;
    bool has_ended = false;
  };
  struct ServerSide final : env::StreamHandler {
    explicit ServerSide(Connection& connection) : owner(connection) {}
    void on_data(BytesView bytes) override { owner.from_server(bytes); }
    void on_closed(const Error& reason) override { owner.on_server_closed(reason); }
    Connection& owner;
    bool paused = false;
    bool has_spoken = false;
  };

  void from_client(BytesView bytes);
  void on_first_bytes();
  void on_connected(Result<std::unique_ptr<env::Stream>> stream);
  bool on_client_end();
  void from_server(BytesView bytes);
  void on_server_closed(const Error& reason);
  void pump(Duration next_look = kFirstLook);
  void close();
  void refuse(std::string_view reason);

  // A stream does not tell when its queue has left, so a congested connection is looked at, less and less often.
  static constexpr Duration kFirstLook = Duration::millis(1);
  static constexpr Duration kLongestLook = Duration::millis(128);

  const Surroundings around_;
  const env::Address local_;
  const std::function<void()> closed_;
  const Instant began_;
  State state_ = State::greeting;
  Bytes first_bytes_;
  std::optional<http2::Session> session_;  // nothing: bytes pass unchanged
  ClientSide client_side_{*this};
  ServerSide server_side_{*this};
  std::unique_ptr<env::Stream> client_;
  std::unique_ptr<env::Stream> server_;
  env::TimerId look_ = 0;
  Alive alive_;
};

}  // namespace conclave::relay
