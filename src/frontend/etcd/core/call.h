// One call of a client, whatever carries it. The connection and whatever works on it share it. Loop thread only.
//
//   C1  A call ends once: by finish(), or because its client has gone. Afterwards nothing is sent.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/time.h"
#include "state/keys/users.h"
#include "wire/etcd/codec.h"
#include "wire/etcd/methods.h"
#include "wire/etcd/status.h"

namespace conclave::frontend::etcd {

namespace api = wire::etcd;

// The connection of a call. None of these calls back, or destroys anything, before it returns.
class Carrier {
 public:
  virtual ~Carrier() = default;
  virtual void send(uint64_t call, Bytes message) = 0;
  virtual void finish(uint64_t call, const api::Status& status) = 0;
  // The client has not read what was sent before.
  virtual bool congested(uint64_t call) const = 0;
};

class Call {
 public:
  struct Start {
    uint64_t number = 0;  // on its connection
    api::Method method = api::Method::range;
    api::Format format = api::Format::protobuf;
    keys::Caller caller;
    std::string address;        // of the client
    bool needs_leader = false;  // the client wants its streams to end with "no leader", rather than resume them
    Instant began{0};
  };

  Call(Carrier& carrier, Start start) : carrier_(&carrier), start_(std::move(start)) {}

  const Start& start() const { return start_; }
  api::Method method() const { return start_.method; }
  const keys::Caller& caller() const { return start_.caller; }
  bool is_open() const { return carrier_ != nullptr; }
  bool congested() const { return carrier_ != nullptr && carrier_->congested(start_.number); }

  template <class Message>
  void send(const Message& message) {
    if (is_open()) carrier_->send(start_.number, api::encode(start_.format, message));
  }
  template <class Message>
  void reply(const Message& message) {
    send(message);
    finish(api::Status());
  }
  void finish(const api::Status& status) {
    if (is_open()) std::exchange(carrier_, nullptr)->finish(start_.number, status);
  }
  void finish(keys::Code code) { finish(api::status_of(code)); }
  void finish(api::Trouble trouble) { finish(api::status_of(trouble)); }
  // The client has gone.
  void abandon() { carrier_ = nullptr; }

  // Of a stream: its requests without a response, and whether more may come.
  size_t unanswered = 0;
  bool has_all_requests = false;

 private:
  Carrier* carrier_;
  const Start start_;
};

using CallPtr = std::shared_ptr<Call>;

}  // namespace conclave::frontend::etcd
