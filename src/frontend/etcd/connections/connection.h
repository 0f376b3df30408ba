// A client's connection. Its first bytes tell the protocol. Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "frontend/etcd/connections/protocol.h"

namespace conclave::frontend::etcd {

class Connection final : env::StreamHandler, env::ClientHoldings {
 public:
  // `closed` is to destroy it.
  Connection(Calls& calls, std::unique_ptr<env::Stream> stream, std::function<void()> closed);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // False: it is to be dropped.
  bool on_tick(Instant now);
  // `visit` may end the call.
  void visit_calls(const std::function<void(Call&)>& visit) {
    if (protocol_ != nullptr) protocol_->visit_calls(visit);
  }
  // Ends its calls with this status, sends what is queued, and closes.
  void end(const api::Status& status);

 private:
  void on_data(BytesView bytes) override;
  bool on_data_end() override { return protocol_ != nullptr && protocol_->on_data_end(); }
  void on_closed(const Error& /*reason*/) override { std::exchange(closed_, nullptr)(); }

  size_t held_bytes() const override { return protocol_ == nullptr ? 0 : protocol_->held_bytes(); }
  std::optional<size_t> expected_bytes() const override { return protocol_->expected_bytes(); }
  size_t queued_bytes() const override { return protocol_ == nullptr ? 0 : protocol_->queued_bytes(); }
  // Takes the line of a proxy off the front of `*in`. False: more has to come, or the connection is closing.
  bool take_proxy_line(BytesView* in);
  void close();

  Calls& calls_;
  const std::unique_ptr<env::ClientStream> stream_;
  std::function<void()> closed_;
  const Instant began_;
  std::string address_;
  bool is_proxied_ = false;
  Bytes first_bytes_;
  bool is_closing_ = false;
  std::unique_ptr<Protocol> protocol_;
};

}  // namespace conclave::frontend::etcd
