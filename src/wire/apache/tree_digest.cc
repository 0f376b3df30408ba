#include "wire/apache/tree_digest.h"

#include <tuple>
#include <zlib.h>

namespace conclave::wire::apache {
namespace {

// The same fields in the order of the digest.
struct DigestStat : NodeStat {
  static constexpr auto kFields =
      std::tuple(&NodeStat::czxid, &NodeStat::mzxid, &NodeStat::pzxid, &NodeStat::ctime_ms, &NodeStat::mtime_ms,
                 &NodeStat::version, &NodeStat::cversion, &NodeStat::aversion, &NodeStat::owner);
};

uLong add(uLong crc, BytesView bytes) {
  if (bytes.empty()) return crc;  // zlib restarts the checksum when it gets a null pointer.
  return crc32_z(crc, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size());
}

}  // namespace

uint64_t node_digest(BytesView path, BytesView data, const NodeStat& stat) {
  if (path.starts_with("/zookeeper/")) return 0;
  Bytes numbers;
  Writer(&numbers).put(DigestStat{stat});
  return add(add(add(0, path == "/" ? BytesView() : path), data), numbers);
}

Bytes ascii_path(BytesView path) {
  Bytes out;
  for (const char c : path) {
    const auto byte = static_cast<uint8_t>(c);
    if (byte < 0x80) {
      out += c;
    } else if (byte >= 0xC0) {  // the first byte of a character
      out += '?';
    }
  }
  return out;
}

}  // namespace conclave::wire::apache
