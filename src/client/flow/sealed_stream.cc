#include "client/flow/sealed_stream.h"

#include <utility>

#include "base/codec/codec.h"
#include "wire/flow/messages.h"

namespace conclave::flow {

SealedStream::SealedStream(Owner& owner, Sealing& sealing, std::unique_ptr<env::Stream> stream, bool is_dialled,
                           Bytes greeting)
    : owner_(owner),
      sealing_(sealing),
      is_dialled_(is_dialled),
      greeting_(std::move(greeting)),
      reader_(wire::flow::kBytesMax + wire::seal::kAddedBytes),
      stream_(std::move(stream)) {
  stream_->write(greeting_);
  stream_->set_handler(this);
}

void SealedStream::send(const PeerMessage& message) {
  if (is_closed_) return;
  Bytes out;
  FrameWriter frame(&out);
  const size_t begin = out.size();
  out.append(wire::seal::kNonceBytes, '\0');
  wire::flow::encode(message, &out);
  sealing_.cipher.close(sealing_.nonces.next(), context(is_dialled_, ++sent_), &out, begin);
  frame.finish();
  stream_->write(std::move(out));
}

Bytes SealedStream::context(bool from_dialler, uint64_t number) const {
  Bytes out = is_dialled_ ? greeting_ + greeted_ : greeted_ + greeting_;
  Encoder encoder(&out);
  encoder.boolean(from_dialler);
  encoder.fixed(number);
  return out;
}

void SealedStream::on_data(BytesView bytes) {
  if (is_closed_) return;
  if (greeted_.size() < kGreetingBytes) {
    const size_t missing = kGreetingBytes - greeted_.size();
    greeted_.append(bytes.substr(0, missing));
    if (greeted_.size() < kGreetingBytes) return;
    bytes.remove_prefix(missing);
    owner_.on_open(*this);
  }
  if (is_closed_) return;
  if (auto fed = reader_.feed(bytes, [this](BytesView frame) { return take(frame); }); !fed) {
    refuse(fed.error().message());
  }
}

// False: nothing more for now.
bool SealedStream::take(BytesView frame) {
  if (is_closed_) return false;
  const auto text = sealing_.cipher.open(frame, context(!is_dialled_, ++received_));
  if (!text) {
    refuse("cannot decrypt a message: the peer does not have the key of the flow, or the data was changed in transit");
    return false;
  }
  auto message = wire::flow::decode(*text);
  if (!message) {
    refuse(message.error().message);
    return false;
  }
  if (owner_.on_message(*this, *std::move(message))) return true;
  if (!is_closed_) stream_->pause_reading();
  return false;
}

void SealedStream::resume() {
  if (is_closed_) return;
  stream_->resume_reading();
  if (auto fed = reader_.resume([this](BytesView frame) { return take(frame); }); !fed) refuse(fed.error().message());
}

void SealedStream::refuse(std::string why) {
  on_closed({.kind = ErrorKind::corrupt, .message = std::move(why)});
}

void SealedStream::on_closed(const Error& reason) {
  if (std::exchange(is_closed_, true)) return;
  owner_.on_closed(*this, reason);
}

}  // namespace conclave::flow
