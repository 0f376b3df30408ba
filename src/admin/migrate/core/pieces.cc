#include "admin/migrate/core/pieces.h"

#include <utility>

#include "admin/migrate/core/snappy.h"
#include "wire/apache/records.h"

namespace conclave::migrate {
namespace {

using wire::apache::Compression;

constexpr size_t kPieceBytes = 1 << 20;
constexpr int kGzip = 16 + MAX_WBITS;  // of inflateInit2: the format of gzip, with its checksum

// What snappy-java writes: this and two versions, then blocks with their length first.
constexpr BytesView kSnappyMagic("\x82SNAPPY\0", 8);
constexpr size_t kSnappyHeaderBytes = 16;
constexpr size_t kSnappyBlockBytesMax = size_t{64} << 20;

std::unexpected<Error> end_too_early() {
  return fail(ErrorKind::corrupt, "the compressed data is truncated");
}
std::unexpected<Error> damaged() {
  return fail(ErrorKind::corrupt, "the compressed data is damaged");
}

}  // namespace

Result<Pieces> Pieces::open(env::Files& files, const std::string& name, Compression compression,
                            std::function<void(size_t bytes)> on_read) {
  auto file = files.open(name, env::Files::Open::read_only);
  if (!file) return std::unexpected(file.error());
  Pieces pieces;
  pieces.file_ = *std::move(file);
  pieces.on_read_ = std::move(on_read);
  pieces.compression_ = compression;
  if (compression == Compression::gzip) {
    auto stream = std::make_unique<z_stream>();
    if (inflateInit2(stream.get(), kGzip) != Z_OK)
      return fail(ErrorKind::limit, "not enough memory to decompress the file");
    pieces.stream_.reset(stream.release());
  }
  return pieces;
}

Result<Bytes> Pieces::next() {
  switch (compression_) {
    case Compression::gzip:
      return unpack_gzip();
    case Compression::snappy:
      return unpack_snappy_blocks();
    case Compression::none:
      break;
  }
  return read();
}

Result<Bytes> Pieces::read() {
  auto bytes = file_->read_at(offset_, kPieceBytes);
  if (!bytes) return bytes;
  offset_ += bytes->size();
  if (on_read_) on_read_(bytes->size());
  return bytes;
}

Result<Bytes> Pieces::unpack_gzip() {
  Bytes out(kPieceBytes, '\0');
  stream_->next_out = reinterpret_cast<Bytef*>(out.data());
  stream_->avail_out = static_cast<uInt>(out.size());
  while (!ended_ && stream_->avail_out > 0) {
    if (stream_->avail_in == 0) {
      auto bytes = read();
      if (!bytes) return bytes;
      if (bytes->empty()) return end_too_early();
      packed_ = *std::move(bytes);
      stream_->next_in = reinterpret_cast<Bytef*>(packed_.data());
      stream_->avail_in = static_cast<uInt>(packed_.size());
    }
    const int code = inflate(stream_.get(), Z_NO_FLUSH);
    if (code != Z_OK && code != Z_STREAM_END) return damaged();
    ended_ = code == Z_STREAM_END;
  }
  out.resize(out.size() - stream_->avail_out);
  return out;
}

Result<Bytes> Pieces::unpack_snappy_blocks() {
  Bytes out;
  for (;;) {
    // Whole blocks of what was read.
    BytesView rest = packed_;
    if (!begun_ && rest.size() >= kSnappyHeaderBytes) {
      if (!rest.starts_with(kSnappyMagic)) return damaged();
      rest.remove_prefix(kSnappyHeaderBytes);
      begun_ = true;
    }
    while (begun_ && rest.size() >= sizeof(int32_t)) {
      const auto length = wire::apache::Reader(rest).get<int32_t>();
      if (length < 0 || static_cast<size_t>(length) > kSnappyBlockBytesMax) return damaged();
      const size_t size = sizeof(int32_t) + static_cast<size_t>(length);
      if (rest.size() < size) break;
      const auto block = unpack_snappy(rest.substr(sizeof(int32_t), static_cast<size_t>(length)), kSnappyBlockBytesMax);
      if (!block) return damaged();
      out += *block;
      rest.remove_prefix(size);
    }
    packed_.erase(0, packed_.size() - rest.size());
    if (!out.empty()) return out;
    const auto more = read();
    if (!more) return more;
    if (more->empty() && (!begun_ || !packed_.empty())) return end_too_early();
    if (more->empty()) return out;
    packed_ += *more;
  }
}

}  // namespace conclave::migrate
