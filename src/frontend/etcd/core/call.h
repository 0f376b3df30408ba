// One call of a client, whatever carries it. The connection and whatever works on it share it. Loop thread only.
//
//   C1  A call ends once: by finish(), or because its client has gone. Afterwards nothing is sent.
//   C2  No other message comes between the parts of a message, or between the fragments of a revision.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "frontend/etcd/core/call_metrics.h"
#include "security/tenants/tenant.h"
#include "state/keys/users.h"
#include "wire/etcd/codec.h"
#include "wire/etcd/methods.h"
#include "wire/etcd/status.h"

namespace conclave::frontend::etcd {

namespace api = wire::etcd;

// Some consecutive bytes of a message.
struct Part {
  Bytes bytes;
  bool is_first = true;
  size_t left = 0;  // the bytes that follow in later parts
};

// The connection of a call. None of these calls back, or destroys anything, before it returns.
class Carrier {
 public:
  virtual ~Carrier() = default;
  virtual void send(uint64_t call, Part part) = 0;
  virtual void finish(uint64_t call, const api::Status& status) = 0;
  // Sends the last message, and finishes with success.
  virtual void reply(uint64_t call, Bytes message) {
    send(call, {std::move(message)});
    finish(call, {});
  }
  // The client has not read what was sent before, or there is no memory for so many more bytes.
  virtual bool congested(uint64_t call, size_t bytes) const = 0;
  virtual size_t message_bytes_max() const = 0;

  size_t deferred_bytes = 0;  // of its calls, which keep this up to date
};

class Call {
 public:
  struct Start {
    uint64_t number = 0;  // on its connection
    api::Method method = api::Method::range;
    api::Format format = api::Format::protobuf;
    keys::Caller caller;
    std::string address;        // of the client
    bool needs_leader = false;  // the client wants "no leader" while the replica does not serve, even on a stream
    Instant began{0};
    api::RequestSizes sizes = {};
    bool is_certified = false;                    // a client certificate has named the caller
    bool is_internal = false;                     // this replica makes it on behalf of another call
    tenants::Tenant* tenant_of_events = nullptr;  // for an internal watch
    bool is_import = false;                       // `conclave etcd import` makes it
  };

  // `metrics` must exist for as long as the call is open.
  Call(Carrier& carrier, Start start, CallMetrics& metrics)
      : carrier_(&carrier), start_(std::move(start)), metrics_(metrics) {
    if (!start_.is_internal) metrics_.on_started(start_.method);
  }

  const Start& start() const { return start_; }
  api::Method method() const { return start_.method; }
  const keys::Caller& caller() const { return start_.caller; }
  bool is_open() const { return carrier_ != nullptr; }
  const Carrier* carrier() const { return carrier_; }
  // The client must read before another part is sent.
  bool is_blocked(size_t bytes = SIZE_MAX) const { return is_open() && carrier_->congested(start_.number, bytes); }
  // Likewise for another message.
  bool congested(size_t bytes) const { return deferred_bytes_ > kDeferredBytesMax || is_blocked(bytes); }
  // REQUIRES of both: the call is open.
  size_t message_bytes_max() const { return carrier_->message_bytes_max(); }
  void send_part(Part part) {
    count_sent(part.bytes.size());
    carrier_->send(start_.number, std::move(part));
  }
  // Between these two, send() only queues its messages (C2).
  void defer_messages() { defers_ = true; }
  void send_deferred() {
    for (Bytes& message : take_deferred()) send_part({std::move(message)});
  }

  template <class Message>
  void send(const Message& message) {
    if (is_open()) send_encoded(api::encode(start_.format, message));
  }
  // REQUIRES: the call is open.
  void send_encoded(Bytes message) {
    if (!defers_) return send_part({std::move(message)});
    const size_t bytes = sizeof(Bytes) + deferred_.emplace_back(std::move(message)).size();
    deferred_bytes_ += bytes;
    carrier_->deferred_bytes += bytes;
  }
  template <class Message>
  void reply(const Message& message) {
    if (is_open()) reply_encoded(api::encode(start_.format, message));
  }
  // REQUIRES: the call is open, and does not defer its messages.
  void reply_encoded(Bytes message) {
    count_sent(message.size());
    count_end(api::StatusCode::ok);
    std::exchange(carrier_, nullptr)->reply(start_.number, std::move(message));
  }
  void finish(const api::Status& status) {
    // A client without a token cannot get a better one, so its user does not exist.
    if (start_.is_certified && status.code == api::StatusCode::unauthenticated)
      return finish(keys::Code::permission_denied);
    if (defers_) take_deferred();
    count_end(status.code);
    if (is_open()) std::exchange(carrier_, nullptr)->finish(start_.number, status);
  }
  void finish(keys::Code code) { finish(api::status_of(code)); }
  void finish(api::Trouble trouble) { finish(api::status_of(trouble)); }
  // The client has gone, or the HTTP/2 layer has answered it with `code`.
  void abandon(api::StatusCode code = kCanceled) {
    take_deferred();
    count_end(code);
    carrier_ = nullptr;
  }
  // The call asks the master for a change. It counts as a pending proposal until it ends.
  void count_as_proposal() {
    if (is_open() && !std::exchange(is_proposal_, true)) ++metrics_.proposals_pending;
  }

  // Of a stream: its requests without a response, and whether more may come.
  size_t unanswered = 0;
  bool has_all_requests = false;
  // Only a long answer remains to be sent, which may take longer than the request timeout.
  bool has_outcome = false;
  // Its user was admitted while authentication was enabled, or has a certificate.
  bool was_logged_in = false;
  tenants::Tenant* tenant = nullptr;  // for which its responses count

 private:
  static constexpr size_t kDeferredBytesMax = 64 << 10;

  void count_sent(size_t bytes) {
    if (tenant != nullptr) tenant->count_sent(bytes, start_.began);
    if (!start_.is_internal) metrics_.sent_bytes += bytes;
  }
  void count_end(api::StatusCode code) {
    if (!is_open()) return;
    if (is_proposal_) metrics_.on_proposal_ended(code);
    if (!start_.is_internal) metrics_.handled.record(start_.method, code, metrics_.clock.now() - start_.began);
  }

  std::vector<Bytes> take_deferred() {
    if (is_open()) carrier_->deferred_bytes -= std::exchange(deferred_bytes_, 0);
    defers_ = false;
    return std::exchange(deferred_, {});
  }

  Carrier* carrier_;
  const Start start_;
  CallMetrics& metrics_;
  bool is_proposal_ = false;
  bool defers_ = false;
  std::vector<Bytes> deferred_;
  size_t deferred_bytes_ = 0;
};

using CallPtr = std::shared_ptr<Call>;

}  // namespace conclave::frontend::etcd
