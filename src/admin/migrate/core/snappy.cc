#include "admin/migrate/core/snappy.h"

#include <cstdint>

namespace conclave::migrate {
namespace {

// Little-endian numbers and bytes off the front of a block. After the end everything is zero or empty, and ok() is
// false.
class SnappyInput {
 public:
  explicit SnappyInput(BytesView rest) : rest_(rest) {}

  bool ok() const { return ok_; }
  bool empty() const { return rest_.empty(); }
  size_t number(size_t bytes) {
    const BytesView taken = take(bytes);
    size_t value = 0;
    for (size_t i = 0; i < taken.size(); ++i) value |= size_t{static_cast<uint8_t>(taken[i])} << 8 * i;
    return value;
  }
  size_t varint() {
    size_t value = 0;
    for (int shift = 0; shift < 35; shift += 7) {
      const size_t byte = number(1);
      value |= (byte & 0x7F) << shift;
      if (byte < 0x80) return value;
    }
    ok_ = false;
    return 0;
  }
  BytesView take(size_t bytes) {
    if (bytes > rest_.size()) {
      ok_ = false;
      rest_ = {};
      return {};
    }
    const BytesView taken = rest_.substr(0, bytes);
    rest_.remove_prefix(bytes);
    return taken;
  }

 private:
  BytesView rest_;
  bool ok_ = true;
};

}  // namespace

std::optional<Bytes> unpack_snappy(BytesView block, size_t bytes_max) {
  SnappyInput in(block);
  const size_t size = in.varint();
  if (!in.ok() || size > bytes_max) return std::nullopt;
  Bytes out;
  while (in.ok() && !in.empty()) {
    const size_t tag = in.number(1);
    const size_t upper = tag >> 2;
    size_t length = upper + 1;
    size_t offset = 0;
    switch (tag & 3) {
      case 0:  // bytes as they are; beyond 60 their number follows
        if (upper >= 60) length = in.number(upper - 59) + 1;
        if (length > size - out.size()) return std::nullopt;
        out.append(in.take(length));
        continue;
      case 1:
        length = (upper & 7) + 4;
        offset = tag >> 5 << 8 | in.number(1);
        break;
      case 2:
        offset = in.number(2);
        break;
      default:
        offset = in.number(4);
    }
    if (offset == 0 || offset > out.size() || length > size - out.size()) return std::nullopt;
    for (; length > 0; --length) out.push_back(out[out.size() - offset]);  // it may repeat what it has just written
  }
  if (!in.ok() || out.size() != size) return std::nullopt;
  return out;
}

}  // namespace conclave::migrate
