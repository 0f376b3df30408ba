// env::Stream that encrypts what goes through another one. Loop thread only; the contract is that of env/network.h.
//
// The underlying stream holds the queue, so backpressure comes from there. The handshake begins with set_handler; data
// written before it is complete waits, and nothing reaches the handler until then. Only close_notify ends the peer's
// data: a bare TCP close may be an attack, and is not answered unless Terms::reports_bare_close is set.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/alive.h"
#include "env/clock.h"
#include "env/executor.h"
#include "env/network.h"
#include "security/tls/context.h"
#include "security/tls/turnstile.h"
#include "security/tls/unsent.h"

namespace conclave::tls {

// The settings of one connection.
struct Terms {
  std::shared_ptr<const Context> context;
  Duration patience = Duration::seconds(5);  // until the handshake is complete
  // For servers: a client that does not begin with TLS is served without.
  bool plain_too = false;
  // For clients: the name or address that the server's certificate must match. Empty: any.
  std::string host;
  // Hears why a handshake came to nothing, when it does. on_closed follows when the other side was told.
  std::function<void(const env::Address& peer, const Error& reason)> on_refused = nullptr;
  // That all who accept here go through; null: nobody waits. It outlives the stream's handshake.
  std::shared_ptr<Turnstile> turnstile = nullptr;
  // A bare TCP close also goes to on_data_end. This is for a handler whose responses to earlier input may still be on
  // their way from another thread.
  bool reports_bare_close = false;
};

enum class Side : uint8_t { accept, connect };

class TlsStream final : public env::Stream, private env::StreamHandler {
 public:
  // The limit on a client's certificates, and everything else before the handshake is complete.
  static constexpr size_t kHandshakeBytesMax = 128 << 10;

  TlsStream(const env::Clock& clock, env::Executor& executor, std::unique_ptr<env::Stream> under, Side side,
            Terms terms);
  ~TlsStream() override;

  void set_handler(env::StreamHandler* handler) override;
  void write(Bytes bytes) override;
  size_t unsent_bytes() const override;
  void pause_reading() override;
  void resume_reading() override;
  void keep() override {
    if (under_ != nullptr) under_->keep();
  }
  void set_priority(env::Priority priority) override {
    if (under_ != nullptr) under_->set_priority(priority);
  }
  bool encrypted() const override { return state_ == State::open; }
  bool has_tls_error() const override { return reason_.has_value(); }
  void end_data() override;
  void close_after_writes() override;
  const env::Address& peer() const override { return peer_; }
  std::string certified_subject() const override;

 private:
  enum class State : uint8_t {
    fresh,  // nothing came or went
    handshake,
    open,
    plain,    // not encrypted at all
    refused,  // the other side is told why, and then closed
    closed,
  };
  // What OpenSSL reads and writes instead of a socket.
  struct Wire {
    BytesView in;
    Bytes out;
  };

  void on_data(BytesView bytes) override;
  bool on_data_end() override;
  bool wants_little() const override { return handler_ != nullptr && handler_->wants_little(); }
  void on_closed(const Error& reason) override;

  static const BIO_METHOD* wire_method();
  static int on_verified(int good, X509_STORE_CTX* check);
  void wait_for_turn(BytesView bytes);
  void take(BytesView bytes);
  void watch_time();
  bool begin();
  void shake_hands();
  void opened();
  void read_all();
  void on_farewell();
  void encrypt(BytesView bytes);
  void say_farewell();
  void send(size_t plain);
  void refuse(ErrorKind kind, std::string reason);
  void close(const Error& reason);

  const env::Clock& clock_;
  env::Executor& executor_;
  std::unique_ptr<env::Stream> under_;
  const Side side_;
  Terms terms_;
  const env::Address peer_;
  env::StreamHandler* handler_ = nullptr;
  State state_ = State::fresh;
  bool paused_ = false;
  bool data_ended_ = false;  // by us
  bool closing_ = false;
  bool farewell_heard_ = false;  // and an answer is due
  SslPtr ssl_;
  Wire wire_;
  Unsent unsent_;
  Bytes waiting_;               // written before the handshake was complete
  Bytes held_;                  // came, and waits for its turn
  Duration handshake_took_{0};  // of our time
  size_t handshake_bytes_ = 0;
  std::string untrusted_;        // why the other side's certificate does not count
  std::optional<Error> reason_;  // of the end, if we know it better than the stream below
  env::TimerId timer_ = 0;
  Alive alive_;
};

}  // namespace conclave::tls
