#include "storage/snapshots/snapshot_reader.h"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <utility>
#include <zstd.h>

#include "base/checksum.h"
#include "storage/file_window.h"

namespace conclave::storage {
namespace {

class Reader {
 public:
  explicit Reader(FileWindow file) : file_(std::move(file)) {}

  static Result<Reader> open(env::Files& files, const std::string& path) {
    auto file = FileWindow::open(files, path, env::Files::Open::read_only);
    if (!file) return std::unexpected(file.error());
    return Reader(std::move(*file));
  }

  Result<SnapshotMeta> header() {
    const auto bytes = file_.read(0, kSnapshotHeaderSize);
    if (!bytes) return std::unexpected(bytes.error());
    auto meta = decode_snapshot_header(*bytes);
    if (!meta) return std::unexpected(Error{meta.error().kind, file_.path() + ": " + meta.error().message});
    if (!*meta) return corrupt(0, "no valid snapshot header");
    key_ = snapshot_key(*bytes);
    digest_ = key_;
    offset_ = kSnapshotHeaderSize;
    return **meta;
  }

  // The next chunk header; nullopt if the footer stands here.
  Result<std::optional<ChunkHeader>> next() {
    const auto bytes = file_.read(offset_, std::max(kChunkHeaderSize, kSnapshotFooterSize));
    if (!bytes) return std::unexpected(bytes.error());
    const auto chunk = decode_chunk_header(*bytes, key_);
    if (!chunk) {
      const auto footer = decode_snapshot_footer(*bytes, key_);
      if (!footer) return corrupt(offset_, "expected a snapshot chunk or footer, but found invalid data");
      if (auto ok = check(*footer); !ok) return std::unexpected(ok.error());
      return std::nullopt;
    }
    if (chunk->ordinal != chunks_) {
      return corrupt(offset_, fmt::format("found snapshot chunk {}, expected chunk {}", chunk->ordinal, chunks_));
    }
    digest_ = extend_digest(digest_, bytes->substr(0, kChunkHeaderSize));
    return chunk;
  }

  // Continues at the chunk that begins at `offset`, and returns its header.
  Result<ChunkHeader> seek(uint64_t offset) {
    offset_ = offset;
    const auto bytes = file_.read(offset_, kChunkHeaderSize);
    if (!bytes) return std::unexpected(bytes.error());
    const auto chunk = decode_chunk_header(*bytes, key_);
    if (!chunk) return corrupt(offset_, "expected a snapshot chunk, but found invalid data");
    return *chunk;
  }

  // Past the chunk whose header next() gave; where its stored bytes begin.
  uint64_t skip(const ChunkHeader& chunk) {
    ++chunks_;
    raw_bytes_ += chunk.raw_bytes;
    const uint64_t from = offset_ + kChunkHeaderSize;
    offset_ = from + chunk.stored_bytes;
    return from;
  }

  // The stored bytes of the chunk whose header next() gave, if they match their checksum. Valid until the next call.
  Result<BytesView> stored(const ChunkHeader& chunk) {
    const uint64_t at = offset_;
    const uint64_t from = skip(chunk);
    if (chunk.stored_bytes > file_.size() - std::min(file_.size(), from))
      return corrupt(at, "the snapshot file ends within a chunk");
    auto stored = file_.read(from, chunk.stored_bytes);
    if (!stored) return std::unexpected(stored.error());
    if (xxh3_64(*stored, key_) != chunk.checksum) return corrupt(at, "checksum mismatch in a snapshot chunk");
    return *stored;
  }

  // Its raw bytes. Valid until the next call.
  Result<BytesView> data(const ChunkHeader& chunk) {
    const uint64_t at = offset_;
    const auto stored = this->stored(chunk);
    if (!stored) return std::unexpected(stored.error());
    if (chunk.encoding == ChunkEncoding::plain) {
      if (chunk.stored_bytes != chunk.raw_bytes) return corrupt(at, "a snapshot chunk has inconsistent length fields");
      return *stored;
    }
    raw_.resize(static_cast<size_t>(chunk.raw_bytes));
    const size_t got = ZSTD_decompress(raw_.data(), raw_.size(), stored->data(), stored->size());
    if (ZSTD_isError(got) || got != raw_.size()) return corrupt(at, "a snapshot chunk cannot be decompressed");
    return BytesView(raw_);
  }

  bool cut() const { return offset_ > file_.size(); }
  uint64_t offset() const { return offset_; }
  SnapshotTotals totals(const SnapshotMeta& meta) const {
    return {.meta = meta, .chunks = chunks_, .raw_bytes = raw_bytes_, .file_bytes = file_.size(), .digest = digest_};
  }

 private:
  std::unexpected<Error> corrupt(uint64_t offset, std::string_view what) const {
    return fail(ErrorKind::corrupt, fmt::format("{}: offset {}: {}", file_.path(), offset, what));
  }

  Result<> check(const SnapshotFooter& footer) const {
    if (footer.chunks != chunks_ || footer.raw_bytes != raw_bytes_ || footer.digest != digest_) {
      return corrupt(offset_, "the snapshot footer does not match the chunks");
    }
    if (footer.file_bytes != file_.size() || offset_ + kSnapshotFooterSize != file_.size()) {
      return corrupt(offset_, fmt::format("the snapshot file has {} bytes, but its footer records a size of {} bytes",
                                          file_.size(), footer.file_bytes));
    }
    return {};
  }

  FileWindow file_;
  Bytes raw_;
  uint64_t key_ = 0;
  uint64_t offset_ = 0;
  uint64_t chunks_ = 0;
  uint64_t raw_bytes_ = 0;
  uint64_t digest_ = 0;
};

}  // namespace

Result<SnapshotMeta> read_snapshot_meta(env::Files& files, const std::string& path) {
  auto reader = Reader::open(files, path);
  if (!reader) return std::unexpected(reader.error());
  return reader->header();
}

Result<SnapshotTotals> read_snapshot(env::Files& files, const std::string& path, AtBadChunk at_bad_chunk,
                                     const std::function<Result<>(const SnapshotChunkSeen&)>& on_chunk) {
  auto reader = Reader::open(files, path);
  if (!reader) return std::unexpected(reader.error());
  const auto meta = reader->header();
  if (!meta) return std::unexpected(meta.error());
  std::optional<Error> first_bad;
  while (true) {
    const uint64_t at = reader->offset();
    const auto chunk = reader->next();
    if (!chunk) return std::unexpected(first_bad.value_or(chunk.error()));
    if (!*chunk) break;
    const auto data = reader->data(**chunk);
    if (!data) {
      if (data.error().kind != ErrorKind::corrupt || at_bad_chunk == AtBadChunk::stop || reader->cut()) {
        return std::unexpected(first_bad.value_or(data.error()));
      }
      if (!first_bad) first_bad = data.error();
    }
    auto ok = on_chunk({.ordinal = (*chunk)->ordinal,
                        .offset = at,
                        .stored_bytes = (*chunk)->stored_bytes,
                        .raw_bytes = (*chunk)->raw_bytes,
                        .compressed = (*chunk)->encoding == ChunkEncoding::zstd,
                        .lasting = (*chunk)->life == ChunkLife::lasting,
                        .checksum_ok = data.has_value(),
                        .data = data.value_or(BytesView())});
    if (!ok) return std::unexpected(ok.error());
  }
  if (first_bad) return std::unexpected(*first_bad);
  return reader->totals(*meta);
}

class StateChunks::Impl : public Reader {
 public:
  explicit Impl(Reader reader) : Reader(std::move(reader)) {}
};
StateChunks::StateChunks(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
StateChunks::StateChunks(StateChunks&&) noexcept = default;
StateChunks& StateChunks::operator=(StateChunks&&) noexcept = default;
StateChunks::~StateChunks() = default;

Result<StateChunks> StateChunks::open(env::Files& files, const std::string& path) {
  auto reader = Reader::open(files, path);
  if (!reader) return std::unexpected(reader.error());
  if (const auto meta = reader->header(); !meta) return std::unexpected(meta.error());
  return StateChunks(std::make_unique<Impl>(std::move(*reader)));
}

Result<std::optional<Bytes>> StateChunks::next() {
  const auto chunk = impl_->next();
  if (!chunk) return std::unexpected(chunk.error());
  if (!*chunk) return std::nullopt;
  const auto data = impl_->data(**chunk);
  if (!data) return std::unexpected(data.error());
  return Bytes(*data);
}

class LastingChunks::Impl : public Reader {
 public:
  explicit Impl(Reader reader) : Reader(std::move(reader)) {}
};
LastingChunks::LastingChunks(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
LastingChunks::LastingChunks(LastingChunks&&) noexcept = default;
LastingChunks& LastingChunks::operator=(LastingChunks&&) noexcept = default;
LastingChunks::~LastingChunks() = default;

Result<LastingChunks> LastingChunks::open(env::Files& files, const std::string& path) {
  auto reader = Reader::open(files, path);
  if (!reader) return std::unexpected(reader.error());
  const auto meta = reader->header();
  if (!meta) return std::unexpected(meta.error());
  if (!path.ends_with(snapshot_name(*meta)))
    return fail(ErrorKind::corrupt, path + ": the file holds another snapshot than its name says");
  return LastingChunks(std::make_unique<Impl>(std::move(*reader)));
}

Result<std::optional<LastingChunks::Chunk>> LastingChunks::next() {
  while (true) {
    const auto chunk = impl_->next();
    if (!chunk) return std::unexpected(chunk.error());
    if (!*chunk) return std::nullopt;
    if ((*chunk)->life != ChunkLife::lasting) {
      impl_->skip(**chunk);
      continue;
    }
    const auto stored = impl_->stored(**chunk);
    if (!stored) return std::unexpected(stored.error());
    return Chunk{.encoding = (*chunk)->encoding, .raw_bytes = (*chunk)->raw_bytes, .stored = *stored};
  }
}

Result<LastingChunks::Chunk> LastingChunks::at(uint64_t offset) {
  const auto chunk = impl_->seek(offset);
  if (!chunk) return std::unexpected(chunk.error());
  const auto stored = impl_->stored(*chunk);
  if (!stored) return std::unexpected(stored.error());
  return Chunk{.encoding = chunk->encoding, .raw_bytes = chunk->raw_bytes, .stored = *stored};
}

}  // namespace conclave::storage
