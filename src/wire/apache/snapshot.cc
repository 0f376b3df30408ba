#include "wire/apache/snapshot.h"

#include <fmt/format.h>

#include "wire/apache/piece.h"

namespace conclave::wire::apache {
namespace {

struct SnapshotHeader {
  int32_t magic = 0x5A4B'534E;  // "ZKSN"
  int32_t version = 2;
  int64_t database = -1;
  static constexpr auto kFields =
      std::tuple(&SnapshotHeader::magic, &SnapshotHeader::version, &SnapshotHeader::database);
};

constexpr BytesView kTreeEnd = "/";  // as the path of a node
constexpr BytesView kSignature = "BenWasHere";

constexpr size_t kSealBytes = 13;
constexpr size_t kSnapshotDigestBytes = 20;
constexpr size_t kFileEndBytes = 3 * kSealBytes + kSnapshotDigestBytes + sizeof(Zxid);
constexpr size_t kStreamEndBytes = 14;

}  // namespace

// --- writing

template <class Write>
void SnapshotWriter::append(Write write) {
  const size_t begin = out_->size();
  Writer writer(out_);
  write(writer);
  if (form_ == SnapshotForm::file) sum_ = adler_32(BytesView(*out_).substr(begin), sum_);
}

void SnapshotWriter::begin(const std::vector<SessionTimeout>& sessions, const std::vector<AclList>& lists) {
  append([&](Writer& out) {
    if (form_ == SnapshotForm::file) out.put(SnapshotHeader());
    out.put(sessions);
    out.put(lists);
  });
}

void SnapshotWriter::add(const SnapshotNode& node) {
  append([&](Writer& out) { out.put(node); });
}

void SnapshotWriter::seal() {
  append([sum = int64_t{sum_}](Writer& out) {
    out.put(sum);
    out.put(kTreeEnd);
  });
}

void SnapshotWriter::finish(const SnapshotEnd& end) {
  append([&](Writer& out) { out.put(kTreeEnd); });
  if (form_ == SnapshotForm::stream) return append([&](Writer& out) { out.put(kSignature); });
  seal();
  if (end.digest) {
    append([&](Writer& out) {
      out.put(end.digest->zxid);
      out.put(end.digest->digest.version);
      out.put(static_cast<int64_t>(end.digest->digest.sum));
    });
    seal();
  }
  if (!end.last_zxid) return;
  append([&](Writer& out) { out.put(*end.last_zxid); });
  seal();
}

// --- reading

Result<SnapshotItem> SnapshotReader::next(BytesView* in, bool complete) {
  while (part_ != Part::end) {
    const auto size = part_size(*in);
    if (!size) return refuse(size.error().message);
    if (*size == 0 && complete) return refuse("the data is truncated");
    if (*size == 0) return SnapshotWaits{};
    auto item = read(take(in, *size));
    if (!item) return std::unexpected(item.error());
    if (*item) return **std::move(item);
  }
  return read_end(in, complete);
}

Result<size_t> SnapshotReader::part_size(BytesView in) const {
  Piece piece(in, buffer_bytes_max_);
  switch (part_) {
    case Part::header:
      piece.fixed(zookeeper::wire_size_min<SnapshotHeader>());
      break;
    case Part::sessions:
    case Part::lists:
      piece.fixed(sizeof(int32_t));
      break;
    case Part::session:
      piece.fixed(zookeeper::wire_size_min<SessionTimeout>());
      break;
    case Part::list:
      piece.fixed(sizeof(int64_t));
      piece.list([&] {
        piece.fixed(sizeof(int32_t));
        piece.buffer();
        piece.buffer();
      });
      break;
    case Part::node:
      if (piece.buffer() == kTreeEnd) break;
      piece.buffer();
      piece.fixed(sizeof(int64_t) + zookeeper::wire_size_min<NodeStat>());
      break;
    case Part::end:
      break;
  }
  return piece.size(part_ == Part::node ? "a node" : "an access list");
}

BytesView SnapshotReader::take(BytesView* in, size_t size) {
  const BytesView taken = in->substr(0, size);
  in->remove_prefix(taken.size());
  offset_ += taken.size();
  if (form_ == SnapshotForm::file) sum_ = adler_32(taken, sum_);
  return taken;
}

Result<std::optional<SnapshotItem>> SnapshotReader::read(BytesView part) {
  Reader in(part);
  std::optional<SnapshotItem> item;
  switch (part_) {
    case Part::header: {
      const auto header = in.get<SnapshotHeader>();
      if (header.magic != SnapshotHeader{}.magic) {
        return fail(ErrorKind::corrupt, "the data is not an Apache ZooKeeper snapshot");
      }
      if (header.version != SnapshotHeader{}.version) {
        return fail(ErrorKind::unsupported,
                    fmt::format("the snapshot has unsupported format version {}", header.version));
      }
      part_ = Part::sessions;
      break;
    }
    case Part::sessions:
      in.get(&left_);
      part_ = left_ > 0 ? Part::session : Part::lists;
      break;
    case Part::session:
      item = in.get<SessionTimeout>();
      if (--left_ == 0) part_ = Part::lists;
      break;
    case Part::lists:
      in.get(&left_);
      part_ = left_ > 0 ? Part::list : Part::node;
      break;
    case Part::list:
      item = in.get<AclList>();
      if (--left_ == 0) part_ = Part::node;
      break;
    case Part::node: {
      if (Reader(part).get<BytesView>() == kTreeEnd) {
        part_ = Part::end;
        return item;
      }
      item = in.get<SnapshotNode>();
      break;
    }
    case Part::end:
      break;
  }
  if (!in.done() || left_ < 0) return refuse("the snapshot record before this offset is malformed");
  return item;
}

Result<SnapshotItem> SnapshotReader::read_end(BytesView* in, bool complete) {
  const size_t size_max = form_ == SnapshotForm::file ? kFileEndBytes : kStreamEndBytes;
  if (!complete && in->size() < size_max) return SnapshotWaits{};
  if (form_ == SnapshotForm::stream) {
    if (Reader(take(in, kStreamEndBytes)).get<BytesView>() != kSignature)
      return refuse("the signature is missing at the end of the snapshot sent by the ZooKeeper leader");
    return SnapshotEnd{};
  }

  SnapshotEnd end;
  if (const auto sealed = read_seal(in); !sealed) return std::unexpected(sealed.error());
  // Only the size of the rest tells which parts are there.
  if (in->size() >= kSnapshotDigestBytes + kSealBytes) {
    Reader digest(take(in, kSnapshotDigestBytes));
    end.digest = SnapshotDigest{
        .zxid = digest.get<Zxid>(),
        .digest = {.version = digest.get<int32_t>(), .sum = static_cast<uint64_t>(digest.get<int64_t>())}};
    if (const auto sealed = read_seal(in); !sealed) return std::unexpected(sealed.error());
  }
  if (in->empty()) return end;
  end.last_zxid = Reader(take(in, sizeof(Zxid))).get<Zxid>();
  if (const auto sealed = read_seal(in); !sealed) return std::unexpected(sealed.error());
  return end;
}

Result<void> SnapshotReader::read_seal(BytesView* in) {
  const int64_t sum = sum_;
  Reader seal(take(in, kSealBytes));
  const auto stored = seal.get<int64_t>();
  const auto path = seal.get<BytesView>();
  if (!seal.done() || path != kTreeEnd) return refuse("the end marker of the ZooKeeper snapshot is invalid");
  if (stored != sum) return refuse("checksum mismatch in the snapshot data before this offset");
  return {};
}

std::unexpected<Error> SnapshotReader::refuse(std::string_view why) const {
  return fail(ErrorKind::corrupt, fmt::format("at byte {} of the snapshot: {}", offset_, why));
}

}  // namespace conclave::wire::apache
