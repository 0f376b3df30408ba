#include "sim/group/program.h"

#include "base/checksum.h"
#include "base/codec/codec.h"

namespace conclave::sim::group {

using conclave::group::Delivered;

uint64_t digest_of(const Delivered& message) {
  return xxh3_64(message.item.content.view(),
                 message.sender.value ^ message.item.number << 2 ^ static_cast<uint64_t>(message.item.order));
}

void Program::deliver(const Delivered& message) {
  const uint64_t digest = digest_of(message);
  all_ += digest;
  if (!is_ordered(message.item.order)) return;
  values_[static_cast<uint8_t>(digest % 8)] = digest;
  in_order_ = in_order_ * 0x9E3779B97F4A7C15 + digest;
}

Bytes Program::save() const {
  Bytes bytes;
  Encoder encoder(&bytes);
  encoder.fixed(in_order_);
  encoder.fixed(all_);
  for (const auto& [key, value] : values_) {
    encoder.u8(key);
    encoder.fixed(value);
  }
  return bytes;
}

void Program::load(BytesView bytes) {
  Decoder decoder(bytes);
  in_order_ = decoder.fixed<uint64_t>();
  all_ = decoder.fixed<uint64_t>();
  values_.clear();
  while (!decoder.done()) {
    const uint8_t key = decoder.u8();
    values_[key] = decoder.fixed<uint64_t>();
  }
}

uint64_t Program::digest() const {
  return xxh3_64(save());
}

}  // namespace conclave::sim::group
