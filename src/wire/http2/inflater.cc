#include "wire/http2/inflater.h"

#include <array>
#include <fmt/format.h>
#include <memory>
#include <new>
#include <zlib.h>

namespace conclave::http2 {

std::expected<Bytes, wire::etcd::Status> Inflater::decompress(BytesView message, size_t bytes_max) {
  using wire::etcd::Status;
  using wire::etcd::StatusCode;
  if (produced_ >= kBytesPerRead) return std::unexpected(status_of(wire::etcd::Trouble::too_many_requests));
  constexpr int kGzipFormat = 16 + MAX_WBITS;
  z_stream stream{};
  if (inflateInit2(&stream, kGzipFormat) != Z_OK) throw std::bad_alloc();
  const std::unique_ptr<z_stream, decltype(&inflateEnd)> cleanup(&stream, &inflateEnd);
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(message.data()));
  stream.avail_in = static_cast<uInt>(message.size());

  Bytes out;
  std::array<char, 16 << 10> piece{};
  int code = Z_OK;
  while (code == Z_OK && out.size() <= bytes_max) {
    stream.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream.avail_out = static_cast<uInt>(piece.size());
    code = inflate(&stream, Z_NO_FLUSH);
    out.append(piece.data(), piece.size() - stream.avail_out);
  }
  produced_ += out.size();
  if (out.size() > bytes_max) {
    return std::unexpected(
        Status{StatusCode::resource_exhausted,
               fmt::format("conclave: the request exceeds {} bytes after decompression", bytes_max)});
  }
  if (code != Z_STREAM_END || stream.avail_in != 0) {
    return std::unexpected(Status{StatusCode::internal, "conclave: the compressed request is not valid gzip"});
  }
  return out;
}

}  // namespace conclave::http2
