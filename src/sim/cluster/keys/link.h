// A client's connection to the etcd v3 API of one replica after the other. It speaks what `conclave etcd grpc` does:
// relay frames with protobuf. Loop thread of its host only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/alive.h"
#include "base/codec/frame.h"
#include "env/world.h"
#include "wire/etcd/codec.h"
#include "wire/etcd/methods.h"
#include "wire/etcd/relay.h"

namespace conclave::sim::etcd {

namespace api = wire::etcd;

class Link final : env::StreamHandler {
 public:
  struct Handlers {
    std::function<void(BytesView)> on_message;
    std::function<void(const api::Status&)> on_status;
  };

  // Begins to connect. `on_connected`: each time; the calls of the connection before have ended without a status.
  // `may_be_old`: some connections act as a relay of release 0.1.0, for which a replica assembles whole responses.
  Link(const env::World& env, std::vector<env::Address> servers, size_t first, bool may_be_old,
       std::function<void()> on_connected);

  bool is_connected() const { return stream_ != nullptr; }
  // Closes the connection, and goes to the next replica.
  void move_on();
  // For good.
  void close();
  void set_reading(bool reads);

  // REQUIRES of these: is_connected().
  uint64_t begin(api::Method method, Handlers handlers);
  template <class Message>
  void send(uint64_t call, const Message& message) {
    const Bytes bytes = api::encode(api::Format::protobuf, message);
    write({.kind = api::RelayFrame::Kind::message, .call = call, .bytes = bytes});
  }
  void write(const api::RelayFrame& frame);

  std::string token;  // for the calls that begin from now on

 private:
  void connect();
  void on_data(BytesView bytes) override;
  void on_closed(const Error& /*reason*/) override { move_on(); }
  void take(const api::RelayFrame& frame);

  const env::World env_;
  const std::vector<env::Address> servers_;
  size_t server_;
  const bool may_be_old_;
  const std::function<void()> on_connected_;
  std::unique_ptr<env::Stream> stream_;
  FrameReader frames_{SIZE_MAX};
  std::map<uint64_t, Handlers> calls_;
  std::map<uint64_t, Bytes> parts_;  // of messages that are not complete, by call
  uint64_t last_call_ = 0;
  bool is_closed_ = false;
  Alive alive_;
};

}  // namespace conclave::sim::etcd
