// A client's connection. Its first bytes tell the protocol. Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "frontend/etcd/connections/intake.h"
#include "frontend/etcd/connections/protocol.h"

namespace conclave::frontend::etcd {

class Connection final : env::StreamHandler {
 public:
  // `closed` is to destroy it.
  Connection(Calls& calls, Intake& intake, std::unique_ptr<env::Stream> stream, std::function<void()> closed);
  ~Connection() override { intake_.forget(sender_); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // False: it is to be dropped.
  bool on_tick(Instant now);
  // Ends its calls with this status, sends what is queued, and closes.
  void end(const api::Status& status);
  // What it takes of memory, for requests in part and for answers that the client has not read.
  size_t buffered_bytes() const;
  // The last tick at which the client had read or sent more of that, or had nothing to read or send.
  Instant last_progress() const { return last_progress_; }
  const std::string& address() const { return address_; }

 private:
  void on_data(BytesView bytes) override;
  bool wants_little() const override { return intake_.holds_back(sender_); }
  bool on_data_end() override { return protocol_ != nullptr && protocol_->on_data_end(); }
  void on_closed(const Error& /*reason*/) override { std::exchange(closed_, nullptr)(); }

  // Takes the line of a proxy off the front of `*in`. False: more has to come, or the connection is closing.
  bool take_proxy_line(BytesView* in);
  void pass_on(BytesView bytes);
  void refuse_http2();
  void close();

  Calls& calls_;
  Intake& intake_;
  const std::unique_ptr<env::Stream> stream_;
  std::function<void()> closed_;
  const Instant began_;
  Intake::Sender sender_;
  Instant last_progress_ = began_;
  int64_t bytes_taken_ = 0;  // at the last tick
  bool has_sent_ = false;    // since then
  std::string address_;
  Bytes first_bytes_;
  bool is_closing_ = false;
  std::unique_ptr<Protocol> protocol_;
};

}  // namespace conclave::frontend::etcd
