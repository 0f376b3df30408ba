// Writes a snapshot: compress, checksum, write, and in the end sync, rename, sync the directory.

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <optional>
#include <utility>
#include <zstd.h>

#include "base/checksum.h"
#include "env/whole_file.h"
#include "storage/snapshots/snapshot_format.h"
#include "storage/snapshots/snapshot_reader.h"
#include "storage/snapshots/snapshot_state.h"

namespace conclave::storage {
namespace {

constexpr uint64_t kChunkBytes = 4 << 20;  // longer chunks given are cut
constexpr int kCompressionLevel = 1;       // the disk is rarely the limit, the processor is
constexpr uint64_t kTakenOverAtOnce = 1 << 20;

// The worker's half. After the first error the partial file is gone and every call fails alike.
class SnapshotOutput {
 public:
  SnapshotOutput(env::Files& files, env::Faults& faults, std::string directory, const SnapshotMeta& meta,
                 SnapshotVersion version)
      : files_(files),
        faults_(faults),
        directory_(std::move(directory)),
        meta_(meta),
        version_(version),
        partial_(directory_ + "/" + partial_name(meta)),
        context_(ZSTD_createCCtx(), &ZSTD_freeCCtx) {}

  Result<> append(BytesView chunk, ChunkLife life) {
    return guarded([&]() -> Result<> {
      if (auto ok = open(); !ok) return ok;
      for (; !chunk.empty(); chunk.remove_prefix(std::min<size_t>(chunk.size(), kChunkBytes))) {
        if (auto ok = compress_chunk(chunk.substr(0, kChunkBytes), life); !ok) return ok;
      }
      return {};
    });
  }

  Result<TakenOver> take_over(const std::string& from) {
    TakenOver taken;
    auto ok = guarded([&]() -> Result<> {
      if (auto opened = open_with_source(from); !opened) return opened;
      buffer_.clear();
      while (source_ && buffer_.size() < kTakenOverAtOnce) {
        const auto chunk = source_->next();
        if (!chunk) return std::unexpected(chunk.error());
        if (!*chunk) {
          source_.reset();
          continue;
        }
        add_stored(**chunk, ChunkLife::lasting);
      }
      taken = {.bytes = buffer_.size(), .more = source_.has_value()};
      taken_over_ += taken.bytes;
      if (taken_over_ == 0)
        return fail(ErrorKind::corrupt,
                    from + ": no chunk of this earlier snapshot can be reused for the new snapshot");
      return write(buffer_);
    });
    if (!ok) return std::unexpected(ok.error());
    return taken;
  }

  Result<> copy(const std::string& from, ChunkRange range) {
    return guarded([&]() -> Result<> {
      if (auto opened = open_with_source(from); !opened) return opened;
      buffer_.clear();
      while (range.begin + buffer_.size() < range.end) {
        const auto chunk = source_->at(range.begin + buffer_.size());
        if (!chunk) return std::unexpected(chunk.error());
        add_stored(*chunk, ChunkLife::once);
      }
      return write(buffer_);
    });
  }

  uint64_t size() const { return offset_; }

  Result<SnapshotFile> commit() {
    const std::string name = snapshot_name(meta_);
    auto ok = guarded([&]() -> Result<> {
      if (auto opened = open(); !opened) return opened;
      const SnapshotFooter footer{
          .chunks = chunks_, .raw_bytes = raw_bytes_, .file_bytes = offset_ + kSnapshotFooterSize, .digest = digest_};
      const auto encoded = encode_snapshot_footer(footer, key_);
      if (auto wrote = write(BytesView(encoded.data(), encoded.size())); !wrote) return wrote;
      if (auto synced = sync(); !synced) return synced;
      file_.reset();
      source_.reset();
      return env::put_in_place(files_, partial_, directory_ + "/" + name);
    });
    if (!ok) return std::unexpected(ok.error());
    closed_ = true;
    return SnapshotFile{.meta = meta_, .name = name, .size = offset_};
  }

  void abandon() {
    if (closed_ || failure_) return;
    closed_ = true;
    if (!file_) return;
    file_.reset();
    (void)files_.remove(partial_);  // open() of the store removes what is left over
  }

 private:
  Result<> guarded(auto step) {
    if (failure_) return std::unexpected(*failure_);
    if (closed_) return fail(ErrorKind::closed, partial_ + ": already finished");
    auto ok = step();
    if (!ok) {
      failure_ = ok.error();
      file_.reset();
      (void)files_.remove(partial_);  // the error that counts is the first one
    }
    return ok;
  }

  Result<> open() {
    if (file_) return {};
    auto file = env::create_with_directory(files_, partial_);
    if (!file) return std::unexpected(file.error());
    file_ = std::move(*file);
    const auto header = encode_snapshot_header(meta_, version_);
    key_ = snapshot_key(BytesView(header.data(), header.size()));
    digest_ = key_;
    return write(BytesView(header.data(), header.size()));
  }

  Result<> open_with_source(const std::string& from) {
    if (auto opened = open(); !opened || source_) return opened;
    auto source = LastingChunks::open(files_, directory_ + "/" + from);
    if (!source) return std::unexpected(source.error());
    source_.emplace(std::move(*source));
    return {};
  }

  void add_stored(const LastingChunks::Chunk& chunk, ChunkLife life) {
    const size_t start = buffer_.size();
    buffer_.append(kChunkHeaderSize, '\0').append(chunk.stored);
    seal_chunk(start, chunk.encoding, life, chunk.raw_bytes);
  }

  Result<> compress_chunk(BytesView raw, ChunkLife life) {
    buffer_.resize(kChunkHeaderSize + ZSTD_compressBound(raw.size()));
    const size_t packed =
        ZSTD_compressCCtx(context_.get(), buffer_.data() + kChunkHeaderSize, buffer_.size() - kChunkHeaderSize,
                          raw.data(), raw.size(), kCompressionLevel);
    // A chunk of compressed values gains too little to be worth decompressing at each start.
    const bool compressed = !ZSTD_isError(packed) && packed < raw.size() - raw.size() / 8;
    buffer_.resize(kChunkHeaderSize + (compressed ? packed : 0));
    if (!compressed) buffer_.append(raw);
    seal_chunk(0, compressed ? ChunkEncoding::zstd : ChunkEncoding::plain, life, raw.size());
    return write(buffer_);
  }

  // The rest of buffer_ is a chunk: room for the header, and what is to be stored.
  void seal_chunk(size_t start, ChunkEncoding encoding, ChunkLife life, uint64_t raw_bytes) {
    const BytesView stored = BytesView(buffer_).substr(start + kChunkHeaderSize);
    const auto header = encode_chunk_header({.encoding = encoding,
                                             .life = life,
                                             .ordinal = chunks_,
                                             .stored_bytes = stored.size(),
                                             .raw_bytes = raw_bytes,
                                             .checksum = xxh3_64(stored, key_)},
                                            key_);
    std::ranges::copy(header, buffer_.data() + start);
    digest_ = extend_digest(digest_, BytesView(header.data(), header.size()));
    ++chunks_;
    raw_bytes_ += raw_bytes;
  }

  Result<> write(BytesView bytes) {
    if (faults_.fires("snapshot.write")) return fail(ErrorKind::io, partial_ + ": write: injected fault");
    if (auto ok = file_->write_at(offset_, bytes); !ok) return ok;
    offset_ += bytes.size();
    unsynced_ += bytes.size();
    return unsynced_ >= kSnapshotSyncBytes ? sync() : Result<>();
  }

  Result<> sync() {
    if (faults_.fires("snapshot.sync")) return fail(ErrorKind::io, partial_ + ": sync: injected fault");
    unsynced_ = 0;
    return file_->sync();
  }

  env::Files& files_;
  env::Faults& faults_;
  const std::string directory_;
  const SnapshotMeta meta_;
  const SnapshotVersion version_;
  const std::string partial_;
  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context_;
  std::unique_ptr<env::File> file_;
  std::optional<LastingChunks> source_;  // of what is being taken over
  uint64_t taken_over_ = 0;              // bytes
  std::optional<Error> failure_;
  bool closed_ = false;
  Bytes buffer_;
  uint64_t offset_ = 0;
  uint64_t unsynced_ = 0;
  uint64_t chunks_ = 0;
  uint64_t raw_bytes_ = 0;
  uint64_t digest_ = 0;
  uint64_t key_ = 0;
};

class SnapshotWriterImpl final : public SnapshotWriter {
 public:
  SnapshotWriterImpl(std::shared_ptr<SnapshotState> state, const SnapshotMeta& meta, SnapshotVersion version)
      : state_(std::move(state)),
        output_(std::make_shared<SnapshotOutput>(state_->files, state_->faults, state_->directory, meta, version)),
        alive_(std::make_shared<bool>(true)) {}

  ~SnapshotWriterImpl() override {
    state_->worker.submit([output = output_] { output->abandon(); }, [] {});
  }

  void append(Bytes chunk, ChunkLife life, std::move_only_function<void(Result<>)> done) override {
    auto result = std::make_shared<Result<>>();
    state_->worker.submit(
        [output = output_, chunk = std::move(chunk), life, result] { *result = output->append(chunk, life); },
        [alive = std::weak_ptr(alive_), result, done = std::move(done)]() mutable {
          if (!alive.expired()) done(std::move(*result));
        });
  }

  void take_over(const SnapshotFile& from, std::move_only_function<void(Result<TakenOver>)> done) override {
    auto result = std::make_shared<Result<TakenOver>>();
    state_->worker.submit([output = output_, name = from.name, result] { *result = output->take_over(name); },
                          [alive = std::weak_ptr(alive_), result, done = std::move(done)]() mutable {
                            if (!alive.expired()) done(std::move(*result));
                          });
  }

  void copy(const SnapshotFile& from, ChunkRange range, std::move_only_function<void(Result<>)> done) override {
    auto result = std::make_shared<Result<>>();
    state_->worker.submit([output = output_, name = from.name, range, result] { *result = output->copy(name, range); },
                          [alive = std::weak_ptr(alive_), result, done = std::move(done)]() mutable {
                            if (!alive.expired()) done(std::move(*result));
                          });
  }

  uint64_t size() const override { return output_->size(); }

  void commit(std::move_only_function<void(Result<SnapshotFile>)> done) override {
    auto result = std::make_shared<Result<SnapshotFile>>();
    state_->worker.submit([output = output_, result] { *result = output->commit(); },
                          [alive = std::weak_ptr(alive_), state = state_, result, done = std::move(done)]() mutable {
                            if (*result) state->add(**result);
                            if (!alive.expired()) done(std::move(*result));
                          });
  }

 private:
  const std::shared_ptr<SnapshotState> state_;
  const std::shared_ptr<SnapshotOutput> output_;
  const std::shared_ptr<bool> alive_;
};

}  // namespace

std::unique_ptr<SnapshotWriter> make_snapshot_writer(std::shared_ptr<SnapshotState> state, const SnapshotMeta& meta,
                                                     SnapshotVersion version) {
  return std::make_unique<SnapshotWriterImpl>(std::move(state), meta, version);
}

}  // namespace conclave::storage
