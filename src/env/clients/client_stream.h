// A client's connection, with its buffers in the memory account. ClientBuffers::track() makes one. Loop thread only.
#pragma once

#include <list>
#include <memory>
#include <optional>

#include "base/alive.h"
#include "base/time.h"
#include "base/work/prefetch.h"
#include "env/network.h"

namespace conclave::env {

class ClientBuffers;

// What the front end holds for a connection, outside of its stream.
class ClientHoldings {
 public:
  virtual ~ClientHoldings() = default;
  // Input that has not become requests yet.
  virtual size_t held_bytes() const = 0;
  // The announced size of the request in progress. Nothing: it comes from a relay or a proxy, which has all of it, and
  // whose connection also carries the keep-alives of others.
  virtual std::optional<size_t> expected_bytes() const = 0;
  // Responses that are not in the stream yet.
  virtual size_t queued_bytes() const = 0;
};

// If the client is disconnected for the memory that it holds, the handler gets on_closed() with ErrorKind::limit.
class ClientStream final : public Stream, private StreamHandler {
 public:
  ClientStream(ClientBuffers& buffers, std::unique_ptr<Stream> inner, const ClientHoldings& holdings);
  ~ClientStream() override;

  // Counts its buffers again. That happens by itself after on_data() and write(), so call it only if the holdings have
  // grown at another time.
  void recount();
  // True: a response of this size must wait. A client that keeps up gets short ones however many others do not.
  bool lacks_memory_for(size_t bytes) const;
  // It is not read, because of the requests of others. No timeout may blame the client for this time.
  bool waits_for_memory() const { return ticket_ != 0; }
  // As in OffloadedStream. With other streams it does nothing.
  void prefetch_before_input(BytesView memory);
  void prefetch_for_write() const { prefetch({reinterpret_cast<const char*>(inner_.get()), kCacheLineBytes}); }

  void set_handler(StreamHandler* handler) override;
  void write(Bytes bytes) override;
  size_t unsent_bytes() const override { return inner_->unsent_bytes(); }
  void pause_reading() override { set_paused(true, ticket_); }
  void resume_reading() override { set_paused(false, ticket_); }
  void end_data() override { inner_->end_data(); }
  void close_after_writes() override { inner_->close_after_writes(); }
  void keep() override { inner_->keep(); }
  bool encrypted() const override { return inner_->encrypted(); }
  const Address& peer() const override { return inner_->peer(); }
  std::string certified_subject() const override { return inner_->certified_subject(); }

 private:
  friend class ClientBuffers;
  friend class Intake;

  void on_data(BytesView bytes) override;
  bool wants_little() const override;
  bool on_data_end() override { return !is_closed_ && handler_->on_data_end(); }
  void on_closed(const Error& reason) override;

  void set_paused(bool by_handler, uint64_t ticket);
  // `read` bytes have come since the last time.
  void update(size_t read);
  void leave();

  ClientBuffers& buffers_;
  const std::unique_ptr<Stream> inner_;
  const ClientHoldings& holdings_;
  StreamHandler* handler_ = nullptr;
  bool is_paused_ = false;  // by the handler
  bool is_closed_ = false;
  // As last counted.
  size_t held_ = 0;
  size_t unsent_ = 0;
  int64_t written_ = 0;
  int64_t taken_ = 0;         // by the client, of what was written
  Instant last_progress_{0};  // when it last read or sent more, or had nothing to read or send
  std::optional<std::list<ClientStream*>::iterator> place_;  // among those that hold memory
  // The state of Intake.
  uint64_t ticket_ = 0;  // its place in the queue; 0: it does not wait
  uint8_t queue_ = 0;
  bool is_admitted_ = false;
  Instant since_{0};  // it has waited, or has been admitted
  Instant last_read_{0};
  Alive alive_;
};

}  // namespace conclave::env
