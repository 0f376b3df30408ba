// One client's connection: decodes frames, handles Hello, and then sends the session's messages. Loop thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "env/clients/client_buffers.h"
#include "env/jobs.h"
#include "env/network.h"
#include "frontend/chubby/session.h"

namespace conclave::frontend::chubby {

class Connection;

// What a connection asks of the server.
class ConnectionHost {
 public:
  virtual ~ConnectionHost() = default;
  virtual void on_hello(Connection* connection, const wire::Hello& hello) = 0;
  // A message on an established connection.
  virtual void on_message(Connection* connection, wire::ClientMessage message) = 0;
  virtual void log_failure(const Connection& connection, std::string_view reason) = 0;
  // Called once: forget it, and destroy it later than now.
  virtual void gone(Connection* connection) = 0;
};

class Connection final : public ClientLink, private env::StreamHandler, private env::ClientHoldings {
 public:
  Connection(ConnectionHost* host, env::Executor& executor, env::ClientBuffers& buffers, uint64_t number,
             std::unique_ptr<env::Stream> stream, size_t unsent_bytes_max, Instant opened, Route route = {});
  void start() { stream_->set_handler(this); }

  // ClientLink
  std::string peer() const override { return env::to_string(stream_->peer()); }
  using ClientLink::send;
  void send(Bytes frame) override;
  void send_pieces(std::span<Bytes> frame) override;
  size_t frame_bytes_max() const override { return frame_bytes_max_; }
  bool lacks_memory_for(size_t bytes) const override;
  void finish() override;
  void fail(std::string_view reason) override;

  uint64_t number() const { return number_; }
  const env::Address& address() const { return stream_->peer(); }
  const std::string& host_name() const { return stream_->peer().host; }
  std::string certified_subject() const { return stream_->certified_subject(); }
  Instant opened() const { return opened_; }
  bool closed() const { return closed_; }
  // Its Hello came and is being answered, or was.
  bool greeted() const { return greeted_; }
  // Why it is closed; empty: we had nothing more to say to it.
  const std::string& why_closed() const { return why_closed_; }
  // And could be read on its way.
  bool greeted_in_plain() const { return plain_; }
  SessionId session() const { return session_; }
  void welcome(SessionId session) { session_ = claimed_ = session; }
  // The session that it has, or is coming back to.
  SessionId claimed() const { return claimed_; }
  void claim(SessionId session) { claimed_ = session; }
  // Counts the changes of mastership up to the moment at which its Hello was answered.
  uint64_t term() const { return term_; }
  void set_term(uint64_t term) { term_ = term; }
  Route route() const { return route_; }
  // These two repeat what the client said in its Hello.
  bool learns_members() const { return learns_members_; }
  bool chose_lease() const { return chose_lease_; }
  // The version of the member list that the client has.
  uint32_t members_version() const { return members_version_; }
  void set_members_version(uint32_t version) { members_version_ = version; }
  // It is a proxy's: `taker` gets all further messages, and the server looks after what is unsent.
  void relay_to(FrameTaker* taker);
  // It is forwarded to the master, and `taker` gets all further messages.
  void forward_to(FrameTaker* taker) { taker_ = taker; }
  // Stops reading while the taker is behind.
  void hold_back(bool is_held_back);
  size_t unsent_bytes() const { return stream_->unsent_bytes(); }

 private:
  size_t held_bytes() const override { return frames_.pending_bytes(); }
  std::optional<size_t> expected_bytes() const override {
    return taker_ != nullptr ? std::nullopt : std::optional(held_bytes());
  }
  size_t queued_bytes() const override { return 0; }
  void on_data(BytesView bytes) override;
  void on_closed(const Error& reason) override;
  void close(std::string_view reason);
  bool on_frame(BytesView frame, Budget& budget);
  env::Progress go_on_reading(Budget& budget);
  void on_fault(const FrameFault& fault, bool speaks_tls);

  ConnectionHost* host_;
  env::Executor& executor_;
  env::ClientBuffers& buffers_;
  env::Reservation relayed_memory_{executor_.memory(), env::Use::connections};
  const uint64_t number_;
  std::unique_ptr<env::Stream> stream_;
  env::ClientStream* tracked_ = nullptr;  // the same stream; null for a client of a proxy, which has no buffers here
  const size_t unsent_bytes_max_;
  const Instant opened_;
  const Route route_;
  FrameTaker* taker_ = nullptr;
  FrameReader frames_{wire::kClientFrameBytesMax};
  size_t frame_bytes_max_ = wire::kUnaskedFrameBytesMax;
  SessionId session_;  // 0: none yet
  SessionId claimed_;
  uint32_t members_version_ = 0;
  bool learns_members_ = false;
  bool chose_lease_ = false;
  bool greeted_ = false;
  bool plain_ = false;
  bool finishing_ = false;  // nothing more is read
  bool closed_ = false;
  bool paused_ = false;
  bool held_back_ = false;
  std::string why_closed_;
  uint64_t term_ = 0;
  std::unique_ptr<env::Job> backlog_;  // handles the frames that did not fit into their turn; null: there are none
};

}  // namespace conclave::frontend::chubby
