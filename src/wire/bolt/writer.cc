#include "wire/bolt/writer.h"

#include "base/codec/codec.h"
#include "wire/bolt/layout.h"

namespace conclave::bolt {
namespace {

// Values of a few kilobytes would leave much of a single page unused. A leaf grows beyond this size while over a
// sixteenth of it would be padding, which counts against etcd's quota.
constexpr size_t kLeafBytes = 4 * Writer::kPageBytes;
constexpr size_t kChildrenPerBranch = 100;

size_t pages_for(size_t bytes) {
  return (bytes + Writer::kPageBytes - 1) / Writer::kPageBytes;
}

void append_page(uint64_t number, uint16_t kind, size_t count, BytesView elements, BytesView data, Bytes* out) {
  const size_t pages = pages_for(kHeaderBytes + elements.size() + data.size());
  const size_t end = out->size() + pages * Writer::kPageBytes;
  Encoder page(out);
  page.fixed(number);
  page.fixed(kind);
  page.fixed(static_cast<uint16_t>(count));
  page.fixed(static_cast<uint32_t>(pages - 1));
  out->append(elements).append(data).resize(end);
}

}  // namespace

void Writer::add(BytesView key, BytesView value) {
  const size_t bytes = kHeaderBytes + records_.size() * kElementBytes + data_.size();
  const bool fills_its_pages = pages_for(bytes) * kPageBytes <= bytes + bytes / 16;
  if (fills_its_pages && bytes + kElementBytes + key.size() + value.size() > kLeafBytes) write_leaf();
  records_.push_back({static_cast<uint32_t>(key.size()), static_cast<uint32_t>(value.size())});
  data_.append(key).append(value);
}

void Writer::end_bucket(BytesView name) {
  buckets_.emplace_back(name, end_tree());
}

Bytes Writer::finish() {
  record_flags_ = kBucketElement;
  for (const auto& [name, root] : buckets_) {
    Bytes bucket(kBucketBytes, '\0');
    put_fixed(bucket.data(), root);
    add(name, bucket);
  }
  const uint64_t root = end_tree();
  constexpr uint64_t kFreelist = 2;
  Bytes head;
  for (const uint64_t number : {0U, 1U}) {
    Bytes meta;
    Encoder fields(&meta);
    for (const uint32_t word : {kMagic, kVersion, static_cast<uint32_t>(kPageBytes), 0U}) fields.fixed(word);
    for (const uint64_t word : {root, uint64_t{0}, kFreelist, next_page_, number}) fields.fixed(word);
    fields.fixed(checksum_of(meta));
    append_page(number, kMetaPage, 0, meta, {}, &head);
  }
  append_page(kFreelist, kFreelistPage, 0, {}, {}, &head);
  return head;
}

uint64_t Writer::end_tree() {
  if (!records_.empty() || levels_.empty()) write_leaf();
  for (size_t level = 0; level + 1 < levels_.size() || levels_[level].size() > 1; ++level) {
    write_branch(level, levels_[level].size());
  }
  return std::exchange(levels_, {}).back().front().page;
}

uint64_t Writer::write_page(uint16_t kind, size_t count, BytesView elements, BytesView data) {
  append_page(next_page_, kind, count, elements, data, &out_);
  return std::exchange(next_page_, next_page_ + pages_for(kHeaderBytes + elements.size() + data.size()));
}

// An element has the distance from itself to its key.
void Writer::write_leaf() {
  Bytes elements;
  Encoder out(&elements);
  size_t offset = records_.size() * kElementBytes;
  for (const Record& record : records_) {
    const auto distance = static_cast<uint32_t>(offset - elements.size());
    for (const uint32_t word : {record_flags_, distance, record.key_size, record.value_size}) out.fixed(word);
    offset += record.key_size + record.value_size;
  }
  Child leaf{.first_key = data_.substr(0, records_.empty() ? 0 : records_.front().key_size),
             .page = write_page(kLeafPage, records_.size(), elements, data_)};
  records_.clear();
  data_.clear();
  add_child(0, std::move(leaf));
}

void Writer::write_branch(size_t level, size_t count) {
  std::vector<Child>& children = levels_[level];
  Bytes elements, keys;
  Encoder out(&elements);
  for (size_t i = 0; i < count; ++i) {
    out.fixed(static_cast<uint32_t>((count - i) * kElementBytes + keys.size()));
    out.fixed(static_cast<uint32_t>(children[i].first_key.size()));
    out.fixed(children[i].page);
    keys += children[i].first_key;
  }
  Child branch{.first_key = std::move(children.front().first_key),
               .page = write_page(kBranchPage, count, elements, keys)};
  children.erase(children.begin(), children.begin() + static_cast<ptrdiff_t>(count));
  add_child(level + 1, std::move(branch));
}

// Two children stay behind, because bbolt aborts when it rebalances below a branch that has only one.
void Writer::add_child(size_t level, Child child) {
  if (level == levels_.size()) levels_.emplace_back();
  levels_[level].push_back(std::move(child));
  if (levels_[level].size() == kChildrenPerBranch + 2) write_branch(level, kChildrenPerBranch);
}

}  // namespace conclave::bolt
