// env::Stream on a connected TCP socket.
//
// Reading: one recv into the loop's shared buffer per turn (more if it came back full), handed to the handler as a
// view, so that an idle connection owns no buffer. Small messages of many sockets are read, and sent, in one call.
// Writing: small writes of a turn are joined, large ones are kept as they are, and all leave in one sendmsg at the end
// of the turn; what the socket does not take waits for EPOLLOUT. Closing: a stream that closes first sends its queue,
// then its FIN, and reads on until the peer's FIN, so that a reset does not destroy the last bytes. It gives up when
// nothing was transferred for kLinger. The peer's FIN may come first: it ends the peer's data, but the peer may still
// read.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "env/network.h"
#include "os/loop.h"
#include "os/network/newcomers.h"
#include "os/network/socket.h"

namespace conclave::os {

class SendObserver {
 public:
  // unsent_bytes() has fallen. The observer must not change the stream during this call.
  virtual void on_bytes_sent() = 0;

 protected:
  ~SendObserver() = default;
};

Error closed_by_peer();

class TcpStream final : public env::Stream, private Watcher, private Flusher, private Newcomer {
 public:
  static constexpr Duration kLinger = Duration::seconds(5);

  TcpStream(Loop& loop, Fd fd, env::Address peer);
  ~TcpStream() override;

  // It is one of them until keep().
  void enter(std::shared_ptr<Newcomers> newcomers);
  void observe_sending(SendObserver* observer) { send_observer_ = observer; }
  // These read or send without waiting for the loop. Unlike all other functions, they may call the handler.
  void read_now();
  void flush() override;

  void set_handler(env::StreamHandler* handler) override;
  void write(Bytes bytes) override;
  size_t unsent_bytes() const override { return unsent_; }
  void pause_reading() override;
  void resume_reading() override;
  void end_data() override;
  void close_after_writes() override;
  void keep() override;
  void set_priority(env::Priority priority) override;
  const env::Address& peer() const override { return peer_; }

 private:
  enum class State : uint8_t { open, closing, closed };

  void on_ready(uint32_t events) override;
  int receives_from(uint32_t events) const override;
  void on_received(ssize_t n, const char* bytes) override;
  void keep_received(BytesView bytes) override;
  bool may_wait() const override { return priority_ == env::Priority::client; }
  bool describe(Sending* sending) override;
  void on_sent(const Sending& sending, ssize_t n) override;
  void read_some();
  bool took_in(ssize_t n, const char* bytes, size_t room);
  void send_queued();
  size_t gather(std::span<iovec> parts, msghdr* message);
  bool sent(ssize_t n, size_t wanted);
  void finish_sending();
  void pop_front();
  void make_room() override;
  void update_watch();
  bool reads() const;
  void on_fin();
  void linger();
  void retry_later();
  void broke(Error reason);
  void close(const Error& reason);
  bool queue_empty() const { return unsent_ == 0; }

  Loop& loop_;
  Fd fd_;
  env::Address peer_;
  env::StreamHandler* handler_ = nullptr;
  SendObserver* send_observer_ = nullptr;
  State state_ = State::open;
  env::Priority priority_ = env::Priority::normal;
  bool paused_ = false;
  bool blocked_ = false;     // the socket is full; EPOLLOUT tells when it is not
  bool data_ended_ = false;  // by us: a FIN follows what is queued
  bool fin_sent_ = false;
  bool fin_received_ = false;
  bool receives_little_ = false;     // as far as the last time tells
  std::optional<uint32_t> watched_;  // epoll events, if watched
  std::optional<Error> lost_;        // why it closed, if there was no handler to tell
  Bytes kept_;                       // It was received, and comes before what is in the socket.
  NewcomerEntry newcomer_;
  bool retries_ = false;
  env::TimerId linger_ = 0;
  size_t unsent_before_ = 0;  // when linger_ was set
  std::vector<Bytes> queue_;  // from head_ on: an idle connection owns nothing here either
  size_t head_ = 0;
  size_t front_sent_ = 0;  // bytes of queue_[head_] that are sent
  size_t unsent_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace conclave::os
