// One connection to a replica: frames and messages. Loop thread only.
//
// It may exist for one turn of the loop after the session has dropped it, since a stream must not be destroyed while it
// calls us.
#pragma once

#include <memory>
#include <string>

#include "base/codec/frame.h"
#include "client/chubby/options.h"
#include "client/chubby/session/convert.h"
#include "env/network.h"
#include "wire/chubby/long_directory.h"

namespace conclave::chubby {

class LinkUser {
 public:
  virtual void on_message(const wire::ServerMessage& message, const wire::LongDirectory& directory) = 0;
  // The connection is over; `broken_protocol`: through bytes that mean nothing.
  virtual void on_lost(const std::string& reason, bool broken_protocol) = 0;

 protected:
  ~LinkUser() = default;
};

class Link final : public env::StreamHandler {
 public:
  Link(LinkUser* user, std::unique_ptr<env::Stream> stream, Figures& figures)
      : user_(user), stream_(std::move(stream)), figures_(figures), frames_(wire::kServerFrameBytesMax) {}

  void start() { stream_->set_handler(this); }
  void send(const wire::ClientMessage& message) {
    Bytes frame;
    wire::put_frame(message, &frame);
    ++figures_.messages_sent;
    stream_->write(std::move(frame));
  }
  const env::Address& peer() const { return stream_->peer(); }
  bool has_tls_error() const { return stream_->has_tls_error(); }
  // Nothing is heard of it any more.
  void forget() { user_ = nullptr; }

  void on_data(BytesView bytes) override {
    if (user_ == nullptr) return;
    std::string violation;
    const auto read = frames_.feed(bytes, [&](BytesView frame) {
      wire::LongDirectory directory;
      const auto message = wire::decode_lazily(frame, &directory);
      if (!message) {
        violation = message.error().message;
      } else {
        user_->on_message(*message, directory);
      }
      return message.has_value() && user_ != nullptr;
    });
    if (user_ == nullptr) return;
    if (!read) violation = read.error().message();
    if (!violation.empty()) user_->on_lost(violation, true);
  }
  void on_closed(const Error& reason) override {
    if (user_ != nullptr) user_->on_lost(reason.message, false);
  }

 private:
  LinkUser* user_;
  std::unique_ptr<env::Stream> stream_;
  Figures& figures_;
  FrameReader frames_;
};

}  // namespace conclave::chubby
