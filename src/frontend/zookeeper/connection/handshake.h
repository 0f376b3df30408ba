// The start of one connection: reads the connect request, creates or resumes the session, and writes the response. Loop
// thread only.
//
//   C4  Before a session is resumed, an older connection that has it at this replica is closed. So all requests of that
//       connection were submitted before the request to resume.
//
//   greeting -> waiting -> answered
#pragma once

#include <cstdint>
#include <string_view>

#include "base/alive.h"
#include "base/log.h"
#include "env/network.h"
#include "frontend/zookeeper/hub.h"
#include "frontend/zookeeper/requests/pipeline.h"

namespace conclave::frontend::zookeeper {

// What a handshake asks of its connection. It ends with one call of on_granted(), on_expired() or close_now().
class HandshakeHost {
 public:
  virtual ~HandshakeHost() = default;
  // These three are as in ConnectionHost.
  virtual bool admits_application() = 0;
  virtual bool read_only_mode() const = 0;
  virtual void holds_session() = 0;

  virtual void on_granted() = 0;
  // The session has expired, or the password is wrong.
  virtual void on_expired() = 0;
  virtual void close_now(std::string_view reason, log::Level level) = 0;
};

class Handshake {
 public:
  // It fills in `client`.
  Handshake(Hub& hub, HandshakeHost& host, env::Stream& stream, Client& client)
      : hub_(hub), host_(host), stream_(stream), client_(client) {}

  // REQUIRES: is_greeting().
  void on_request(BytesView message, Instant now);
  // Appends the connect response. REQUIRES: it is called once, from inside on_granted() or on_expired().
  void respond(bool is_granted, Bytes* out);
  // The connection has ended, so the host is not called again.
  void abandon() { alive_.end(); }

  bool is_greeting() const { return state_ == State::greeting; }
  void restart_deadline(Instant now) { deadline_ = now + hub_.settings.limits.connect_timeout; }
  bool has_timed_out(Instant now) const { return is_greeting() && now >= deadline_; }

  Instant asked_at() const { return asked_at_; }
  int64_t timeout_ms() const { return timeout_ms_; }
  // The client came with its session.
  bool resumes() const { return resumes_; }

 private:
  enum class State : uint8_t {
    greeting,  // The connect request has not arrived.
    waiting,   // The replica creates or finds the session.
    answered,
  };

  // Closes the connection and returns false, if this replica must not serve the client.
  bool admit(const wire::ConnectRequest& request);
  void create_session();
  void resume_session(const wire::ConnectRequest& request);
  void resume_local_session();
  void on_resumed(state::Code code);
  void grant(int64_t timeout_ms);
  void refuse_expired();

  Hub& hub_;
  HandshakeHost& host_;
  env::Stream& stream_;
  Client& client_;
  Instant deadline_;
  Instant asked_at_;
  int64_t timeout_ms_ = 0;
  State state_ = State::greeting;
  bool knows_read_only_ = false;  // An old client does not send that field, and must not receive it.
  bool resumes_ = false;
  Alive alive_;
};

}  // namespace conclave::frontend::zookeeper
