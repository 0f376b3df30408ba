#include "wire/bolt/reader.h"

#include <algorithm>
#include <optional>

#include "base/codec/codec.h"
#include "wire/bolt/layout.h"
#include "wire/bolt/sha256.h"

namespace conclave::bolt {
namespace {

constexpr size_t kSectorBytes = 512;
constexpr int kDepthMax = 64;

struct Meta {
  uint64_t page_bytes, root, pages, transaction;
};

std::optional<Meta> meta_at(BytesView file, size_t offset) {
  const BytesView bytes = file.substr(std::min(file.size(), offset + kHeaderBytes));
  Decoder in(bytes);
  const bool is_bolt = in.fixed<uint32_t>() == kMagic && in.fixed<uint32_t>() == kVersion;
  Meta meta{};
  meta.page_bytes = in.fixed<uint32_t>();
  in.raw(4);  // flags
  meta.root = in.fixed<uint64_t>();
  in.raw(16);  // the sequence of the root, and the free list
  meta.pages = in.fixed<uint64_t>();
  meta.transaction = in.fixed<uint64_t>();
  const bool is_intact = in.fixed<uint64_t>() == checksum_of(bytes.substr(0, kMetaBytes));
  return is_bolt && is_intact && in.ok() && meta.page_bytes >= kSectorBytes ? std::optional(meta) : std::nullopt;
}

std::unexpected<Error> damaged_page() {
  return fail(ErrorKind::corrupt, "the file is damaged: a page of the database is malformed");
}

}  // namespace

Result<Reader> Reader::open(BytesView file) {
  auto meta = meta_at(file, 0);
  if (!meta) {
    return fail(ErrorKind::corrupt,
                "the file is not an etcd snapshot; if it is compressed or encrypted, unpack it first");
  }
  const auto second = meta_at(file, meta->page_bytes);
  if (second && second->transaction > meta->transaction) meta = second;
  if (meta->pages > file.size() / meta->page_bytes) return fail(ErrorKind::corrupt, "the file is truncated");
  Reader reader;
  reader.has_checksum_ = file.size() % kSectorBytes != 0;
  reader.file_ = file.substr(0, file.size() - file.size() % kSectorBytes);
  reader.page_bytes_ = meta->page_bytes;
  reader.root_ = meta->root;
  if (!reader.has_checksum_) return reader;
  Sha256 hash;
  hash.add(reader.file_);
  if (hash.finish() == file.substr(reader.file_.size())) return reader;
  return fail(ErrorKind::corrupt, "the file is damaged or truncated: its SHA-256 checksum does not match");
}

Result<bool> Reader::read_bucket(BytesView name, const Visit& visit) const {
  std::optional<BytesView> bucket;
  const Visit find = [&](BytesView key, BytesView value) -> Result<> {
    if (key == name) bucket = value;
    return {};
  };
  Walk buckets{find, file_.size()}, records{visit, file_.size()};
  if (auto walked = walk_page(root_, 0, buckets); !walked) return std::unexpected(walked.error());
  if (!bucket) return false;
  if (bucket->size() < kBucketBytes) return damaged_page();
  // A small bucket has no root page. Its only leaf follows in the value.
  const auto root = Decoder(*bucket).fixed<uint64_t>();
  auto walked = root == 0 ? walk_node(bucket->substr(kBucketBytes), 0, records) : walk_page(root, 0, records);
  if (!walked) return std::unexpected(walked.error());
  return true;
}

Result<> Reader::walk_page(uint64_t number, int depth, Walk& walk) const {
  if (number >= file_.size() / page_bytes_ || depth > kDepthMax) return damaged_page();
  const BytesView rest = file_.substr(number * page_bytes_);
  Decoder header(rest);
  const bool has_its_number = header.fixed<uint64_t>() == number;
  header.raw(4);
  const uint64_t pages = uint64_t{header.fixed<uint32_t>()} + 1;
  if (!has_its_number || pages > std::min<uint64_t>(rest.size(), walk.bytes_left) / page_bytes_) return damaged_page();
  walk.bytes_left -= pages * page_bytes_;
  return walk_node(rest.substr(0, pages * page_bytes_), depth, walk);
}

Result<> Reader::walk_node(BytesView page, int depth, Walk& walk) const {
  Decoder in(page);
  in.raw(8);
  const auto kind = in.fixed<uint16_t>();
  const auto count = in.fixed<uint16_t>();
  in.raw(4);
  if (!in.ok() || (kind != kBranchPage && kind != kLeafPage)) return damaged_page();
  size_t bytes_left = page.size();  // records must not overlap
  for (size_t i = 0; i < count; ++i) {
    Decoder element(in.rest());
    in.raw(kElementBytes);
    if (!in.ok()) return damaged_page();
    Result<> walked;
    if (kind == kBranchPage) {
      element.raw(8);
      walked = walk_page(element.fixed<uint64_t>(), depth + 1, walk);
    } else {
      Decoder record(element.rest());
      element.raw(4);
      record.raw(element.fixed<uint32_t>());
      const BytesView key = record.raw(element.fixed<uint32_t>());
      const BytesView value = record.raw(element.fixed<uint32_t>());
      if (!record.ok() || key.size() + value.size() > bytes_left) return damaged_page();
      bytes_left -= key.size() + value.size();
      walked = walk.visit(key, value);
    }
    if (!walked) return walked;
  }
  return {};
}

}  // namespace conclave::bolt
