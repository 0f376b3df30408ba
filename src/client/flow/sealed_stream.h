// The connection between two processes of a flow: frames that only those can read and send who know the key in the
// record. docs/internals/formats/flow.md describes every byte. Loop thread only.
//
// Both sides begin with a greeting, drawn at random. Each frame is sealed together with both greetings, with its
// direction and its number. So one that was taken from somewhere else, left out or repeated is refused, and the
// connection closes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/alive.h"
#include "base/bytes.h"
#include "base/codec/frame.h"
#include "env/network.h"
#include "flow/message.h"
#include "wire/seal/cipher.h"

namespace conclave::flow {

class SealedStream final : env::StreamHandler {
 public:
  static constexpr size_t kGreetingBytes = 16;

  // None of these may destroy the stream.
  class Owner {
   public:
    virtual ~Owner() = default;
    // send() may be called from now on.
    virtual void on_open(SealedStream& stream) = 0;
    // False: nothing more until resume().
    virtual bool on_message(SealedStream& stream, PeerMessage message) = 0;
    // The last call.
    virtual void on_closed(SealedStream& stream, const Error& reason) = 0;
  };
  // What all streams with one key share. It is there until they are closed.
  struct Sealing {
    wire::seal::Cipher cipher;
    wire::seal::Nonces nonces;
  };

  // `greeting`: kGreetingBytes at random.
  SealedStream(Owner& owner, Sealing& sealing, std::unique_ptr<env::Stream> stream, bool is_dialled, Bytes greeting);

  void send(const PeerMessage& message);
  void resume();
  // Nothing is read or sent any more, and on_closed() not called.
  void close() { is_closed_ = true; }
  const env::Address& peer() const { return stream_->peer(); }

  Name name;    // of the process at the other end, once that is known
  Alive alive;  // for answers that are for this stream

 private:
  void on_data(BytesView bytes) override;
  void on_closed(const Error& reason) override;
  bool take(BytesView frame);
  Bytes context(bool from_dialler, uint64_t number) const;
  void refuse(std::string why);

  Owner& owner_;
  Sealing& sealing_;
  const bool is_dialled_;
  const Bytes greeting_;
  Bytes greeted_;  // by the other side
  uint64_t sent_ = 0;
  uint64_t received_ = 0;
  FrameReader reader_;
  std::unique_ptr<env::Stream> stream_;
  bool is_closed_ = false;
};

}  // namespace conclave::flow
